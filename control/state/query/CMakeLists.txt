lictor_core(ct_query
  SOURCES
    census.c
    mesh_rules.c
    nearest.c
    query_find.c
    query_plan.c
    query_select.c
    query_template.c
    wan_json.c
  DEPENDS PkgConfig::JANSSON)
