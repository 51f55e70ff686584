lictor_core(dp_guard SOURCES check_query.c cookie.c edns_edit.c check_response_rrl.c rules.c DEPENDS PkgConfig::XXHASH)
