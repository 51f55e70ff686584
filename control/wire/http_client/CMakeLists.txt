lictor_core(ct_http_client_core SOURCES request_url.c tail.c)

lictor_shell(ct_http_client
  SOURCES
    client.c
    client_cert.c
    curl_multi.c
    named_url.c
    proxy.c
    system_ca.c
    tls_backend.c
    transfer.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::CURL PkgConfig::GNUTLS PkgConfig::SYSTEMD)
