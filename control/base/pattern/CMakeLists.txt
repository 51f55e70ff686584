pkg_check_modules(PCRE2 REQUIRED IMPORTED_TARGET libpcre2-8)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
# Some versions name a C++ standard among their flags, which C files must not get.
get_target_property(options PkgConfig::RE2 INTERFACE_COMPILE_OPTIONS)
if(options)
  list(FILTER options EXCLUDE REGEX "^-std=")
  set_target_properties(PkgConfig::RE2 PROPERTIES
    INTERFACE_COMPILE_OPTIONS "$<$<COMPILE_LANGUAGE:CXX>:${options}>")
endif()

lictor_core(ct_pattern
  SOURCES
    pattern.c
    pattern_pcre2.c
    pattern_re2.cc
    pattern_syntax.c
  DEPENDS $<LINK_ONLY:PkgConfig::PCRE2> $<LINK_ONLY:PkgConfig::RE2>)
target_link_libraries(ct_pattern PRIVATE PkgConfig::PCRE2 PkgConfig::RE2)
set_target_properties(ct_pattern PROPERTIES
  CXX_STANDARD 17 CXX_STANDARD_REQUIRED ON CXX_VISIBILITY_PRESET hidden)
