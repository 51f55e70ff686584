lictor_shell(ct_cli_capture
  SOURCES
    capture.c
    format_dnstap.c
    format_pcapng.c
    format_text.c
    terminal.c
    top.c
    top_report.c
    top_screen.c
  DEPENDS PkgConfig::JANSSON PkgConfig::URCU PkgConfig::XXHASH)
