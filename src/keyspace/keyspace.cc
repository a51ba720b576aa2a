#include <skein/keyspace/keyspace.h>

#include <utility>

namespace skein {

Keyspace::Keyspace(int databases, bool cluster_mode, std::uint64_t hash_seed) {
  context_.rules.cluster_mode = cluster_mode;
  context_.rules.hash_seed = hash_seed;
  context_.rules.values.hash_seed = hash_seed;
  context_.random = Random{hash_seed ^ 0x5ce1};
  databases_.reserve(static_cast<std::size_t>(databases));
  for (int i = 0; i < databases; ++i) databases_.push_back(std::make_unique<Database>(i, context_));
}

std::size_t Keyspace::total_keys() const {
  std::size_t sum = 0;
  for (const auto& database : databases_) sum += database->size();
  return sum;
}

std::size_t Keyspace::expiring_hashes() const {
  std::size_t sum = 0;
  for (const auto& database : databases_) sum += database->expiring_hashes();
  return sum;
}

ModuleCounts Keyspace::module_keys() const {
  ModuleCounts sums{};
  for (const auto& database : databases_) {
    for (ModuleIndex module = 0; module < sums.size(); ++module)
      sums[module] += database->module_keys()[module];
  }
  return sums;
}

std::vector<DetachedTables> Keyspace::flush(int db) {
  context_.flying.before_flush(db);
  context_.events.tell_flushed(db);
  std::vector<DetachedTables> detached;
  for (auto& database : databases_) {
    if ((db >= 0 && database->index() != db) || database->size() == 0) continue;
    context_.unsaved.count_ += database->size();
    DetachedTables tables = database->detach_all();
    if (context_.observer == nullptr || !context_.observer->take_flushed(tables))
      detached.push_back(std::move(tables));
  }
  return detached;
}

void Keyspace::swap(int a, int b) {
  ++context_.unsaved.count_;
  if (a == b) return;
  context_.flying.before_flush(a);
  context_.flying.before_flush(b);
  context_.events.tell_swapped();
  db(a).swap_content(db(b));
}

}  // namespace skein
