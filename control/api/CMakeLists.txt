foreach(module IN ITEMS consul_rpc grpc reads relay request ui/serve v1 via_consul)
  add_subdirectory(${module})
endforeach()

lictor_shell(ct_api
  SOURCES
    api.c
    routes.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::ZLIB)
