foreach(module IN ITEMS acl fsm mesh query reader records requests store summary)
  add_subdirectory(${module})
endforeach()
