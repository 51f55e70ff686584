# Cores first, then shells; each module's folder lists its own files.
set(modules table dns guard packet capture plane virtio memif cpus handover port worker runtime beat probe reflect)
foreach(module IN LISTS modules)
  add_subdirectory(${module})
endforeach()

get_property(objects GLOBAL PROPERTY lictor_modules_dataplane)
set(apart ${objects})

# Optimized builds by gcc optimize the library as one unit, since each packet crosses four modules;
# programs link it like any other.
if(objects AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE MATCHES "^Rel"
   AND NOT LICTOR_SANITIZE)
  # These stay members of their own, so that programs that embed the archive need no libxdp.
  set(apart dp_xdp dp_runtime dp_reflector)
  list(REMOVE_ITEM objects ${apart})
  foreach(object IN LISTS objects)
    target_compile_options(${object} PRIVATE -flto -ffat-lto-objects)
    list(APPEND object_files $<TARGET_OBJECTS:${object}>)
  endforeach()
  set(whole ${CMAKE_CURRENT_BINARY_DIR}/lictor-dataplane.o)
  add_custom_command(OUTPUT ${whole}
    COMMAND ${CMAKE_C_COMPILER} -O3 -g -fPIC -fno-omit-frame-pointer -fno-strict-aliasing -flto=2 -r
            ${lictor_hardening}
            -flinker-output=nolto-rel -nostdlib -o ${whole} ${object_files}
    DEPENDS ${objects} ${object_files}
    COMMAND_EXPAND_LISTS VERBATIM)
  set_source_files_properties(${whole} PROPERTIES EXTERNAL_OBJECT TRUE GENERATED TRUE)
endif()

if(objects)
  foreach(kind STATIC SHARED)
    string(TOLOWER ${kind} suffix)
    add_library(lictor-dataplane-${suffix} ${kind} ${whole})
    target_link_libraries(lictor-dataplane-${suffix} PRIVATE ${apart})
    target_link_libraries(lictor-dataplane-${suffix}
      PUBLIC lictor_flags
      INTERFACE PkgConfig::URCU PkgConfig::XXHASH PkgConfig::DPDK PkgConfig::XDP PkgConfig::NFTABLES Threads::Threads)
    set_target_properties(lictor-dataplane-${suffix} PROPERTIES
      OUTPUT_NAME lictor-dataplane VERSION ${PROJECT_VERSION} SOVERSION 0 LINKER_LANGUAGE C)
  endforeach()
  target_link_libraries(lictor-dataplane-shared PRIVATE PkgConfig::URCU PkgConfig::XXHASH PkgConfig::DPDK PkgConfig::XDP PkgConfig::NFTABLES)
endif()

# For projects that include this one: the public headers, without our warnings and inner headers.
add_library(lictor-dataplane INTERFACE)
add_library(lictor::dataplane ALIAS lictor-dataplane)
target_include_directories(lictor-dataplane INTERFACE ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(lictor-dataplane INTERFACE $<LINK_ONLY:lictor-dataplane-static> PkgConfig::DPDK)
