lictor_core(ct_hcl
  SOURCES hcl_lexer.c hcl_literal.c hcl_locate.c hcl_parser.c
  DEPENDS PkgConfig::JANSSON)
