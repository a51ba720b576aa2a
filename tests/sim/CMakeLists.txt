# Whole clusters on a seeded clock, network and disk. SKEIN_SIM_SEEDS=n and
# SKEIN_SIM_FIRST_SEED=n make a longer run of it.
file(GLOB sim_sources CONFIGURE_DEPENDS *.cc machines/*.cc replication/*.cc rules/*.cc runs/*.cc)
set(sim_test_sources ${sim_sources})
list(FILTER sim_test_sources INCLUDE REGEX "_test\\.cc$")
list(FILTER sim_sources EXCLUDE REGEX "_test\\.cc$")
list(REMOVE_ITEM sim_test_sources ${CMAKE_CURRENT_SOURCE_DIR}/planted_bugs_test.cc)

add_library(skein_sim STATIC ${sim_sources})
target_include_directories(skein_sim PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(skein_sim PUBLIC skein_cluster_node skein_replication skein_source_root GTest::gmock GTest::gtest)
target_precompile_headers(skein_sim REUSE_FROM skein_test_pch)

function(skein_sim_test name program)
  add_executable(${program} ${ARGN})
  target_link_libraries(${program} PRIVATE skein_sim GTest::gtest_main)
  if(JEMALLOC_LIBRARY)
    target_link_libraries(${program} PRIVATE ${JEMALLOC_LIBRARY})
  endif()
  target_precompile_headers(${program} REUSE_FROM skein_test_pch)
  add_test(NAME ${name} COMMAND ${program})
  set_tests_properties(${name} PROPERTIES TIMEOUT 1500)
  if(SKEIN_SANITIZE)
    # Sanitized runs share their core with the other long tests.
    set_tests_properties(${name} PROPERTIES TIMEOUT 4500)
  endif()
endfunction()

skein_sim_test(sim sim_tests ${sim_test_sources})

# Sentinels, over servers that only do what a Sentinel sees of them.
file(GLOB sentinel_sources CONFIGURE_DEPENDS sentinel/*.cc)
set(sentinel_test_sources ${sentinel_sources})
list(FILTER sentinel_test_sources INCLUDE REGEX "_test\\.cc$")
list(FILTER sentinel_sources EXCLUDE REGEX "_test\\.cc$")
list(REMOVE_ITEM sentinel_test_sources ${CMAKE_CURRENT_SOURCE_DIR}/sentinel/sentinel_bugs_test.cc)
skein_sim_test(sim_sentinel sentinel_sim_tests ${sentinel_sources} ${sentinel_test_sources})
target_link_libraries(sentinel_sim_tests PRIVATE skein_sentinel)

# Copies of the sources that the list of mistakes names, which come before the library's; `copies` are their paths.
function(skein_plant list copies)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${list} plant.cmake)
  file(STRINGS ${list} planted REGEX "^plant\\(")
  list(TRANSFORM planted REPLACE "^plant\\(" "")
  list(REMOVE_DUPLICATES planted)
  set(output ${planted})
  list(TRANSFORM output PREPEND ${CMAKE_CURRENT_BINARY_DIR}/planted/)
  set(originals ${planted})
  list(TRANSFORM originals PREPEND ${CMAKE_SOURCE_DIR}/src/)
  # An object of its own, which the linker leaves out when the copy is there.
  set_source_files_properties(${originals} DIRECTORY ${CMAKE_SOURCE_DIR} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  add_custom_command(OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR}/src -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/planted
            -P ${CMAKE_CURRENT_SOURCE_DIR}/${list}
    DEPENDS ${list} plant.cmake ${originals}
    VERBATIM)
  set(${copies} ${output} PARENT_SCOPE)
endfunction()

skein_plant(plant_bugs.cmake copies)
skein_sim_test(sim_planted_bugs planted_bugs_tests planted_bugs_test.cc ${copies})
target_include_directories(planted_bugs_tests PRIVATE ${CMAKE_SOURCE_DIR}/src/cluster/node)

skein_plant(sentinel/plant_bugs.cmake copies)
skein_sim_test(sim_sentinel_bugs sentinel_bugs_tests sentinel/sentinel_bugs_test.cc ${sentinel_sources} ${copies})
target_include_directories(sentinel_bugs_tests PRIVATE ${CMAKE_SOURCE_DIR}/src/sentinel
                                                       ${CMAKE_SOURCE_DIR}/src/sentinel/parts sentinel)
target_link_libraries(sentinel_bugs_tests PRIVATE skein_sentinel)
