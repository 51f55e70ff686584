foreach(module IN ITEMS dlopen bytes msgpack btree log text pattern json catalog_fields filter protobuf process hosts turns)
  add_subdirectory(${module})
endforeach()
