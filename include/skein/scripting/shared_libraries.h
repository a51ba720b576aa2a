// Compares function libraries with those that CLUSTER APPLY has shared, and tests a library without loading
// it.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <skein/keyspace/keyspace.h>
#include <skein/scripting/functions.h>

namespace skein {

struct SharedEntry;

// Returns the entry that this node must follow for the library with this code, or null.
[[nodiscard]] const SharedEntry* enforced_library(const Settings& settings, std::string_view code);

// Returns the entries that this node must follow and that `codes` does not match, by library name.
using DifferingLibraries = std::map<std::string, const SharedEntry*>;
[[nodiscard]] DifferingLibraries find_differing_libraries(const Settings& settings,
                                                          const LibraryCodes& codes);

// Fails if a plain command would change a shared library by turning `running` into `next`. A change to the
// shared value is allowed.
[[nodiscard]] Result<void> check_shared_libraries(const Settings& settings, const LibraryCodes& running,
                                                  const LibraryCodes& next);

// A temporary set of libraries with its own Lua state.
class LibraryTrial {
 public:
  explicit LibraryTrial(const Settings& settings)
      : functions_(settings, random_, keyspace_, [](std::string_view) {}) {}

  void add_existing(std::string_view code);
  [[nodiscard]] Result<std::string> load(std::string_view code, bool replaces, ScriptHost& host) {
    return functions_.load(std::string(code), replaces, host);
  }

 private:
  ScriptRandom random_{0};
  Keyspace keyspace_{1, false, 0};
  Functions functions_;
};

}  // namespace skein
