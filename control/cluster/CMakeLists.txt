foreach(module IN ITEMS ca consul_client consul_mirror feed leader loads server snapshot subscribe)
  add_subdirectory(${module})
endforeach()
