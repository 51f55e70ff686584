foreach(module IN ITEMS consul_codec consul_rpc grpc http http_client pki relay server_port socket tls yamux)
  add_subdirectory(${module})
endforeach()
