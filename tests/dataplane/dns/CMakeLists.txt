# Shared with the fuzz target, which has no Criterion.
add_library(dns_text STATIC dns_text.c)
target_link_libraries(dns_text PUBLIC lictor_flags)

add_library(dns_world STATIC dns_world.c)
target_link_libraries(dns_world
  PUBLIC lictor_flags dns_text lictor-dataplane-static PkgConfig::CRITERION)

foreach(helper dns_text dns_world)
  set_target_properties(${helper} PROPERTIES C_STANDARD 17 C_EXTENSIONS ON)
  target_compile_definitions(${helper} PRIVATE _GNU_SOURCE)
endforeach()

foreach(part alias clients compile edns limits node random fast paged_entry service wire zone)
  lictor_test(test_dns_${part} SOURCES test_dns_${part}.c LIBS dns_world)
endforeach()

set(frames_sources test_dns_frames.c ../packet/frame_builder.c)
lictor_test(test_dns_frames SOURCES ${frames_sources} LIBS dns_world)

# The same with the responder as processors without SSE2 or NEON compile it.
set(fast_path dns_fast.c dns_fast_addresses.c dns_fast_denial.c dns_fast_srv.c dns_fast_views.c
  dns_fast_zones.c)
list(TRANSFORM fast_path PREPEND ${PROJECT_SOURCE_DIR}/dataplane/dns/fast/)
add_library(portable_responder OBJECT ${fast_path})
target_compile_options(portable_responder PRIVATE -U__SSE2__ -U__ARM_NEON)
target_link_libraries(portable_responder PRIVATE lictor_flags)
lictor_test(test_dns_frames_portable
  SOURCES ${frames_sources} dns_world.c "$<FILTER:$<TARGET_OBJECTS:dp_dns>,EXCLUDE,dns_fast>"
  LIBS portable_responder dns_text dp_worker dp_capture dp_guard dp_plane dp_packet dp_table)

lictor_test(test_dns_vector SOURCES test_dns_vector.c)
lictor_test(test_dns_vector_portable SOURCES test_dns_vector.c)
target_compile_options(test_dns_vector_portable PRIVATE -U__SSE2__ -U__ARM_NEON)
