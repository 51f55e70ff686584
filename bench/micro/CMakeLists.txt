function(lictor_micro name)
  add_executable(micro_${name} ${name}.c)
  set_target_properties(micro_${name} PROPERTIES
    OUTPUT_NAME ${name} C_STANDARD 17 C_EXTENSIONS ON)
  target_compile_definitions(micro_${name} PRIVATE _GNU_SOURCE)
  target_link_libraries(micro_${name} PRIVATE lictor_flags lictor-dataplane-static)
endfunction()

lictor_micro(table)
lictor_micro(answer)
lictor_micro(frames)
lictor_micro(zones)

# It loads the shared library, of this build or of another.
add_executable(micro_kinds kinds.c)
set_target_properties(micro_kinds PROPERTIES OUTPUT_NAME kinds C_STANDARD 17 C_EXTENSIONS ON)
target_compile_definitions(micro_kinds PRIVATE _GNU_SOURCE
  OWN_LIBRARY="$<TARGET_FILE:lictor-answer-shared>")
target_link_libraries(micro_kinds PRIVATE bench_mix PkgConfig::URCU ${CMAKE_DL_LIBS})
add_dependencies(micro_kinds lictor-answer-shared)

if(TARGET lictor-control)
  lictor_micro(clients)
  target_link_libraries(micro_clients PRIVATE lictor-control)
  lictor_micro(kv_memory)
  target_link_libraries(micro_kv_memory PRIVATE lictor-control)
endif()
