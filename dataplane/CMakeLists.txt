# Cores first, then shells; each module's folder lists its own files.
set(modules table dns guard packet capture plane virtio memif cpus port worker runtime heartbeat probe bfd reflect)
foreach(module IN LISTS modules)
  add_subdirectory(${module})
endforeach()

# Optimized builds by gcc optimize a library as one unit, since each packet crosses four modules;
# programs link it like any other.
set(as_one_unit OFF)
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE MATCHES "^Rel" AND NOT LICTOR_SANITIZE)
  set(as_one_unit ON)
endif()

# lictor_library(name MODULES ... [APART ...] LIBS ...): the targets name-static and name-shared.
# Modules APART stay members of their own in the archive.
function(lictor_library name)
  cmake_parse_arguments(ARG "" "" "MODULES;APART;LIBS" ${ARGN})
  set(whole "")
  if(as_one_unit)
    foreach(module IN LISTS ARG_MODULES)
      target_compile_options(${module} PRIVATE -flto -ffat-lto-objects)
      list(APPEND object_files $<TARGET_OBJECTS:${module}>)
    endforeach()
    set(whole ${CMAKE_CURRENT_BINARY_DIR}/${name}.o)
    # This step generates the code, so it needs the packager's flags as well.
    separate_arguments(flags UNIX_COMMAND "${CMAKE_C_FLAGS}")
    add_custom_command(OUTPUT ${whole}
      COMMAND ${CMAKE_C_COMPILER} ${flags} -O3 -g -fPIC -fno-omit-frame-pointer -fno-strict-aliasing
              ${lictor_hardening} -flto=2 -r -flinker-output=nolto-rel -nostdlib -o ${whole} ${object_files}
      DEPENDS ${ARG_MODULES} ${object_files}
      COMMAND_EXPAND_LISTS VERBATIM)
    set_source_files_properties(${whole} PROPERTIES EXTERNAL_OBJECT TRUE GENERATED TRUE)
  else()
    list(APPEND ARG_APART ${ARG_MODULES})
  endif()
  foreach(kind STATIC SHARED)
    string(TOLOWER ${name}-${kind} target)
    add_library(${target} ${kind} ${whole})
    target_link_libraries(${target} PRIVATE ${ARG_APART} ${ARG_LIBS}
      PUBLIC lictor_flags PkgConfig::URCU PkgConfig::XXHASH Threads::Threads)
    set_target_properties(${target} PROPERTIES
      OUTPUT_NAME ${name} VERSION ${PROJECT_VERSION} SOVERSION 0 LINKER_LANGUAGE C)
  endforeach()
  if(NOT LICTOR_SANITIZE)
    target_link_options(${name}-shared PRIVATE LINKER:--no-undefined)
  endif()
endfunction()

# For projects that include this one: the public headers, without our warnings and inner headers.
function(lictor_public_target name)
  add_library(lictor-${name} INTERFACE)
  add_library(lictor::${name} ALIAS lictor-${name})
  target_include_directories(lictor-${name} INTERFACE ${PROJECT_SOURCE_DIR}/include)
  target_link_libraries(lictor-${name} INTERFACE $<LINK_ONLY:lictor-${name}-static> ${ARGN})
endfunction()

lictor_library(lictor-answer MODULES dp_table dp_dns dp_packet dp_plane)
lictor_public_target(answer)

get_property(objects GLOBAL PROPERTY lictor_modules_dataplane)
# Programs that embed the archive then need no libxdp.
set(apart dp_xdp dp_runtime dp_reflector dp_bfd_speaker)
if(LICTOR_DPDK)
  list(APPEND apart dp_responder)
endif()
list(REMOVE_ITEM objects ${apart})
lictor_library(lictor-dataplane MODULES ${objects} APART ${apart}
  LIBS $<TARGET_NAME_IF_EXISTS:PkgConfig::DPDK> PkgConfig::XDP PkgConfig::NFTABLES)
if(LICTOR_DPDK)
  lictor_public_target(dataplane PkgConfig::DPDK)
else()
  # It would lack lictor/responder.h's functions; only the agent links the archive.
  set_target_properties(lictor-dataplane-shared PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
