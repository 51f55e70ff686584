foreach(module IN ITEMS acl store fsm query bodies mesh login tokens)
  add_subdirectory(${module})
endforeach()
