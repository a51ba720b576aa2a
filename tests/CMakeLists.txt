# One test program per folder of tests/unit, named after the layer it tests, so that
# changing a layer rebuilds and reruns its own tests; beside them the in-process command
# tests, the simulator, the fuzz corpora and the end-to-end tests.
find_package(GTest REQUIRED)
include(GoogleTest)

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
set(optimized_tests unit_keyspace unit_keyspace_values unit_persist unit_layers)

function(skein_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "SOURCES;LIBS" ${ARGN})
  if(NOT ARG_SOURCES)
    return()
  endif()
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_LIBS} skein_source_root GTest::gmock GTest::gtest GTest::gtest_main)
  if(JEMALLOC_LIBRARY)
    target_link_libraries(${name} PRIVATE ${JEMALLOC_LIBRARY})
  endif()
  if(name IN_LIST optimized_tests)
    skein_optimize_less(${name} -Og)
    target_precompile_headers(${name} REUSE_FROM skein_test_pch)
  else()
    target_compile_options(${name} PRIVATE -O0)
    target_precompile_headers(${name} REUSE_FROM skein_quick_test_pch)
  endif()
  add_test(NAME ${name} COMMAND ${name})
  if(ARG_TIMEOUT)
    set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT})
  endif()
endfunction()

foreach(layer base resp doctor config stats keyspace/packed keyspace/values keyspace persist append_only replication sentinel cluster/topology cluster/bus cluster/gossip
              cluster/failover cluster/forming cluster/node cluster/router command listening dispatch scripting/engine net disk)
  file(GLOB sources CONFIGURE_DEPENDS unit/${layer}/*_test.cc)
  string(REPLACE "/" "_" flat ${layer})
  skein_test(unit_${flat} SOURCES ${sources} LIBS skein_${flat})
endforeach()

# A member's tests are in folders by subject. Some are of small decisions that only its own sources see.
file(GLOB member_sources CONFIGURE_DEPENDS unit/cluster/node/*/*_test.cc)
target_sources(unit_cluster_node PRIVATE ${member_sources})
target_include_directories(unit_cluster_node PRIVATE ${CMAKE_SOURCE_DIR}/src/cluster/node unit/cluster/node)

target_include_directories(unit_net PRIVATE ${CMAKE_SOURCE_DIR}/src/net)
target_include_directories(unit_persist PRIVATE ${CMAKE_SOURCE_DIR}/src/persist)

# Of the server what can be tested without sockets, some of it behind headers of its own.
file(GLOB_RECURSE server_sources CONFIGURE_DEPENDS unit/server/*_test.cc)
# The node without sockets that the command tests run on serves here, too.
skein_test(unit_server SOURCES ${server_sources} command/fixture.cc LIBS skein_server)
target_include_directories(unit_server PRIVATE ${CMAKE_SOURCE_DIR}/src/server ${CMAKE_SOURCE_DIR}/src/server/log
                                               unit/server)

file(GLOB layer_sources CONFIGURE_DEPENDS unit/*_test.cc)
skein_test(unit_layers SOURCES ${layer_sources} LIBS skein_base)

add_test(NAME format COMMAND ${CMAKE_SOURCE_DIR}/scripts/format.sh --check)
add_test(NAME lint COMMAND ${CMAKE_SOURCE_DIR}/scripts/lint.sh)

file(GLOB_RECURSE command_sources CONFIGURE_DEPENDS command/*.cc)
skein_test(command_tests SOURCES ${command_sources} LIBS skein_commands)
target_include_directories(command_tests PRIVATE command)
# Alone among its neighbours it reads specs: a change to what one holds is not to build them anew.
set_source_files_properties(command/table/specs_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Many small sources that share one large fixture.
set_target_properties(unit_server command_tests unit_cluster_node PROPERTIES UNITY_BUILD_BATCH_SIZE 16)

foreach(folder sim sim/rewrite fuzz integration bench)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
