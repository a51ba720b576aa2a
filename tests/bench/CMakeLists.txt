# The programs for the scripts in this directory.
add_executable(skein-loadgen loadgen.cc)
target_link_libraries(skein-loadgen PRIVATE skein_flags ssl crypto)
add_executable(skein-delay packet_delay.cc)
target_link_libraries(skein-delay PRIVATE skein_flags)
# stalls.py preloads this library into each server.
add_library(stall_meter MODULE stall_meter.cc)
set_target_properties(stall_meter PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

# These programs are built only on request: cmake --build --preset release --target benchmarks
get_directory_property(programs BUILDSYSTEM_TARGETS)
add_custom_target(benchmarks DEPENDS ${programs})
add_dependencies(all_test_programs benchmarks)
