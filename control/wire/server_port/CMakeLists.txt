lictor_shell(ct_server_port SOURCES chunk_writer.c demux.c dial.c DEPENDS ct_log PkgConfig::UV)
