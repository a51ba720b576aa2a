# Sorts tests into the levels and areas that scripts/test.sh runs. Each selection is a ctest label, and the target
# <label>_test_programs builds what its tests need.

# This prefix makes a test print its CPU time for scripts/report-tests.py. CMake adds it to each test that names a target.
set(TIMED ${CMAKE_SOURCE_DIR}/scripts/print-cpu-time.sh)
set(CMAKE_TEST_LAUNCHER ${TIMED})

# skein_label_test(test AREA area [QUICK | DEEP] [EXTRA_TOOLS] [NEEDS target...] [COST n])
#   QUICK        The test is part of the quick level.
#   DEEP         CI leaves the test out. Its area and `scripts/test-deep.sh long` run it.
#   EXTRA_TOOLS  The test needs more than `scripts/install-deps.sh test` installs, such as npm or clang.
#   COST         ctest starts the tests with the highest cost first.
function(skein_label_test test)
  cmake_parse_arguments(ARG "QUICK;DEEP;EXTRA_TOOLS" "AREA;COST" "NEEDS" ${ARGN})
  if(NOT ARG_AREA OR ARG_UNPARSED_ARGUMENTS OR (ARG_QUICK AND ARG_EXTRA_TOOLS))
    message(FATAL_ERROR "${test} needs an AREA, and cannot be both QUICK and EXTRA_TOOLS: ${ARGN}")
  endif()
  set(labels area_${ARG_AREA})
  if(NOT ARG_DEEP)
    list(APPEND labels all)
  endif()
  if(ARG_QUICK)
    list(APPEND labels quick)
  endif()
  # CI repeats these tests with sanitizers. The simulators and end-to-end tests are too slow for that, and the deep suite does it.
  # unit_layers only reads the source files.
  if(ARG_AREA STREQUAL "fuzz" OR (ARG_QUICK AND NOT test MATCHES "^(sim$|sim_|integration_|unit_layers$)"))
    list(APPEND labels sanitized)
  endif()
  foreach(label ${labels})
    if(NOT TARGET ${label}_test_programs)
      add_custom_target(${label}_test_programs)
    endif()
    if(ARG_NEEDS)
      add_dependencies(${label}_test_programs ${ARG_NEEDS})
    endif()
  endforeach()
  if(ARG_EXTRA_TOOLS)
    list(APPEND labels extra_tools)
  endif()
  set_property(TEST ${test} APPEND PROPERTY LABELS ${labels})
  if(ARG_COST)
    set_tests_properties(${test} PROPERTIES COST ${ARG_COST})
  endif()
endfunction()
