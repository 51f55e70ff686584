foreach(module IN ITEMS acl store fsm query bodies login tokens)
  add_subdirectory(${module})
endforeach()
