lictor_core(ct_checks_core SOURCES docker_stream.c grpc_message.c h2_ping.c status.c)

lictor_shell(ct_checks
  SOURCES
    connect.c
    docker.c
    engine.c
    grpc.c
    http.c
    http_request.c
    http_text.c
    icmp.c
    os_service.c
    script.c
    stream.c
    stream_tls.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::CURL PkgConfig::GNUTLS PkgConfig::SYSTEMD)
