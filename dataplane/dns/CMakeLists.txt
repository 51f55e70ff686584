lictor_core(dp_dns SOURCES
  auth/auth_answer.c auth/auth_find.c auth/auth_table.c auth/auth_write.c
  dns_alias.c dns_answer.c dns_answer_blocks.c compile/dns_build.c dns_burst.c dns_choose.c compile/dns_compile.c
  compile/dns_compile_names.c compile/dns_distinct.c dns_key.c dns_name.c parse/dns_parse.c parse/dns_parse_edns.c
    parse/dns_parse_kind.c parse/dns_parse_reverse.c
  fast/dns_fast.c fast/dns_fast_addresses.c fast/dns_fast_denial.c fast/dns_fast_srv.c fast/dns_fast_views.c
  fast/dns_fast_zones.c
  dns_policy.c dns_reply.c dns_reply_edns.c compile/dns_paged_entry.c dns_subset.c compile/dns_targets.c compile/dns_txt.c dns_types.c dns_zone.c
  DEPENDS PkgConfig::XXHASH)
