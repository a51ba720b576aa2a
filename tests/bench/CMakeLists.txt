# A load generator and a latency probe for the scripts in this directory, and one Google Benchmark program for each *_bench.cc.
add_executable(skein-loadgen loadgen.cc)
target_link_libraries(skein-loadgen PRIVATE skein_flags ssl crypto)
add_executable(skein-probe probe.cc)
target_link_libraries(skein-probe PRIVATE skein_flags)
add_executable(skein-delay packet_delay.cc)
target_link_libraries(skein-delay PRIVATE skein_flags)
# stalls.py preloads this library into each server.
add_library(stall_meter MODULE stall_meter.cc)
set_target_properties(stall_meter PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

file(GLOB micro_benches CONFIGURE_DEPENDS *_bench.cc)
find_package(benchmark QUIET)
if(benchmark_FOUND)
  foreach(source ${micro_benches})
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE skein_commands benchmark::benchmark benchmark::benchmark_main)
    if(JEMALLOC_LIBRARY)
      target_link_libraries(${name} PRIVATE ${JEMALLOC_LIBRARY})
    endif()
  endforeach()
endif()

# These programs are built only on request: cmake --build --preset release --target benchmarks
get_directory_property(programs BUILDSYSTEM_TARGETS)
add_custom_target(benchmarks DEPENDS ${programs})
add_dependencies(all_test_programs benchmarks)
