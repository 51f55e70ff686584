add_executable(store_snapshot snapshot.c)
set_target_properties(store_snapshot PROPERTIES
  OUTPUT_NAME snapshot C_STANDARD 17 C_EXTENSIONS ON)
target_compile_definitions(store_snapshot PRIVATE _GNU_SOURCE)
target_link_libraries(store_snapshot PRIVATE lictor_flags lictor-cores)

add_executable(store_changes changes.c)
set_target_properties(store_changes PROPERTIES
  OUTPUT_NAME changes C_STANDARD 17 C_EXTENSIONS ON)
target_compile_definitions(store_changes PRIVATE _GNU_SOURCE)
target_link_libraries(store_changes PRIVATE lictor_flags lictor-control lictor-dataplane-static)
