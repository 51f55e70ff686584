lictor_test(test_acl_methods SOURCES test_model.c test_login.c LIBS lictor-control)
