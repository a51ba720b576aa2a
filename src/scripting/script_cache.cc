#include <skein/scripting/script_cache.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include <skein/base/hash.h>
#include <skein/base/memory.h>
#include <skein/scripting/shebang.h>

namespace skein {

namespace {

// The estimated sizes of a hash map node and of an LRU list node, for memory accounting.
constexpr std::size_t kEntryBytes = sizeof(ScriptCache::Entry) + 2 * sizeof(void*);
constexpr std::size_t kLruNodeBytes = 3 * sizeof(void*);

}  // namespace

Sha1 ScriptCache::name_of(std::string_view source) {
  Sha1& name = recent_names_[digest_of_bytes(source) % recent_names_.size()];
  const Entry* const entry = find(name);
  if (entry == nullptr || entry->second.source != source) name = Sha1::of(source);
  return name;
}

Result<ScriptCache::Entry*> ScriptCache::add(const Sha1& name, std::string_view source, ScriptHost& host) {
  const auto head = parse_script_shebang(source);
  if (!head) return head.error();
  const auto opened = engine_.open();
  if (!opened) return opened.error();
  evict_to_limit();
  // Copy the source first, because `source` becomes invalid if the compiler yields to other clients.
  std::string kept(source);
  const std::size_t size = source.size();
  const std::size_t before = engine_memory();
  const auto code = engine().compile(source.substr(head->code_at), host);
  if (!code) return code.error();
  // Garbage collection during compilation can hide the heap growth, so count at least the source's size for
  // the compiled code.
  const std::size_t bytes =
      kEntryBytes + size + std::max(engine_memory() - std::min(before, engine_memory()), size);
  Entry& entry = *scripts_
                      .emplace(name, CachedScript{.code = *code,
                                                  .flags = head->flags,
                                                  .bytes = bytes,
                                                  .source = std::move(kept)})
                      .first;
  auto& list = list_of(ScriptUse::kBySource);
  entry.second.lru_position = list.insert(list.end(), &entry.first);
  evictable_bytes_ += bytes;
  source_bytes_ += size;
  return &entry;
}

// Evicts scripts until the cache is within its limits. This runs before a script is added, so that the newest
// script is always available to a following EVALSHA.
void ScriptCache::evict_to_limit() {
  const std::uint64_t limit = settings_.lua_eval_cache_limit;
  const std::size_t most = settings_.compat().max_eval_scripts;
  while ((limit != 0 && evictable_bytes_ > limit) ||
         (most != 0 && by_age_[0].size() + by_age_[1].size() >= most)) {
    auto& list = list_of(list_of(ScriptUse::kBySource).empty() ? ScriptUse::kByName : ScriptUse::kBySource);
    const auto oldest = scripts_.find(*list.front());
    evictable_bytes_ -= oldest->second.bytes;
    source_bytes_ -= oldest->second.source.size();
    engine().forget(oldest->second.code);
    list.pop_front();
    scripts_.erase(oldest);
    ++evicted_;
  }
}

void ScriptCache::note_use(Entry& entry, ScriptUse use) {
  CachedScript& script = entry.second;
  if (script.use == ScriptUse::kLoaded) return;
  auto& from = list_of(script.use);
  script.use = std::max(script.use, use);
  if (script.use == ScriptUse::kLoaded) {
    from.erase(script.lru_position);
    evictable_bytes_ -= script.bytes;
    return;
  }
  auto& to = list_of(script.use);
  to.splice(to.end(), from, script.lru_position);
}

std::shared_ptr<void> ScriptCache::flush() {
  evictable_bytes_ = source_bytes_ = 0;
  std::tuple old{std::exchange(by_age_, {}), std::exchange(scripts_, {}), engine_.close()};
  return std::make_shared<decltype(old)>(std::move(old));
}

std::size_t ScriptCache::table_memory() const {
  if (scripts_.empty()) return 0;
  return source_bytes_ + scripts_.size() * allocation_size(kEntryBytes) +
         scripts_.bucket_count() * sizeof(void*) +
         (by_age_[0].size() + by_age_[1].size()) * allocation_size(kLruNodeBytes);
}

}  // namespace skein
