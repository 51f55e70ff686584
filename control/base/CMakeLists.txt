foreach(module IN ITEMS late bytes log pattern text pack process access names)
  add_subdirectory(${module})
endforeach()
