lictor_core(ct_query
  SOURCES
    mesh_rules.c
    nearest.c
    options.c
    query_find.c
    query_plan.c
    query_select.c
    query_template.c
    usage.c
    wan_json.c
  DEPENDS PkgConfig::JANSSON)
