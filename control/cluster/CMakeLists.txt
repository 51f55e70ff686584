foreach(module IN ITEMS authority subscribe follow snapshot leader loads server upstream)
  add_subdirectory(${module})
endforeach()
