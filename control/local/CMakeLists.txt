foreach(module IN ITEMS checks event exec heartbeats probes services watch)
  add_subdirectory(${module})
endforeach()
