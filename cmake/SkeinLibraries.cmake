# Finds the third-party libraries.
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)
# Only the header-only HTTP parser of Boost.Beast is used.
find_package(Boost 1.74 CONFIG REQUIRED)

# The sources include <liblzf/lzf.h>, which is Debian's path. Other systems install <lzf.h>.
find_file(LZF_HEADER NAMES liblzf/lzf.h lzf.h REQUIRED)
if(NOT LZF_HEADER MATCHES "/liblzf/lzf.h$")
  file(CONFIGURE OUTPUT lzf/liblzf/lzf.h CONTENT "extern \"C\" {\n#include \"${LZF_HEADER}\"\n}\n")
  include_directories(SYSTEM ${CMAKE_BINARY_DIR}/lzf)
endif()

# Compiles a copy of Lua's sources the way Debian does: as C++, with C linkage for the public API.
function(skein_build_lua tree)
  if(NOT EXISTS ${tree}/src/lua.h)
    message(FATAL_ERROR "SKEIN_LUA_SOURCE must be the absolute path of Lua 5.1.5's sources: ${tree}/src/lua.h does not exist")
  endif()
  set(copy ${CMAKE_BINARY_DIR}/lua/lua5.1)
  file(GLOB files RELATIVE ${tree}/src ${tree}/src/*.[ch])
  list(REMOVE_ITEM files lua.c luac.c print.c luaconf.h)
  set(sources "")
  foreach(file ${files})
    string(REGEX REPLACE "[.]c$" ".cc" name ${file})
    configure_file(${tree}/src/${file} ${copy}/${name} COPYONLY)
    list(APPEND sources ${copy}/${name})
  endforeach()
  configure_file(${tree}/etc/lua.hpp ${copy}/lua.hpp COPYONLY)
  file(CONFIGURE OUTPUT ${copy}/luaconf.h
       CONTENT "#include \"${tree}/src/luaconf.h\"\n#undef LUA_API\n#define LUA_API extern \"C\"\n")
  add_library(skein_lua STATIC ${sources})
  set_target_properties(skein_lua PROPERTIES UNITY_BUILD OFF)
  target_compile_definitions(skein_lua PRIVATE LUA_USE_POSIX)
  target_compile_options(skein_lua PRIVATE -w -fno-lto -ffp-contract=off)
  target_include_directories(skein_lua SYSTEM INTERFACE ${CMAKE_BINARY_DIR}/lua)
endfunction()

# Lua must be compiled as C++, so that its errors run our destructors. It is linked statically, because calls into it
# take most of a short script's time. Only Debian and its derivatives ship such a library.
if(NOT SKEIN_LUA_SOURCE)
  set(SKEIN_LUA_SOURCE "$ENV{SKEIN_LUA_SOURCE}" CACHE PATH "Lua 5.1.5 source tree to use instead of liblua5.1-c++.a" FORCE)
endif()
if(SKEIN_LUA_SOURCE)
  skein_build_lua(${SKEIN_LUA_SOURCE})
else()
  find_library(LUA_LIBRARY liblua5.1-c++.a)
  if(NOT LUA_LIBRARY)
    message(FATAL_ERROR "liblua5.1-c++.a was not found. Install liblua5.1-0-dev, or set SKEIN_LUA_SOURCE to an unpacked "
                        "Lua 5.1.5 source tree.")
  endif()
  add_library(skein_lua INTERFACE)
  target_link_libraries(skein_lua INTERFACE ${LUA_LIBRARY})
endif()
# Redirects some of Lua's calls to the __wrap_ functions in src/scripting/engine. This needs a static library that was
# built without link-time optimization.
foreach(symbol _Z12luaS_newlstrP9lua_StatePKcm _Z10luaD_pcallP9lua_StatePFvS0_PvES1_ll _Z10luaD_throwP9lua_Statei
               _Z10luaO_str2dPKcPd _Z16luaO_pushfstringP9lua_StatePKcz _Z8luaH_getP5TablePK10lua_TValue lua_lessthan)
  target_link_options(skein_lua INTERFACE LINKER:--wrap=${symbol})
endforeach()
