set(dist ${CMAKE_CURRENT_SOURCE_DIR}/../dist)
set(files ${dist}/index.html ${dist}/icon.svg ${dist}/ui.css ${dist}/ui.js)
add_custom_command(OUTPUT embedded.c
  COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${files} embed.cmake
  COMMENT "Embedding the web page" VERBATIM)

lictor_shell(ct_api_ui
  SOURCES directory.c file.c handlers.c ${CMAKE_CURRENT_BINARY_DIR}/embedded.c
  DEPENDS PkgConfig::JANSSON PkgConfig::UV PkgConfig::URCU PkgConfig::XXHASH PkgConfig::ZLIB)
