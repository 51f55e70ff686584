# Mirrors the source tree; end-to-end tests and fuzz targets live apart.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
pkg_check_modules(CRITERION REQUIRED IMPORTED_TARGET criterion)

# Building the tests takes longer than running them.
add_compile_options("$<$<CONFIG:RelWithDebInfo>:-O1;-g1>")
include(CheckLinkerFlag)
check_linker_flag(C -fuse-ld=mold LICTOR_HAS_MOLD)
if(LICTOR_HAS_MOLD)
  add_link_options(-fuse-ld=mold)
endif()
add_link_options(-fno-lto)

foreach(module table dns guard packet capture plane virtio memif cpus port worker runtime beat probe reflect)
  add_subdirectory(dataplane/${module})
endforeach()
add_subdirectory(raft)
foreach(module
  base/bytes
  base/late
  base/log
  base/names
  base/pack
  base/pattern
  base/process
  base/text
  config
  state/acl
  state/fsm
  state/mesh
  state/query
  state/store
  state/summary
  state/tokens
  wire/consul
  wire/grpc
  wire/http
  wire/relay
  wire/rpc
  wire/tls
  wire/yamux
  dns
  dns/publisher
  local/ask
  local/checks
  local/event
  local/exec
  local/probes
  local/services
  local/watch
  gossip
  gossip/member
  gossip/pool
  cluster/authority
  cluster/follow
  cluster/leader
  cluster/loads
  cluster/server
  cluster/snapshot
  cluster/subscribe
  cluster/upstream
  agent/doctor
  agent/health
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
