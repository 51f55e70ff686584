lictor_core(dp_guard SOURCES cookie.c envelope.c guard.c rules.c DEPENDS PkgConfig::XXHASH)
