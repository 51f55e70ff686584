foreach(module IN ITEMS authority subscribe follow snapshot leader loads mirror server upstream)
  add_subdirectory(${module})
endforeach()
