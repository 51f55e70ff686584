lictor_test(test_acl SOURCES test_commands.c test_rules.c LIBS lictor-control)
