lictor_test(test_guard SOURCES test_guard.c test_prefixes.c LIBS dp_guard dp_packet)

# Optimized as the product is, or the compiler would not vectorize the forms.
lictor_test(test_cookie_lanes SOURCES test_cookie_lanes.c)
target_compile_options(test_cookie_lanes PRIVATE $<$<CONFIG:RelWithDebInfo>:-O3>)
