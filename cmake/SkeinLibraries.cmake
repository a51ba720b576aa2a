# Finds the third-party libraries.
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)
# Compiled as C++, so that its errors unwind our frames; static, as calls into it are most of a short script.
find_library(LUA_LIBRARY liblua5.1-c++.a REQUIRED)
add_library(skein_lua INTERFACE)
target_link_libraries(skein_lua INTERFACE ${LUA_LIBRARY})
# Redirects Lua's calls of luaS_newlstr to src/scripting/engine/string_interning.cc. This needs a static library
# that was built without link-time optimization.
target_link_options(skein_lua INTERFACE LINKER:--wrap=_Z12luaS_newlstrP9lua_StatePKcm)
