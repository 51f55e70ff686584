lictor_test(test_query_template SOURCES test_template.c LIBS ct_query ct_acl ct_record_json ct_store ct_pattern ct_text ct_bytes)
lictor_test(test_mesh_rules SOURCES test_mesh_rules.c LIBS ct_query ct_acl ct_record_json ct_store ct_pattern ct_text ct_bytes)
lictor_test(test_wan_json SOURCES test_wan_json.c LIBS ct_query ct_acl ct_record_json ct_store ct_pattern ct_text ct_bytes)
lictor_test(test_query_select SOURCES test_select.c LIBS ct_query ct_acl ct_record_json ct_store ct_pattern ct_text ct_bytes)
