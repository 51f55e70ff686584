lictor_test(test_cpus SOURCES test_cpu_host.c test_cpu_plan.c LIBS dp_cpus dp_cpu_host)
