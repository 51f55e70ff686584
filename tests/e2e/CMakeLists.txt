# The real program; each file is one ctest test. net/ needs root and is skipped without.
if(TARGET lictor)
  file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */test_*.py)
  # These two folders have lists of their own, for what needs more time or the machine alone.
  list(FILTER files EXCLUDE REGEX "^(net|cluster)/")
  foreach(name client_agent client_copy cluster datacenters_in_use members membership_settings translate_wan)
    list(APPEND files cluster/test_${name}.py)
  endforeach()
  foreach(file IN LISTS files)
    string(REGEX REPLACE ".*/test_(.*)\\.py" "\\1" name ${file})
    add_test(NAME e2e_${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${file})
    set_tests_properties(e2e_${name} PROPERTIES
      LABELS e2e TIMEOUT 360 SKIP_RETURN_CODE 77
      ENVIRONMENT "LICTOR_BINARY=$<TARGET_FILE:lictor>;PYTHON=${Python3_EXECUTABLE}")
  endforeach()
  # The longest begin first, so that none runs on alone at the end.
  set_tests_properties(e2e_cluster PROPERTIES COST 50)
  set_tests_properties(e2e_client_agent e2e_exec e2e_members PROPERTIES COST 30)
endif()

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/net/CMakeLists.txt)
  add_subdirectory(net)
endif()

if(TARGET lictor)
  add_subdirectory(cluster)
endif()
