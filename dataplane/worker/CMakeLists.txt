lictor_shell(dp_worker
  SOURCES burst.c errand.c idle.c slow_path.c tapped_burst.c worker.c worker_counters.c)
