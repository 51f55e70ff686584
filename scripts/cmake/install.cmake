# What `cmake --install` installs. Component "dataplane" is what embedding programs need, "agent" the
# program with its unit and manual. Target lictor-installable builds all of it.

set(packaging ${PROJECT_SOURCE_DIR}/scripts/packaging)
add_custom_target(lictor-installable)

# No linker knows of these, so packages learn of them here. A line has a macro, a soname and a package.
get_property(late GLOBAL PROPERTY lictor_dlopen_libraries)
list(TRANSFORM late APPEND "\n")
file(WRITE ${PROJECT_BINARY_DIR}/dlopen_libraries.txt "" ${late})

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME dataplane)
set(libraries answer)
set(headers answer beat dataplane siphash version)
if(LICTOR_DPDK)
  list(APPEND libraries dataplane)
  list(APPEND headers responder)
endif()
foreach(header IN LISTS headers)
  install(FILES include/lictor/${header}.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/lictor)
endforeach()
# Relative to the file itself, so that an installed tree may be moved.
file(RELATIVE_PATH LICTOR_PC_TO_PREFIX /prefix/${CMAKE_INSTALL_LIBDIR}/pkgconfig /prefix)
if(LICTOR_LINK_ALL)
  set(LICTOR_PC_LINKED " libnftables")
endif()
foreach(name IN LISTS libraries)
  add_dependencies(lictor-installable lictor-${name}-static lictor-${name}-shared)
  install(TARGETS lictor-${name}-static lictor-${name}-shared)
  install(DIRECTORY dataplane/examples DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/liblictor-${name}-dev)
  configure_file(dataplane/lictor-${name}.pc.in dataplane/lictor-${name}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/dataplane/lictor-${name}.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endforeach()
install(SCRIPT ${CMAKE_CURRENT_LIST_DIR}/ldconfig.cmake)

if(PROJECT_IS_TOP_LEVEL)
  add_custom_target(uninstall COMMAND ${CMAKE_COMMAND} -P ${CMAKE_CURRENT_LIST_DIR}/uninstall.cmake)
endif()
if(NOT TARGET lictor)
  return()
endif()

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME agent)
add_dependencies(lictor-installable lictor)
install(TARGETS lictor)
install(TARGETS lictor COMPONENT Unspecified EXCLUDE_FROM_ALL) # its component in 0.1.0
install(FILES README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md TYPE DOC)
install(DIRECTORY docs TYPE DOC)
install(FILES ${packaging}/lictor.hcl ${packaging}/allowed-hosts.hcl ${packaging}/af_xdp.conf ${packaging}/no_iommu.conf
  DESTINATION ${CMAKE_INSTALL_DATADIR}/lictor)
install(DIRECTORY scripts/monitoring DESTINATION ${CMAKE_INSTALL_DATADIR}/lictor)
install(FILES ${packaging}/_lictor DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)

# The unit names the program's path, and --prefix is known only while installing.
install(FILES scripts/lictor.service DESTINATION lib/systemd/system)
install(CODE "set(bindir \"${CMAKE_INSTALL_BINDIR}\")" CODE [[
  get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
  cmake_path(ABSOLUTE_PATH bindir BASE_DIRECTORY "${prefix}")
  set(unit "$ENV{DESTDIR}${prefix}/lib/systemd/system/lictor.service")
  file(READ "${unit}" text)
  string(REPLACE /usr/local/bin/ "${bindir}/" text "${text}")
  file(WRITE "${unit}" "${text}")
]])

# The manual and the completions come from running the program.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND NOT CMAKE_CROSSCOMPILING AND NOT LICTOR_SANITIZE)
  set(manual ${PROJECT_BINARY_DIR}/manual)
  set(tools ${PROJECT_SOURCE_DIR}/scripts/docs)
  add_custom_command(OUTPUT ${manual}/man1/lictor.1
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${manual}
    COMMAND Python3::Interpreter -B ${tools}/man_pages $<TARGET_FILE:lictor> ${manual}
    DEPENDS lictor ${tools}/man_pages ${tools}/commands.py ${tools}/lictor.1.in
      docs/reference/configuration.md VERBATIM)
  add_custom_target(lictor-manual ALL DEPENDS ${manual}/man1/lictor.1)
  add_dependencies(lictor-installable lictor-manual)
  install(DIRECTORY ${manual}/man1 ${manual}/man5 TYPE MAN OPTIONAL)
  install(FILES ${manual}/lictor.bash RENAME lictor OPTIONAL
    DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES ${manual}/lictor.fish OPTIONAL
    DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
else()
  message(STATUS "No man pages: they need Python 3 and a native build without sanitizers")
endif()
