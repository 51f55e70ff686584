lictor_core(dp_plane SOURCES answer.c arguments.c plane.c DEPENDS PkgConfig::URCU)
