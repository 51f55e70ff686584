lictor_core(dp_dns SOURCES
  auth/auth_answer.c auth/auth_find.c auth/auth_table.c auth/auth_write.c
  dns_alias.c dns_answer.c dns_answer_blocks.c dns_answer_ready.c dns_build.c dns_burst.c dns_choose.c dns_compile.c
  dns_compile_names.c dns_distinct.c dns_key.c dns_name.c dns_parse.c dns_parse_edns.c
    dns_parse_kind.c dns_parse_reverse.c
  dns_policy.c dns_reply.c dns_reply_edns.c dns_roster.c dns_subset.c dns_targets.c dns_txt.c dns_zone.c
  DEPENDS PkgConfig::XXHASH)
