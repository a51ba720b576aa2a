# Whole clusters on a seeded clock, network and disk. SKEIN_SIM_SEEDS=n and
# SKEIN_SIM_FIRST_SEED=n make a longer run of it.
if(SKEIN_LARGE_UNITS)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
endif()
file(GLOB sim_sources CONFIGURE_DEPENDS *.cc machines/*.cc rules/*.cc runs/*.cc)
set(sim_test_sources ${sim_sources})
list(FILTER sim_test_sources INCLUDE REGEX "_test\\.cc$")
list(FILTER sim_sources EXCLUDE REGEX "_test\\.cc$")
list(FILTER sim_test_sources EXCLUDE REGEX "/planted_[a-z_]*\\.cc$")

add_library(skein_sim STATIC ${sim_sources})
target_include_directories(skein_sim PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(skein_sim PUBLIC skein_cluster_node skein_replication skein_replication_commit skein_source_root GTest::gmock GTest::gtest)
skein_use_precompiled(skein_sim skein_test_pch)
skein_optimize_less(skein_sim -O1)

function(skein_sim_test name program)
  add_executable(${program} ${ARGN})
  target_link_libraries(${program} PRIVATE skein_sim GTest::gtest_main)
  if(JEMALLOC_LIBRARY)
    target_link_libraries(${program} PRIVATE ${JEMALLOC_LIBRARY})
  endif()
  skein_use_precompiled(${program} skein_test_pch)
  skein_optimize_less(${program} -Og)
  add_test(NAME ${name} COMMAND ${program})
  set_tests_properties(${name} PROPERTIES TIMEOUT 3000)
  if(SKEIN_SANITIZE)
    # Sanitized runs share their core with the other long tests.
    set_tests_properties(${name} PROPERTIES TIMEOUT 4500)
  endif()
endfunction()

skein_sim_test(sim sim_tests ${sim_test_sources})

# Sentinels over standalone servers.
file(GLOB sentinel_sources CONFIGURE_DEPENDS sentinel/*.cc)
set(sentinel_test_sources ${sentinel_sources})
list(FILTER sentinel_test_sources INCLUDE REGEX "_test\\.cc$")
list(FILTER sentinel_sources EXCLUDE REGEX "_test\\.cc$")
list(REMOVE_ITEM sentinel_test_sources ${CMAKE_CURRENT_SOURCE_DIR}/sentinel/sentinel_bugs_test.cc)
add_library(skein_sentinel_sim STATIC ${sentinel_sources})
target_link_libraries(skein_sentinel_sim PUBLIC skein_sim skein_sentinel)
skein_use_precompiled(skein_sentinel_sim skein_test_pch)
skein_optimize_less(skein_sentinel_sim -Og)
skein_sim_test(sim_sentinel sentinel_sim_tests ${sentinel_test_sources})
target_link_libraries(sentinel_sim_tests PRIVATE skein_sentinel_sim)

# Links `program` with its own build of the given layers, in which the sources that `list` names have bugs that a test can
# switch on. These objects take precedence over the product's libraries, whose build is not affected.
function(skein_plant program list)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${list} plant.cmake)
  file(STRINGS ${list} planted REGEX "^plant\\(")
  list(TRANSFORM planted REPLACE "^plant\\(" "")
  list(REMOVE_DUPLICATES planted)
  list(TRANSFORM planted PREPEND ${CMAKE_CURRENT_BINARY_DIR}/planted/ OUTPUT_VARIABLE copies)
  list(TRANSFORM planted PREPEND ${CMAKE_SOURCE_DIR}/src/ OUTPUT_VARIABLE originals)
  add_custom_command(OUTPUT ${copies}
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR}/src -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/planted
            -P ${CMAKE_CURRENT_SOURCE_DIR}/${list}
    DEPENDS ${list} plant.cmake ${originals}
    VERBATIM)
  add_custom_target(${program}_sources DEPENDS ${copies})
  cmake_path(GET list PARENT_PATH header_folder)
  set_target_properties(${program} PROPERTIES EXCLUDE_FROM_ALL ON)
  # A large unit may be linked for its other layers. The linker then keeps the first definition, which is the planted one.
  target_link_options(${program} PRIVATE LINKER:--allow-multiple-definition)

  set(objects planted_for_${program})
  add_library(${objects} OBJECT EXCLUDE_FROM_ALL)
  foreach(layer ${ARGN})
    get_target_property(sources skein_${layer} SKEIN_SOURCES)
    foreach(source ${sources})
      list(FIND originals ${source} index)
      if(index GREATER -1)
        cmake_path(GET source PARENT_PATH folder)
        target_include_directories(${objects} PRIVATE ${folder})
        list(GET copies ${index} source)
      endif()
      target_sources(${objects} PRIVATE ${source})
    endforeach()
    target_include_directories(${objects} BEFORE PRIVATE ./${header_folder}
                               $<TARGET_PROPERTY:skein_${layer},SKEIN_DIRECTORY>)
  endforeach()
  target_link_libraries(${objects} PRIVATE skein_flags)
  skein_use_precompiled(${objects} skein_pch)
  skein_optimize_less(${objects} -O1)
  add_dependencies(${objects} ${program}_sources)
  target_link_libraries(${program} PRIVATE ${objects})
endfunction()

skein_sim_test(sim_planted_bugs planted_bugs_tests planted_auto_bugs_test.cc planted_bugs_test.cc planted_history_bugs_test.cc
               planted_member_bugs_test.cc planted_window_bugs_test.cc)
skein_plant(planted_bugs_tests plant_bugs.cmake cluster_forming cluster_gossip cluster_node cluster_settings replication replication_commit)

skein_sim_test(sim_sentinel_bugs sentinel_bugs_tests sentinel/sentinel_bugs_test.cc)
target_link_libraries(sentinel_bugs_tests PRIVATE skein_sentinel_sim)
skein_plant(sentinel_bugs_tests sentinel/plant_bugs.cmake sentinel)

skein_label_test(sim AREA sim QUICK NEEDS sim_tests COST 300)
skein_label_test(sim_sentinel AREA sentinel QUICK NEEDS sentinel_sim_tests COST 100)
skein_label_test(sim_planted_bugs AREA planted-bugs NEEDS planted_bugs_tests COST 200)
skein_label_test(sim_sentinel_bugs AREA planted-bugs NEEDS sentinel_bugs_tests)
