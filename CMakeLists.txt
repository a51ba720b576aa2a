# This check comes first, because cmake_minimum_required would stop with its own message.
include(${CMAKE_CURRENT_LIST_DIR}/cmake/SkeinToolchain.cmake)
cmake_minimum_required(VERSION ${SKEIN_CMAKE_VERSION})
project(skein VERSION 0.5.0 LANGUAGES CXX)
skein_check_compiler()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(SkeinJobs)
include(SkeinLibraries)
include(SkeinOptions)
include(SkeinPortable)
include(SkeinUnits)
include(SkeinLayer)

enable_testing()

include(cmake/units.cmake)
# In the order of the layers: a layer may link only what stands above it here.
# The edges themselves are declared once, in cmake/layers.cmake.
include(cmake/layers.cmake)

include(SkeinInstall)

if(SKEIN_TESTS)
  add_subdirectory(tests)
endif()
