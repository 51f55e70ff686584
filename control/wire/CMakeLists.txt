foreach(module IN ITEMS tls consul pki yamux rpc grpc http relay)
  add_subdirectory(${module})
endforeach()
