foreach(module IN ITEMS acl fsm mesh query records requests store summary)
  add_subdirectory(${module})
endforeach()
