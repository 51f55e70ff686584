lictor_core(dp_guard SOURCES admit.c cookie.c envelope.c release.c rules.c DEPENDS PkgConfig::XXHASH)
