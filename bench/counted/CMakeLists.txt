lictor_core(bench_ledger SOURCES ledger.c)
add_executable(bench_counted_load capture.c device.c heartbeats.c main.c sockets.c trial.c)
set_target_properties(bench_counted_load PROPERTIES
  OUTPUT_NAME counted_load RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bench
  C_STANDARD 17 C_EXTENSIONS ON)
target_compile_definitions(bench_counted_load PRIVATE _GNU_SOURCE)
target_link_libraries(bench_counted_load PRIVATE lictor_flags bench_ledger lictor-dataplane-static)
