# Writes embedded.c: each of FILES as it is and in gzip, and a hash over all of them.
function(append_array name path)
  file(READ ${path} bytes HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${bytes}")
  set(arrays "${arrays}static const unsigned char ${name}[] = {${bytes}};\n" PARENT_SCOPE)
endfunction()

foreach(path IN LISTS FILES)
  get_filename_component(name ${path} NAME)
  string(MAKE_C_IDENTIFIER ${name} id)
  # -n leaves the time out, so that builds are reproducible.
  execute_process(COMMAND gzip -9nc ${path} OUTPUT_FILE ${name}.gz COMMAND_ERROR_IS_FATAL ANY)
  append_array(${id} ${path})
  append_array(${id}_gz ${name}.gz)
  string(APPEND table "    {\"${name}\", ${id}, sizeof(${id}), ${id}_gz, sizeof(${id}_gz)},\n")
  file(SHA256 ${path} hash)
  string(SHA256 version "${version}${hash}")
endforeach()
string(SUBSTRING ${version} 0 16 version)

file(WRITE embedded.c "#include \"control/api/ui/serve/embedded.h\"

${arrays}
const struct ui_embedded ui_embedded[] = {
${table}    {0},
};
const char ui_embedded_version[] = \"${version}\";
")
