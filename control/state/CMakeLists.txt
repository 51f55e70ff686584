foreach(module IN ITEMS acl store fsm query bodies mesh login tokens summary)
  add_subdirectory(${module})
endforeach()
