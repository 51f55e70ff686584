# Libraries that few agents need are loaded by name at their first use, unless LICTOR_LINK_ALL is on.
# Their names and prototypes come from the files that this build has found.

# lictor_dlopen_library(source prefix macro): source gets the soname of what pkg_check_modules(prefix)
# found as `macro`, and the package that has it here as `macro`_PACKAGE. PkgConfig::prefix keeps its
# headers and links nothing any more.
function(lictor_dlopen_library source prefix macro)
  list(GET ${prefix}_LINK_LIBRARIES 0 file)
  execute_process(COMMAND ${CMAKE_OBJDUMP} -p ${file} OUTPUT_VARIABLE head COMMAND_ERROR_IS_FATAL ANY)
  if(NOT head MATCHES "SONAME +([^ \n]+)")
    message(FATAL_ERROR "${file} is no shared library; link it with -DLICTOR_LINK_ALL=ON")
  endif()
  set(soname ${CMAKE_MATCH_1})
  lictor_package_of(package ${file} ${soname})
  set_property(SOURCE ${source} APPEND PROPERTY COMPILE_DEFINITIONS
    ${macro}="${soname}" ${macro}_PACKAGE="${package}")
  set_target_properties(PkgConfig::${prefix} PROPERTIES INTERFACE_LINK_LIBRARIES "")
  set_property(GLOBAL APPEND PROPERTY lictor_dlopen_libraries "${macro} ${soname} ${package}")
endfunction()

function(lictor_package_of variable file soname)
  file(REAL_PATH ${file} file)
  # dpkg may know a file of /usr/lib by its name in /lib.
  string(REGEX REPLACE "^/usr/" "/" unmerged ${file})
  execute_process(COMMAND dpkg-query --search ${file} ${unmerged} OUTPUT_VARIABLE owner ERROR_QUIET)
  if(NOT owner)
    execute_process(COMMAND rpm --query --queryformat "%{NAME}:" --file ${file}
      OUTPUT_VARIABLE owner ERROR_QUIET)
  endif()
  if(owner MATCHES "^([^ :]+):")
    set(${variable} ${CMAKE_MATCH_1} PARENT_SCOPE)
  else()
    string(REGEX REPLACE "\\.so.*" "" name ${soname})
    set(${variable} ${name} PARENT_SCOPE)
  endif()
endfunction()

# lictor_dlopen_prototypes(source prefix): writes <source's name>_prototypes.h into the build folder.
# For each function that source names in DLOPEN() or DLOPEN_VOID() it defines PROTOTYPE_<function>, the
# declaration in the system headers that source includes, and ARGUMENTS_<function>, which passes its
# parameters on. The compiler then holds the definition against that same declaration.
function(lictor_dlopen_prototypes source prefix)
  cmake_path(GET source STEM stem)
  set(stem ${CMAKE_CURRENT_BINARY_DIR}/${stem})
  file(STRINGS ${source} includes REGEX "^#include <")
  list(JOIN includes "\n" includes)
  file(WRITE ${stem}_headers.c "${includes}\n")
  separate_arguments(flags UNIX_COMMAND "${CMAKE_C_COMPILER_ARG1} ${CMAKE_C_FLAGS}")
  if(CMAKE_SYSROOT)
    list(APPEND flags --sysroot=${CMAKE_SYSROOT})
  endif()
  if(CMAKE_C_COMPILER_TARGET AND CMAKE_C_COMPILE_OPTIONS_TARGET)
    list(APPEND flags ${CMAKE_C_COMPILE_OPTIONS_TARGET}${CMAKE_C_COMPILER_TARGET})
  endif()
  execute_process(
    COMMAND ${CMAKE_C_COMPILER} ${flags} ${${prefix}_CFLAGS} -std=gnu17 -D_GNU_SOURCE -E -P ${stem}_headers.c
    OUTPUT_VARIABLE declarations COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX REPLACE "\n *#[^\n]*" "" declarations "${declarations}")
  # The text of a deprecation may name a function.
  string(REGEX REPLACE "\"[^\"\n]*\"" "" declarations "${declarations}")
  string(REGEX REPLACE "[ \t\n]+" " " declarations "${declarations}")

  file(READ ${source} text)
  string(REGEX MATCHALL "\nDLOPEN(_VOID)?\\(lib,[ \n]+[a-z0-9_]+" functions "${text}")
  list(TRANSFORM functions REPLACE ".*[ \n]" "")
  set(header "")
  foreach(function IN LISTS functions)
    if(NOT declarations MATCHES "[;}] ?([^;{}]*[ *])${function} ?\\(([^()]*)\\)")
      message(FATAL_ERROR "The headers of ${${prefix}_MODULE_NAME} do not declare ${function}()")
    endif()
    set(result "${CMAKE_MATCH_1}")
    lictor_name_parameters("${CMAKE_MATCH_2}" parameters arguments)
    string(REGEX REPLACE "__attribute__ ?\\(.*\\)" "" result "${result}")
    string(APPEND header "#define PROTOTYPE_${function} ${result}${function}(${parameters})\n"
      "#define ARGUMENTS_${function} (${arguments})\n")
  endforeach()
  # A declaration cannot stand in parentheses.
  set(check "(bugprone-macro-parentheses)")
  file(CONFIGURE OUTPUT ${stem}_prototypes.h @ONLY
    CONTENT "// NOLINTBEGIN${check}\n${header}// NOLINTEND${check}\n")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source} ${${prefix}_LINK_LIBRARIES})
endfunction()

# Headers may leave a parameter unnamed, which a definition may not.
function(lictor_name_parameters declared parameters_variable arguments_variable)
  set(qualifier "const|volatile|restrict|__restrict|struct|union|enum")
  set(basic "void|char|short|int|long|signed|unsigned|float|double")
  set(parameters "")
  set(arguments "")
  string(REPLACE "," ";" declared "${declared}")
  foreach(parameter IN LISTS declared)
    string(REGEX MATCHALL "[A-Za-z_][A-Za-z0-9_]*" words "${parameter}")
    list(FILTER words EXCLUDE REGEX "^(${qualifier})$")
    list(POP_BACK words name)
    if(NOT parameter MATCHES "^ ?void ?$")
      if(NOT words OR name MATCHES "^(${basic})$")
        list(LENGTH arguments position)
        set(name argument${position})
        string(APPEND parameter " ${name}")
      endif()
      list(APPEND arguments ${name})
    endif()
    list(APPEND parameters "${parameter}")
  endforeach()
  list(JOIN parameters "," parameters)
  list(JOIN arguments ", " arguments)
  set(${parameters_variable} "${parameters}" PARENT_SCOPE)
  set(${arguments_variable} "${arguments}" PARENT_SCOPE)
endfunction()
