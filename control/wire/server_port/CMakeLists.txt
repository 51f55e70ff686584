lictor_shell(ct_server_port SOURCES demux.c dial.c DEPENDS ct_log PkgConfig::UV)
