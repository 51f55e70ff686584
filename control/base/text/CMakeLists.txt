lictor_core(ct_text
  SOURCES
    base64.c
    duration.c
    encoding.c
    nearest.c
    service_rules.c
    strconv.c
    timestamp.c
    uri.c
    utf8.c
  DEPENDS PkgConfig::JANSSON)
