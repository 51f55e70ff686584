# The tests stand in for Raft, the ACL resolver and other servers.
lictor_test(test_call SOURCES test_call.c LIBS lictor-control)
foreach(function server_read server_contact acl_resolver_enabled acl_lookup_begin rpc_client_call consul_client_cancel)
  target_link_options(test_call PRIVATE LINKER:--wrap=${function})
endforeach()
