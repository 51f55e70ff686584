# Sanitizers replace the fortified calls, and an unoptimized build has none.
if(CMAKE_BUILD_TYPE MATCHES "Rel" AND NOT LICTOR_SANITIZE)
  add_test(NAME hardening
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_hardening.py ${CMAKE_BINARY_DIR})
endif()
