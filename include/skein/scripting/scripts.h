// A server's scripting state: the script cache and the function libraries. The commands that run them are in
// commands/scripting.
#pragma once

#include <cstdint>
#include <utility>

#include <skein/base/ticks.h>
#include <skein/scripting/functions.h>
#include <skein/scripting/script_cache.h>

namespace skein {

// Scripting statistics for INFO and MEMORY STATS.
struct ScriptStats {
  std::uint64_t scripts = 0;
  std::uint64_t libraries = 0;
  std::uint64_t functions = 0;
  std::uint64_t eval_engine = 0;  // This field and the next three are memory usage in bytes.
  std::uint64_t eval_tables = 0;
  std::uint64_t function_engine = 0;
  std::uint64_t function_tables = 0;
};

class Scripts {
 public:
  Scripts(const Settings& settings, Keyspace& keyspace, std::uint64_t seed, Functions::Warn warn)
      : random(seed), cache(settings, random), functions(settings, random, keyspace, std::move(warn)) {}

  [[nodiscard]] std::size_t engines_memory() const {
    return cache.engine_memory() + functions.engine_memory();
  }
  [[nodiscard]] ScriptStats stats() {
    const LibrarySet& libraries = functions.libraries();
    return {cache.size(),         libraries.all().size(),    libraries.functions(),   cache.engine_memory(),
            cache.table_memory(), functions.engine_memory(), functions.table_memory()};
  }

  ScriptRandom random;
  ScriptCache cache;
  Functions functions;
  // When a running script should next check whether to yield. The value carries over between scripts.
  Ticks next_check = 0;
  // Set by DEBUG SET-DISABLE-DENY-SCRIPTS to let scripts run admin commands.
  bool allows_administration = false;
};

}  // namespace skein
