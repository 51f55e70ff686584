# Run while installing: the loader finds libraries in /usr/local/lib only through its cache.
if("$ENV{DESTDIR}" STREQUAL "" AND CMAKE_INSTALL_PREFIX MATCHES "^/usr(/local)?/?$")
  execute_process(COMMAND /sbin/ldconfig RESULT_VARIABLE status)
  if(NOT status EQUAL 0)
    message(WARNING "Run ldconfig as root, or programs will not find liblictor-dataplane.so")
  endif()
endif()
