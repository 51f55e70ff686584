lictor_core(ct_filter
  SOURCES
    filter_check.c
    filter_compile.c
    filter_grammar.c
    filter_lexer.c
    filter_match.c
    filter_select.c
  DEPENDS PkgConfig::JANSSON)
