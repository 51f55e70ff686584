lictor_shell(ct_socket SOURCES connection.c listener.c DEPENDS PkgConfig::UV)
