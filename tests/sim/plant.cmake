# Copies of sources with mistakes in them, each to be switched on alone: for tests that show that mistakes are found.
#
# A list of them is a script that sets `header`, includes this file, says plant(<source> <piece> <with the mistake>) for each and
# ends with write_planted(): it copies from SOURCE to OUTPUT. The piece must be there, and once. Whoever changes it in
# the product says there what the mistake looks like now.

cmake_minimum_required(VERSION 3.25)
set(sources "")

function(plant source piece mistake)
  if(NOT source IN_LIST sources)
    list(APPEND sources ${source})
    set(sources ${sources} PARENT_SCOPE)
    file(READ ${SOURCE}/${source} text)
    # An assertion would stop a planted bug before the simulator's checkers, which are under test here, could find it.
    string(PREPEND text "#include <skein/base/assert.h>\n#undef SKEIN_ASSERT\n"
                        "#define SKEIN_ASSERT(condition) static_cast<void>(false && (condition))\n#include \"${header}\"\n")
  else()
    set(text "${text_of_${source}}")
  endif()
  string(FIND "${text}" "${piece}" first)
  string(FIND "${text}" "${piece}" last REVERSE)
  if(first EQUAL -1 OR NOT first EQUAL last)
    message(FATAL_ERROR "To plant a mistake, ${source} must have this once:\n${piece}")
  endif()
  string(REPLACE "${piece}" "${mistake}" text "${text}")
  set(text_of_${source} "${text}" PARENT_SCOPE)
endfunction()

# What has not changed is not compiled again.
macro(write_planted)
  foreach(source IN LISTS sources)
    set(before "")
    if(EXISTS ${OUTPUT}/${source})
      file(READ ${OUTPUT}/${source} before)
    endif()
    if(NOT before STREQUAL "${text_of_${source}}")
      file(WRITE ${OUTPUT}/${source} "${text_of_${source}}")
    endif()
  endforeach()
endmacro()
