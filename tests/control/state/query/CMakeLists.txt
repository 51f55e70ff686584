lictor_test(test_query_template SOURCES test_template.c LIBS ct_query ct_acl lictor-cores)
lictor_test(test_mesh_rules SOURCES test_mesh_rules.c LIBS ct_query ct_acl lictor-cores)
lictor_test(test_wan_json SOURCES test_wan_json.c LIBS ct_query ct_acl lictor-cores)
lictor_test(test_query_select SOURCES test_select.c test_options.c LIBS ct_query ct_acl lictor-cores)
