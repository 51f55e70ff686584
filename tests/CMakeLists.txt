# Mirrors the source tree; end-to-end tests and fuzz targets live apart.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
pkg_check_modules(CRITERION REQUIRED IMPORTED_TARGET criterion)

# Building the tests takes longer than running them.
add_compile_options("$<$<CONFIG:RelWithDebInfo>:-O1;-g1>")
include(CheckLinkerFlag)
check_linker_flag(C -fuse-ld=mold LICTOR_HAS_MOLD)
if(LICTOR_HAS_MOLD)
  # With some layouts, mold 1.10 begins RELRO in a page that is not mapped, and the test cannot start.
  add_link_options(-fuse-ld=mold LINKER:-z,norelro)
endif()
add_link_options(-fno-lto)

foreach(module table dns guard packet capture plane virtio memif cpus port worker runtime heartbeat probe bfd reflect)
  add_subdirectory(dataplane/${module})
endforeach()
add_subdirectory(raft)
foreach(module
  base/btree
  base/bytes
  base/dlopen
  base/filter
  base/hosts
  base/json
  base/log
  base/msgpack
  base/pattern
  base/process
  base/protobuf
  base/text
  base/turns
  config
  state/acl
  state/acl/methods
  state/fsm
  state/mesh
  state/query
  state/store
  state/summary
  wire/consul_codec
  wire/consul_rpc
  wire/http
  wire/http_client
  wire/relay
  wire/server_port
  wire/socket
  wire/tls
  wire/yamux
  dns
  dns/publisher
  local/checks
  local/event
  local/exec
  local/probes
  local/services
  local/watch
  gossip
  gossip/member
  gossip/pool
  cluster/ca
  cluster/consul_client
  cluster/consul_mirror
  cluster/feed
  cluster/leader
  cluster/loads
  cluster/server
  cluster/snapshot
  cluster/subscribe
  agent
  agent/doctor
  agent/lb_health
  agent/limits
  api
  start
  cli)
  add_subdirectory(control/${module})
endforeach()
add_subdirectory(bench)
add_subdirectory(lib)
add_subdirectory(fuzz)
add_subdirectory(hardening)
if(LICTOR_DPDK)
  add_subdirectory(embedding)
endif()
add_subdirectory(e2e)
