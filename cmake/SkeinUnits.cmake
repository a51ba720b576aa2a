# Most compile time goes into the headers and templates that sources share. With SKEIN_LARGE_UNITS, each group of
# sources in units.cmake is therefore compiled as one translation unit, and all units form one archive.

if(SKEIN_LARGE_UNITS)
  # The linker keeps the first copy of an inline function, so the most optimized units come first.
  add_library(skein_units STATIC)
  foreach(level "" _O1 _Og)
    target_sources(skein_units PRIVATE $<GENEX_EVAL:$<TARGET_PROPERTY:skein_units,SKEIN_OBJECTS${level}>>)
  endforeach()
  set_target_properties(skein_units PROPERTIES LINKER_LANGUAGE CXX)
  add_library(skein_third_party INTERFACE)
  target_link_libraries(skein_units INTERFACE skein_flags skein_third_party)
endif()

# skein_unit(name [LEVEL -O1|-Og] SOURCES prefix...)
function(skein_unit name)
  cmake_parse_arguments(ARG "" "LEVEL" "SOURCES" ${ARGN})
  foreach(prefix ${ARG_SOURCES})
    set(SKEIN_UNIT_OF_${prefix} ${name} PARENT_SCOPE)
  endforeach()
  # In descending order, a prefix comes before its own prefixes.
  list(APPEND SKEIN_UNIT_PREFIXES ${ARG_SOURCES})
  list(SORT SKEIN_UNIT_PREFIXES ORDER DESCENDING)
  set(SKEIN_UNIT_PREFIXES ${SKEIN_UNIT_PREFIXES} PARENT_SCOPE)
  set_property(GLOBAL PROPERTY SKEIN_LEVEL_OF_${name} ${ARG_LEVEL})
  if(NOT SKEIN_LARGE_UNITS)
    return()
  endif()
  add_library(${name}_unit OBJECT)
  set_target_properties(${name}_unit PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
  target_link_libraries(${name}_unit PRIVATE skein_flags skein_third_party)
  # asio reads macros of the standard library to choose its allocator, and all units must make the same choice.
  target_compile_options(${name}_unit PRIVATE -include cstdlib)
  # gcc's default budget for inlining runs out in a large unit, which costs GET and SET about 3 % more instructions.
  if(NOT ARG_LEVEL)
    target_compile_options(${name}_unit PRIVATE $<$<CXX_COMPILER_ID:GNU>:--param=inline-unit-growth=70>)
  endif()
  skein_apply_unit_level(${name}_unit ${name})
  string(REPLACE "-" "_" suffix "${ARG_LEVEL}")
  set_property(TARGET skein_units APPEND PROPERTY SKEIN_OBJECTS${suffix} $<TARGET_OBJECTS:${name}_unit>)
endfunction()

# Sets `variable` to the name of the unit that has this source or directory.
function(skein_find_unit variable path)
  cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${CMAKE_SOURCE_DIR}/src)
  list(JOIN SKEIN_UNIT_PREFIXES "|" pattern)
  if(NOT "${path}/" MATCHES "^(${pattern})")
    message(FATAL_ERROR "Add ${path} to a unit in cmake/units.cmake.")
  endif()
  set(${variable} ${SKEIN_UNIT_OF_${CMAKE_MATCH_1}} PARENT_SCOPE)
endfunction()

# Gives `target` the optimization level of `unit`.
function(skein_apply_unit_level target unit)
  get_property(level GLOBAL PROPERTY SKEIN_LEVEL_OF_${unit})
  if(NOT level)
    return()
  endif()
  # Optimizing sanitized code takes longer than it saves, except in the code that the simulator runs.
  if(SKEIN_SANITIZE MATCHES address AND SKEIN_LARGE_UNITS AND NOT unit MATCHES "^(cluster|control)$")
    skein_optimize_less(${target} -O0)
  else()
    skein_optimize_less(${target} ${level})
  endif()
endfunction()

# Compiles each of these sources, given by their paths below src, as its own translation unit.
function(skein_compile_apart)
  list(TRANSFORM ARGN PREPEND ${CMAKE_SOURCE_DIR}/src/)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
endfunction()
