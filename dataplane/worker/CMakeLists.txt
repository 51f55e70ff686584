lictor_shell(dp_worker
  SOURCES burst.c idle.c slow_path.c worker.c worker_counters.c)
