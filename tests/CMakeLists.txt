# Each folder of tests/unit is one ctest test, named after the layer that it tests. This file also adds the command
# tests, the simulator, the fuzz corpora and the end-to-end tests.
find_package(GTest REQUIRED)
include(SkeinTests)

# gold links the test programs faster than the default linker, but warns about the symbols of clang's sanitizers.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=gold SKEIN_HAS_GOLD)
if(SKEIN_HAS_GOLD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=gold)
endif()

# python3-redis belongs to the system's interpreter, not to one found earlier on the PATH.
find_program(DEBIAN_PYTHON python3 HINTS /usr/bin REQUIRED)

skein_precompiled(skein_test_pch <gtest/gtest.h> <gmock/gmock.h>)
target_link_libraries(skein_test_pch PRIVATE GTest::gmock GTest::gtest)

add_library(skein_source_root STATIC source_root.cc)
target_compile_definitions(skein_source_root PRIVATE SKEIN_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
target_include_directories(skein_source_root PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(skein_source_root PRIVATE skein_flags)

# A test runs once for each time it is compiled, so most are not optimized. The libraries they test are the product's.
skein_precompiled(skein_quick_test_pch <gtest/gtest.h> <gmock/gmock.h>)
target_link_libraries(skein_quick_test_pch PRIVATE GTest::gmock GTest::gtest)
target_compile_options(skein_quick_test_pch PRIVATE -O0)
# These put inline code through millions of steps.
set(optimized_tests unit_keyspace unit_keyspace_values unit_persist unit_layers joined_data)

# Most of the compile time goes into the GoogleMock templates that the sources share. With large units, the tests in
# each of these lists are therefore one program, and their own names are links to it.
set(joined_data unit_keyspace unit_keyspace_packed unit_keyspace_values unit_modules_json unit_persist)
set(joined_requests unit_base unit_command unit_command_table unit_config unit_dispatch unit_doctor unit_pubsub unit_resp
                    unit_scripting_engine unit_session unit_stats)
set(joined_protocols unit_append_only unit_disk unit_replication unit_sentinel)
set(joined_cluster unit_cluster_bus unit_cluster_failover unit_cluster_forming unit_cluster_gossip unit_cluster_router
                   unit_cluster_settings unit_cluster_topology)
set(test_batch_size 32)
if(SKEIN_LARGE_UNITS)
  set(joined_programs joined_data joined_requests joined_protocols joined_cluster)
  set(test_batch_size 0)
endif()

function(skein_test_program name)
  add_executable(${name} ${ARGN})
  set_target_properties(${name} PROPERTIES UNITY_BUILD_BATCH_SIZE ${test_batch_size})
  target_link_libraries(${name} PRIVATE skein_source_root GTest::gmock GTest::gtest GTest::gtest_main)
  if(JEMALLOC_LIBRARY)
    target_link_libraries(${name} PRIVATE ${JEMALLOC_LIBRARY})
  endif()
  if(name IN_LIST optimized_tests)
    skein_optimize_less(${name} -Og)
    skein_use_precompiled(${name} skein_test_pch)
  else()
    target_compile_options(${name} PRIVATE -O0)
    skein_use_precompiled(${name} skein_quick_test_pch)
  endif()
endfunction()

foreach(program ${joined_programs})
  skein_test_program(${program} unit/joined_main.cc)
  foreach(name ${${program}})
    set(program_of_${name} ${program})
    add_custom_target(${name} DEPENDS ${program})
    add_custom_command(TARGET ${program} POST_BUILD COMMAND ln -sf ${program} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name})
  endforeach()
endforeach()

function(skein_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT;AREA" "SOURCES;LIBS;INCLUDES" ${ARGN})
  set(program ${program_of_${name}})
  if(NOT program)
    set(program ${name})
    skein_test_program(${name})
  endif()
  target_sources(${program} PRIVATE ${ARG_SOURCES})
  target_link_libraries(${program} PRIVATE ${ARG_LIBS})
  target_include_directories(${program} PRIVATE ${ARG_INCLUDES})
  add_test(NAME ${name} COMMAND ${TIMED} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name})
  list(LENGTH ARG_SOURCES cost)
  skein_label_test(${name} AREA ${ARG_AREA} QUICK NEEDS ${name} COST ${cost})
  if(ARG_TIMEOUT)
    set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT})
  endif()
endfunction()

