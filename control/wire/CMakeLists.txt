foreach(module IN ITEMS consul pki yamux rpc grpc http relay)
  add_subdirectory(${module})
endforeach()
