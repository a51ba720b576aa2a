// Caches the compiled scripts of EVAL and SCRIPT LOAD by their SHA-1.
//
// Scripts from SCRIPT LOAD stay until SCRIPT FLUSH. Scripts from EVAL are evicted in LRU order once they
// exceed lua-eval-cache-limit or Compat::max_eval_scripts, starting with those that EVALSHA has never called.
#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include <skein/scripting/engine/sha1.h>
#include <skein/scripting/lazy_engine.h>

namespace skein {

// How a script has been used: by EVAL only, by EVALSHA, or by SCRIPT LOAD. Lower values are evicted first,
// and kLoaded is never evicted.
enum class ScriptUse : std::uint8_t { kBySource, kByName, kLoaded };

struct CachedScript {
  ScriptCode code{};
  ScriptFlags flags = 0;
  ScriptUse use = ScriptUse::kBySource;
  std::size_t bytes = 0;
  std::string source{};
  // The script's position in its LRU list. Unused after SCRIPT LOAD.
  std::list<const Sha1*>::iterator lru_position{};
};

class ScriptCache {
 public:
  using Entry = std::pair<const Sha1, CachedScript>;

  ScriptCache(const Settings& settings, ScriptRandom& random)
      : settings_(settings), engine_(EngineOptions::Kind::kScripts, settings, random) {}

  // Returns null if the script is not cached. The pointer is valid until the next add() or flush().
  [[nodiscard]] Entry* find(const Sha1& name) {
    const auto found = scripts_.find(name);
    return found != scripts_.end() ? &*found : nullptr;
  }
  // Returns the SHA-1 of `source`. For a recently used script, a fast hash and a comparison replace computing
  // it.
  [[nodiscard]] Sha1 name_of(std::string_view source);
  // Compiles and caches a script, which must not be cached yet. Errors have no "ERR" prefix.
  [[nodiscard]] Result<Entry*> add(const Sha1& name, std::string_view source, ScriptHost& host);
  void note_use(Entry& entry, ScriptUse use);
  // Empties the cache. Destroying the result frees the scripts, and any thread may do that.
  std::shared_ptr<void> flush();

  [[nodiscard]] ScriptEngine& engine() const { return engine_.engine(); }
  [[nodiscard]] std::size_t size() const { return scripts_.size(); }
  [[nodiscard]] std::uint64_t evicted() const { return evicted_; }
  void reset_statistics() { evicted_ = 0; }
  [[nodiscard]] std::size_t engine_memory() const { return engine_.memory(); }
  [[nodiscard]] std::size_t table_memory() const;

 private:
  struct Hash {
    std::size_t operator()(const Sha1& name) const {
      return std::hash<std::string_view>{}(name.hex().substr(0, 16));
    }
  };

  [[nodiscard]] std::list<const Sha1*>& list_of(ScriptUse use) {
    return by_age_[static_cast<std::size_t>(use)];
  }
  void evict_to_limit();

  const Settings& settings_;
  LazyEngine engine_;
  std::unordered_map<Sha1, CachedScript, Hash> scripts_;
  std::array<Sha1, 256>
      recent_names_;  // Indexed by a hash of the source. The scripts may no longer be cached.
  std::array<std::list<const Sha1*>, 2> by_age_;  // One LRU list for each evictable ScriptUse, oldest first.
  std::size_t evictable_bytes_ = 0;
  std::size_t source_bytes_ = 0;
  std::uint64_t evicted_ = 0;
};

}  // namespace skein
