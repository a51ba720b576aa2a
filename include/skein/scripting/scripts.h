// All that a node keeps for scripts and functions. Running them is commands/scripting's.
#pragma once

#include <cstdint>
#include <utility>

#include <skein/base/ticks.h>
#include <skein/scripting/functions.h>
#include <skein/scripting/script_cache.h>

namespace skein {

// For INFO and MEMORY STATS.
struct ScriptFigures {
  std::uint64_t scripts = 0;
  std::uint64_t libraries = 0;
  std::uint64_t functions = 0;
  std::uint64_t eval_engine = 0;  // bytes, as the next three
  std::uint64_t eval_tables = 0;
  std::uint64_t function_engine = 0;
  std::uint64_t function_tables = 0;
};

class Scripts {
 public:
  Scripts(const Settings& settings, Keyspace& keyspace, std::uint64_t seed, Functions::Warn warn)
      : chance(seed), cache(settings, chance), functions(settings, chance, keyspace, std::move(warn)) {}

  [[nodiscard]] std::size_t engines_memory() const {
    return cache.engine_memory() + functions.engine_memory();
  }
  [[nodiscard]] ScriptFigures figures() {
    const LibrarySet& libraries = functions.libraries();
    return {cache.size(),         libraries.all().size(),    libraries.functions(),   cache.engine_memory(),
            cache.table_memory(), functions.engine_memory(), functions.table_memory()};
  }

  ScriptChance chance;
  ScriptCache cache;
  Functions functions;
  Ticks next_look = 0;                 // at the clock, by this script or the next
  bool allows_administration = false;  // DEBUG SET-DISABLE-DENY-SCRIPTS
};

}  // namespace skein
