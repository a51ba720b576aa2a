# Most compile time goes into the headers and templates that sources share. With SKEIN_LARGE_UNITS, each group of layers
# in units.cmake is therefore compiled as one translation unit, and all units form one archive.

if(SKEIN_LARGE_UNITS)
  add_library(skein_units STATIC)
  set_target_properties(skein_units PROPERTIES LINKER_LANGUAGE CXX)
  add_library(skein_third_party INTERFACE)
  target_link_libraries(skein_units INTERFACE skein_flags skein_third_party)
endif()

# skein_unit(name [COLD] LAYERS pattern...)
function(skein_unit name)
  cmake_parse_arguments(ARG "COLD" "" "LAYERS" ${ARGN})
  list(JOIN ARG_LAYERS "|" pattern)
  set(SKEIN_UNITS ${SKEIN_UNITS} ${name} PARENT_SCOPE)
  set(SKEIN_UNIT_PATTERN_${name} "^(${pattern})$" PARENT_SCOPE)
  set(SKEIN_UNIT_IS_COLD_${name} ${ARG_COLD} PARENT_SCOPE)
  if(NOT SKEIN_LARGE_UNITS)
    return()
  endif()
  add_library(${name}_unit OBJECT)
  set_target_properties(${name}_unit PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(${name}_unit PRIVATE skein_flags skein_third_party)
  # asio reads macros of the standard library to choose its allocator, and all units must make the same choice.
  target_compile_options(${name}_unit PRIVATE -include ${CMAKE_SOURCE_DIR}/cmake/pch.h)
  # The linker keeps the first copy of an inline function, so the fully optimized units come first in the archive.
  get_property(objects TARGET skein_units PROPERTY SOURCES)
  if(ARG_COLD)
    list(APPEND objects $<TARGET_OBJECTS:${name}_unit>)
  else()
    list(PREPEND objects $<TARGET_OBJECTS:${name}_unit>)
  endif()
  set_property(TARGET skein_units PROPERTY SOURCES ${objects})
endfunction()

# Sets `variable` to the name of the unit that has `layer`.
function(skein_find_unit variable layer)
  foreach(unit ${SKEIN_UNITS})
    if(layer MATCHES "${SKEIN_UNIT_PATTERN_${unit}}")
      set(${variable} ${unit} PARENT_SCOPE)
      return()
    endif()
  endforeach()
  message(FATAL_ERROR "Add the layer ${layer} to a unit in cmake/units.cmake.")
endfunction()

# Compiles each of these sources, given by their paths below src, as its own translation unit.
function(skein_compile_apart)
  list(TRANSFORM ARGN PREPEND ${CMAKE_SOURCE_DIR}/src/)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
endfunction()
