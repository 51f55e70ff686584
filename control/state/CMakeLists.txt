foreach(module IN ITEMS acl store fsm query bodies)
  add_subdirectory(${module})
endforeach()
