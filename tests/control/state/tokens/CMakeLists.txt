lictor_test(test_token_model SOURCES test_model.c test_login.c LIBS lictor-control)
