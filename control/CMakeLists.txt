pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson>=2.14)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.88)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET libcares)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)
pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET gnutls)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(LIBARCHIVE REQUIRED IMPORTED_TARGET libarchive)

# Fuzz targets link all of it and run little of it: optimizing would take longer than they do.
if(LICTOR_FUZZ)
  add_compile_options(-O0)
endif()

# From the lowest: a folder includes only those named before it.
foreach(folder IN ITEMS base config state wire dns local gossip cluster agent api start cli)
  add_subdirectory(${folder})
endforeach()
get_property(objects GLOBAL PROPERTY lictor_modules_control)

# What every core builds on, for tests and benchmarks of one: they then need no build of the rest.
add_library(lictor-cores STATIC EXCLUDE_FROM_ALL)
set_target_properties(lictor-cores PROPERTIES LINKER_LANGUAGE C)
target_link_libraries(lictor-cores PUBLIC
  ct_bytes ct_msgpack ct_btree ct_text ct_pattern ct_json ct_catalog_schema ct_filter ct_protobuf ct_records ct_record_json ct_store)

# Everything but main(), for the program and the tests alike.
if(objects)
  add_library(lictor-control STATIC)
  set_target_properties(lictor-control PROPERTIES LINKER_LANGUAGE C)
  target_link_libraries(lictor-control
    PUBLIC lictor_flags $<TARGET_NAME_IF_EXISTS:lictor-dataplane-static> lictor-raft PkgConfig::UV PkgConfig::JANSSON PkgConfig::CURL PkgConfig::ZLIB PkgConfig::EXPAT PkgConfig::GNUTLS PkgConfig::SYSTEMD PkgConfig::LIBARCHIVE PkgConfig::NGHTTP2 m
    PRIVATE ${objects})
endif()

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/main.c)
  add_executable(lictor main.c)
  set_target_properties(lictor PROPERTIES
    C_STANDARD 17 C_EXTENSIONS ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
  target_link_libraries(lictor PRIVATE lictor-control)
endif()
