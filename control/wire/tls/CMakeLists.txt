lictor_shell(ct_tls
  SOURCES context.c credentials.c files.c handshake.c session.c session_data.c socket.c
          stream.c verify.c workers.c
  DEPENDS PkgConfig::GNUTLS PkgConfig::UV)
