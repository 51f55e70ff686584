lictor_test(test_limiter SOURCES test_limiter.c LIBS ct_limits_core lictor-cores)
