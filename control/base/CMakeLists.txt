foreach(module IN ITEMS dlopen bytes msgpack btree log text pattern json catalog_fields filter protobuf process hosts)
  add_subdirectory(${module})
endforeach()
