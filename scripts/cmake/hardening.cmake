# The protections that Debian gives its packages, for every file of every build. Sets the lists
# lictor_hardening and lictor_hardening_link.

include(CheckCCompilerFlag)
include(CheckCSourceCompiles)

# AddressSanitizer guards the stack itself, and with a canary gcc misaligns the frames that it moves.
set(lictor_hardening "")
if(NOT LICTOR_SANITIZE MATCHES address)
  set(lictor_hardening -fstack-protector-strong)
endif()
set(lictor_hardening_link LINKER:-z,relro,-z,now)

# Each of these exists only for some processors or compilers; clang merely warns of the others.
set(CMAKE_REQUIRED_FLAGS -Werror)
foreach(flag -fstack-clash-protection -fcf-protection -mbranch-protection=standard)
  string(MAKE_C_IDENTIFIER "LICTOR_HAS${flag}" supported)
  check_c_compiler_flag(${flag} ${supported})
  if(${supported})
    list(APPEND lictor_hardening ${flag})
  endif()
endforeach()

# A level that the compiler (Ubuntu) or the packager's flags (Fedora, RHEL) have chosen stays.
# glibc fortifies only optimized code, and RHEL's warns of any other. Its wrappers would hide calls
# from the sanitizers.
set(CMAKE_REQUIRED_FLAGS -O2)
check_c_source_compiles("
  #ifndef _FORTIFY_SOURCE
  #error not fortified
  #endif
  int main(void) { return 0; }" LICTOR_FORTIFIED_ALREADY)
unset(CMAKE_REQUIRED_FLAGS)
if(NOT LICTOR_FORTIFIED_ALREADY AND NOT LICTOR_SANITIZE)
  get_directory_property(inherited COMPILE_OPTIONS) # of a project that includes this one
  foreach(configuration IN LISTS CMAKE_CONFIGURATION_TYPES ITEMS "${CMAKE_BUILD_TYPE}")
    string(TOUPPER "CMAKE_C_FLAGS_${configuration}" own)
    string(REGEX MATCHALL "[ ;]-O[0-9a-z]*" levels " ${CMAKE_C_FLAGS} ${${own}} ${inherited}")
    if(levels AND NOT levels MATCHES "-O0$")
      list(APPEND lictor_hardening "$<$<CONFIG:${configuration}>:-D_FORTIFY_SOURCE=2>")
    endif()
  endforeach()
endif()

include(CheckPIESupported)
check_pie_supported(LANGUAGES C)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
