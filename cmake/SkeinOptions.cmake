# Compiler flags that every target shares.
set(SKEIN_SANITIZE "" CACHE STRING "Comma-separated sanitizers, e.g. address,undefined")
option(SKEIN_TESTS "Build the tests, which need GoogleTest and python3" ON)
option(SKEIN_FUZZ "Build the libFuzzer drivers (clang only)" OFF)
option(SKEIN_OPTIMIZE_ALL "Optimize tests and rarely used code fully too, for long simulator runs" OFF)
option(SKEIN_WERROR "Treat compiler warnings as errors (for CI and developers)" OFF)

# The first configuration decides. Otherwise, installing ccache later would change every command and rebuild everything.
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  set(ccache_found ON)
endif()
option(SKEIN_CCACHE "Compile through ccache" ${ccache_found})
if(SKEIN_CCACHE AND CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # The sloppiness and -fpch-preprocess below are what it takes to cache anything beside a precompiled header; with
  # paths relative to the checkout one in another folder is served too.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}
      CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE_PROGRAM})
endif()

if(SKEIN_WERROR)
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/cmake/fail_on_warning.sh)
endif()

# Libraries of the build folder only name their objects, instead of copying them at each change.
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcTs <TARGET> <LINK_FLAGS> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_FINISH "")

add_library(skein_flags INTERFACE)
target_compile_options(skein_flags INTERFACE
  -Wall -Wextra -Wshadow -Wnon-virtual-dtor
  # What a designated initializer leaves out has its default.
  -Wno-missing-field-initializers
  # A fused multiply-add, which compilers use on ARM64, rounds differently and changes GEO results.
  -ffp-contract=off
  -fno-omit-frame-pointer -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(skein_flags INTERFACE -fpch-preprocess)
  # gcc spends a fifth of its time collecting garbage, from 128 MB on. Where each job can have it, from 1 GB on.
  if(SKEIN_LARGE_COMPILER_HEAP)
    target_compile_options(skein_flags INTERFACE --param=ggc-min-heapsize=1048576)
  endif()
endif()
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  target_compile_options(skein_flags INTERFACE -Wno-missing-designated-field-initializers -Wno-unused-command-line-argument)
endif()
target_include_directories(skein_flags INTERFACE ${CMAKE_SOURCE_DIR}/include)
target_compile_definitions(skein_flags INTERFACE ASIO_STANDALONE ASIO_NO_DEPRECATED
                                                 SKEIN_VERSION="${PROJECT_VERSION}")
target_link_libraries(skein_flags INTERFACE fmt::fmt Threads::Threads)

# Unity builds compile several sources as one translation unit (see SkeinUnits.cmake), so their file-local names
# must differ.
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # The file that is compiled includes the sources, and gcc takes them for headers.
  target_compile_options(skein_flags INTERFACE -Wno-subobject-linkage)
endif()

if(SKEIN_SANITIZE)
  target_compile_options(skein_flags INTERFACE -fsanitize=${SKEIN_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(skein_flags INTERFACE -fsanitize=${SKEIN_SANITIZE})
  target_compile_definitions(skein_flags INTERFACE SKEIN_SANITIZED=1)
  if(SKEIN_SANITIZE MATCHES thread)
    # ThreadSanitizer knows no fences; asio's queues are guarded by mutexes besides.
    target_compile_definitions(skein_flags INTERFACE ASIO_DISABLE_FENCED_BLOCK)
  endif()
else()
  # jemalloc is the process's malloc; sanitizers bring their own.
  # Only the static library lets src/base/memory.cc turn off the padding of large allocations in jemalloc 5.3.0.
  find_library(JEMALLOC_FILE NAMES libjemalloc_pic.a jemalloc REQUIRED)
  # libstdc++ comes first, so that jemalloc's operator new is not linked. It would clash with Skein's.
  # --undefined links the allocator even if the libraries that call it come later on the command line.
  set(JEMALLOC_LIBRARY stdc++ -Wl,--undefined=mallctl ${JEMALLOC_FILE} ${CMAKE_DL_LIBS})
endif()

if(SKEIN_FUZZ)
  # Lets libFuzzer see which code an input has reached.
  target_compile_options(skein_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()

# gcc accepts a precompiled header only with the machine options that it was compiled with, and -O2 turns these on.
# With an option missing here, gcc warns and parses the header again.
set(SKEIN_O2_MACHINE_OPTIONS "")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_FLAGS_RELEASE MATCHES "-O[23]")
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    set(SKEIN_O2_MACHINE_OPTIONS -munroll-only-small-loops -mvzeroupper)
  elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    set(SKEIN_O2_MACHINE_OPTIONS -mearly-ra=all)
  endif()
endif()

# Compiles `target` at a lower optimization level than the precompiled header that it uses.
function(skein_optimize_less target level)
  if(SKEIN_OPTIMIZE_ALL)
    return()
  endif()
  target_compile_options(${target} PRIVATE "$<$<CONFIG:Release>:${level};${SKEIN_O2_MACHINE_OPTIONS}>")
endfunction()

# What nearly every source includes, parsed once for all libraries and once more for all
# test programs: as many as there are targets, they took a fifth of a clean build.
function(skein_precompiled name)
  set(source ${CMAKE_BINARY_DIR}/${name}.cc)
  if(NOT EXISTS ${source})
    file(WRITE ${source} "")
  endif()
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${source})
  target_link_libraries(${name} PRIVATE skein_flags)
  target_precompile_headers(${name} PRIVATE ${ARGN} ${CMAKE_SOURCE_DIR}/cmake/pch.h)
  # As a list: where there is no ccache, an empty word would be taken for a program.
  set(launcher ${CMAKE_SOURCE_DIR}/cmake/make_anew.sh ${CMAKE_CXX_COMPILER_LAUNCHER})
  set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "${launcher}")
endfunction()

# Compiles `target` with the header that skein_precompiled(name) has built. scripts/tidy.sh turns these headers off.
function(skein_use_precompiled target name)
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${target} REUSE_FROM ${name})
  endif()
endfunction()

skein_precompiled(skein_pch)
# For those that see commands: what a call and its keyspace are took up to a third of what a small family costs.
skein_precompiled(skein_command_pch <memory> <skein/command/handling/typed_key.h>)
# For the layers that see the network. Something of the standard library's comes first: asio asks its macros how to
# allocate, and all sources must get one answer.
skein_precompiled(skein_net_pch <memory> <asio/io_context.hpp> <asio/posix/stream_descriptor.hpp> <asio/post.hpp>
                                <asio/steady_timer.hpp>)
