lictor_test(test_capture SOURCES test_capture.c
  LIBS dp_capture dp_packet ct_api_capture_core)