function(skein_unit_tests area)
  foreach(layer ${ARGN})
    file(GLOB sources CONFIGURE_DEPENDS unit/${layer}/*_test.cc)
    string(REPLACE "/" "_" flat ${layer})
    skein_test(unit_${flat} AREA ${area} SOURCES ${sources} LIBS skein_${flat} INCLUDES ${CMAKE_SOURCE_DIR}/src/${layer})
  endforeach()
endfunction()
skein_unit_tests(keyspace base keyspace/packed keyspace/values keyspace modules/json)
skein_unit_tests(commands command/table session command dispatch stats)
skein_unit_tests(clients resp pubsub net)
skein_unit_tests(config config)
skein_unit_tests(process doctor)
skein_unit_tests(persistence persist append_only disk)
file(GLOB replication_sources CONFIGURE_DEPENDS unit/replication/*_test.cc)
skein_test(unit_replication AREA replicas SOURCES ${replication_sources} LIBS skein_replication skein_replication_commit
           INCLUDES ${CMAKE_SOURCE_DIR}/src/replication)
skein_unit_tests(sentinel sentinel)
skein_unit_tests(cluster cluster/topology cluster/bus cluster/gossip cluster/settings cluster/node)
file(GLOB forming_sources CONFIGURE_DEPENDS unit/cluster/forming/*_test.cc)
skein_test(unit_cluster_forming AREA cluster SOURCES ${forming_sources} LIBS skein_cluster_forming skein_cluster_node
           INCLUDES ${CMAKE_SOURCE_DIR}/src/cluster/forming)
file(GLOB failover_sources CONFIGURE_DEPENDS unit/cluster/failover/*_test.cc)
skein_test(unit_cluster_failover AREA failover SOURCES ${failover_sources} LIBS skein_cluster_node)
skein_unit_tests(slots cluster/router)
skein_unit_tests(scripts scripting/engine)

# A member's tests are in folders by subject. Some are of small decisions that only its own sources see.
file(GLOB member_sources CONFIGURE_DEPENDS unit/cluster/node/*/*_test.cc)
target_sources(unit_cluster_node PRIVATE ${member_sources})
set_tests_properties(unit_cluster_node PROPERTIES COST 200)
target_include_directories(unit_cluster_node PRIVATE unit/cluster/node)
# allocation_test.cc replaces the product's operator new.
target_link_options(unit_cluster_node PRIVATE LINKER:--allow-multiple-definition)

# Of the server what can be tested without sockets, some of it behind headers of its own.
file(GLOB_RECURSE server_sources CONFIGURE_DEPENDS unit/server/*_test.cc)
# The node without sockets that the command tests run on serves here, too.
skein_test(unit_server AREA process SOURCES ${server_sources} command/fixture.cc LIBS skein_tools)
target_include_directories(unit_server PRIVATE ${CMAKE_SOURCE_DIR}/src/server ${CMAKE_SOURCE_DIR}/src/server/log
                                               ${CMAKE_SOURCE_DIR}/src/tools unit/server)

file(GLOB layer_sources CONFIGURE_DEPENDS unit/*_test.cc)
skein_test(unit_layers AREA lint SOURCES ${layer_sources} LIBS skein_base)
# With -Og, GCC reports this in its own std::regex.
target_compile_options(unit_layers PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)

add_test(NAME format COMMAND ${CMAKE_SOURCE_DIR}/scripts/format.sh --check)
add_test(NAME lint COMMAND ${TIMED} ${CMAKE_SOURCE_DIR}/scripts/lint.sh)
skein_label_test(format AREA lint EXTRA_TOOLS)
skein_label_test(lint AREA lint EXTRA_TOOLS)

# Tests of the tools that evaluate test results.
file(GLOB tool_tests CONFIGURE_DEPENDS conformance/*_test.py tools/*_test.py)
foreach(script ${tool_tests})
  cmake_path(GET script STEM name)
  add_test(NAME tools_${name} COMMAND ${TIMED} ${DEBIAN_PYTHON} -B ${script})
  skein_label_test(tools_${name} AREA lint EXTRA_TOOLS)
endforeach()

file(GLOB_RECURSE command_sources CONFIGURE_DEPENDS command/*.cc)
skein_test(command_tests AREA commands SOURCES ${command_sources} LIBS skein_commands)
target_include_directories(command_tests PRIVATE command)
# Alone among its neighbours it reads specs: a change to what one holds is not to build them anew.
if(NOT SKEIN_LARGE_UNITS)
  set_source_files_properties(command/table/specs_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()

# Extracts the C++ blocks of the page on adding a command, so that a test can compile and run them.
set(page ${CMAKE_SOURCE_DIR}/docs/internals/extending.md)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page})
file(READ ${page} rest)
set(example "")
while(rest MATCHES "```cpp\n([^`]*)```(.*)")
  string(APPEND example "${CMAKE_MATCH_1}")
  set(rest "${CMAKE_MATCH_2}")
endwhile()
file(CONFIGURE OUTPUT documented_command.inc CONTENT "@example@" @ONLY)
set_source_files_properties(command/table/documented_command_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
                            INCLUDE_DIRECTORIES "${CMAKE_SOURCE_DIR}/src;${CMAKE_CURRENT_BINARY_DIR}")

foreach(folder sim sim/rewrite fuzz integration)
  add_subdirectory(${folder})
endforeach()
# The linker keeps the first copy of an inline function. These programs run the cluster code for a long time, so its
# optimized copies must come before their own.
if(SKEIN_LARGE_UNITS)
  foreach(program unit_cluster_node joined_cluster sim_tests)
    target_link_options(${program} PRIVATE $<TARGET_OBJECTS:cluster_unit>)
  endforeach()
endif()
add_subdirectory(bench EXCLUDE_FROM_ALL)
