lictor_shell(ct_reader SOURCES reader.c DEPENDS PkgConfig::UV PkgConfig::JANSSON)
