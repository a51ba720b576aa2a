# With SKEIN_PORTABLE, every library except glibc is linked statically, including the compiler's libstdc++. The
# packages, the tarball and the image use it. It does not change how Skein's sources are compiled, so switching it only
# links again, and the packaging tests can reuse the objects of an ordinary build.
option(SKEIN_PORTABLE "Link a server that needs only glibc (on Debian 12)" OFF)
if(NOT SKEIN_PORTABLE)
  return()
endif()
cmake_host_system_information(RESULT SKEIN_DISTRIBUTION QUERY DISTRIB_VERSION_CODENAME)
if(NOT SKEIN_DISTRIBUTION STREQUAL "bookworm" OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  message(FATAL_ERROR "The packages and the tarball must be built with GCC on Debian 12, for example in a container. "
                      "They then also run on newer systems. See docs/guide/install.md#the-toolchain.")
endif()
enable_language(C)
add_link_options(-static-libstdc++ -static-libgcc)

# An upgraded package's files can be older than the objects, so the build would not notice a new version by itself.
block()
  set(list_file ${CMAKE_BINARY_DIR}/LIBRARIES.txt)
  execute_process(COMMAND ${CMAKE_SOURCE_DIR}/scripts/list-libraries.sh ${CMAKE_CXX_COMPILER_VERSION}
                          ${CMAKE_LIBRARY_ARCHITECTURE}
                  OUTPUT_VARIABLE libraries COMMAND_ERROR_IS_FATAL ANY)
  if(EXISTS ${list_file})
    file(READ ${list_file} previous)
    if(NOT previous STREQUAL libraries)
      file(GLOB_RECURSE objects ${CMAKE_BINARY_DIR}/*.o ${CMAKE_BINARY_DIR}/*.gch)
      file(REMOVE ${list_file} ${objects})
    endif()
  endif()
  if(NOT EXISTS ${list_file})
    file(WRITE ${list_file} "${libraries}")
  endif()
endblock()

# The targets in this file have the names that the layers link, and so replace the shared libraries.
foreach(name crypto ssl re2 uring stdc++)
  find_library(SKEIN_STATIC_${name} lib${name}.a HINTS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} REQUIRED)
  add_library(${name} STATIC IMPORTED)
  set_target_properties(${name} PROPERTIES IMPORTED_LOCATION ${SKEIN_STATIC_${name}})
endforeach()
target_link_libraries(ssl INTERFACE crypto)
# The static libstdc++ also defines operator new, so the linker must find the archive with Skein's definition before it.
list(PREPEND JEMALLOC_LIBRARY $<TARGET_FILE:$<IF:$<TARGET_EXISTS:skein_units>,skein_units,skein_base>>)

# The replacements are linked as an object, because the compiler adds libgcc after all archives.
add_library(older_glibc OBJECT ${CMAKE_CURRENT_LIST_DIR}/older_glibc.c)
set_target_properties(older_glibc PROPERTIES UNITY_BUILD OFF)
target_link_options(older_glibc INTERFACE LINKER:--wrap=_dl_find_object,--wrap=arc4random)
cmake_language(DEFER CALL target_link_libraries skein-server PRIVATE older_glibc)

# Debian has no static version of the remaining libraries.
set(SKEIN_LIBRARY_SOURCES ${CMAKE_BINARY_DIR}/library-sources)
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/scripts/get-library-sources.sh ${SKEIN_LIBRARY_SOURCES}
                        libcbor-dev libfmt-dev libsimdjson-dev libspdlog-dev COMMAND_ERROR_IS_FATAL ANY)

# Compiles the files in `directory` that match the remaining arguments.
function(skein_compile_library name directory)
  cmake_path(ABSOLUTE_PATH directory BASE_DIRECTORY ${SKEIN_LIBRARY_SOURCES})
  list(TRANSFORM ARGN PREPEND ${directory}/)
  file(GLOB_RECURSE sources ${ARGN})
  add_library(${name} STATIC ${sources})
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF)
  target_include_directories(${name} PRIVATE ${directory})
  target_compile_definitions(${name} PRIVATE NDEBUG)
  target_compile_options(${name} PRIVATE -w -O2 -ffile-prefix-map=${SKEIN_LIBRARY_SOURCES}/=)
endfunction()

skein_compile_library(lzf /usr/src/liblzf lzf_c.c lzf_d.c)
target_include_directories(lzf PRIVATE /usr/include/liblzf)
skein_compile_library(cbor libcbor-dev/src cbor.c cbor/*.c)
target_compile_definitions(cbor PRIVATE EIGHT_BYTE_SIZE_T)
skein_compile_library(simdjson libsimdjson-dev/src simdjson.cpp)
target_include_directories(simdjson PRIVATE ${SKEIN_LIBRARY_SOURCES}/libsimdjson-dev/include)
skein_compile_library(fmt libfmt-dev/src format.cc)
skein_compile_library(spdlog libspdlog-dev/src spdlog.cpp async.cpp color_sinks.cpp)

# The imported targets keep their compile definitions, and only point to another file.
foreach(name fmt spdlog)
  target_compile_definitions(${name} PRIVATE $<TARGET_PROPERTY:${name}::${name},INTERFACE_COMPILE_DEFINITIONS>)
  get_target_property(configuration ${name}::${name} IMPORTED_CONFIGURATIONS)
  set_target_properties(${name}::${name} PROPERTIES IMPORTED_LOCATION_${configuration} ${CMAKE_BINARY_DIR}/lib${name}.a)
  add_dependencies(${name}::${name} ${name})
endforeach()
set(CMAKE_SKIP_RPATH ON)
