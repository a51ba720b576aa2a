# Stops the configuration if CMake or the compiler is too old. Old versions of CMake must be able to read this file.
set(SKEIN_CMAKE_VERSION 4.4)
set(SKEIN_GCC_VERSION 16)
set(SKEIN_CLANG_VERSION 22)

function(skein_refuse_toolchain found)
  message(FATAL_ERROR "Building Skein needs GCC ${SKEIN_GCC_VERSION} and CMake ${SKEIN_CMAKE_VERSION} or later, but this is ${found}. "
                      "docs/guide/install.md#the-toolchain says how to get them. "
                      "The release tarball needs no compiler: see docs/guide/install.md.")
endfunction()

if(CMAKE_VERSION VERSION_LESS SKEIN_CMAKE_VERSION)
  skein_refuse_toolchain("CMake ${CMAKE_VERSION}")
endif()

# clang builds the sanitized and fuzzed programs, and supplies clang-tidy's compile commands. It uses GCC's standard library.
function(skein_check_compiler)
  set(gcc_version ${CMAKE_CXX_COMPILER_VERSION})
  set(found "${CMAKE_CXX_COMPILER}, version ${CMAKE_CXX_COMPILER_VERSION}")
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS SKEIN_CLANG_VERSION)
      skein_refuse_toolchain("${found}, and clang must have version ${SKEIN_CLANG_VERSION}")
    endif()
    # By itself, clang finds only a GCC that is installed under /usr, which may not be the one on the PATH.
    execute_process(COMMAND g++ -dumpversion OUTPUT_VARIABLE gcc_version OUTPUT_STRIP_TRAILING_WHITESPACE)
    execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE)
    cmake_path(GET libgcc PARENT_PATH directory)
    add_compile_options(--gcc-install-dir=${directory})
    add_link_options(--gcc-install-dir=${directory})
    set(found "clang with the standard library of g++ '${gcc_version}'")
  endif()
  if(NOT gcc_version VERSION_GREATER_EQUAL SKEIN_GCC_VERSION)
    skein_refuse_toolchain("${found}")
  endif()
endfunction()
