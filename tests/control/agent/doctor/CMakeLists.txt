lictor_test(test_doctor SOURCES test_doctor.c LIBS lictor-control)
