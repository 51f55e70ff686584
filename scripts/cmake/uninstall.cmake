# Run in a build folder: removes what its last installation of everything, and of each component,
# has listed. Configuration and data are on no such list.
cmake_minimum_required(VERSION 3.25)

file(GLOB manifests install_manifest*.txt)
if(NOT manifests)
  message(STATUS "Nothing is installed from this build folder")
endif()
foreach(manifest IN LISTS manifests)
  file(STRINGS ${manifest} paths ENCODING UTF-8)
  foreach(path IN LISTS paths)
    message(STATUS "Removing: $ENV{DESTDIR}${path}")
    execute_process(COMMAND rm -f "$ENV{DESTDIR}${path}" COMMAND_ERROR_IS_FATAL ANY)
    # Lictor's own folders go with their last file.
    cmake_path(GET path PARENT_PATH folder)
    while(folder MATCHES "/(include|share|doc)/(lib)?lictor[^/]*(/[^/]+)*$")
      execute_process(COMMAND rmdir "$ENV{DESTDIR}${folder}" ERROR_QUIET)
      cmake_path(GET folder PARENT_PATH folder)
    endwhile()
  endforeach()
  file(REMOVE ${manifest})
endforeach()
