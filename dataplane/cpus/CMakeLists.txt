lictor_core(dp_cpus SOURCES cpu_plan.c cpu_text.c queue_spread.c)
lictor_shell(dp_cpu_host SOURCES cpu_host.c)
