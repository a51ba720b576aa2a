// The Database methods for hash field expiry: lazy and active deletion of expired fields.
#include <skein/keyspace/database.h>
#include <skein/keyspace/hash_entry.h>

namespace skein {

namespace {
// The number of expired fields to delete in one step, which takes about 0.2 ms. HashView hides the rest until
// they are deleted.
constexpr std::size_t kFieldsAtOnce = 1000;
}  // namespace

ExpiryQueue::Item Database::due_item(const Entry& hash) { return {HashView(hash).earliest_expiry(), &hash}; }

Entry* Database::live_hash(const KeyRef& key, Table::Place& at) {
  Entry* const entry = at.get();
  const HashView hash(*entry, expired_before());
  if (!hash.hides_fields()) return entry;
  const bool may_remove = context_.rules.delete_expired && !context_.is_pinned(key);
  if (!hash.is_all_hidden()) return may_remove ? remove_fields(key, at, hash.hidden(kFieldsAtOnce)) : entry;
  if (may_remove) {
    const std::size_t fields = HashView(*entry).size();
    context_.counters.expired_fields += fields;
    // Propagate an HDEL, so that subscribers on replicas get the `hdel` event. It names at most kFieldsAtOnce
    // fields, to bound the time taken. If the hash has more, also propagate the key's deletion.
    if (context_.owed.collects_removals)
      context_.owed.removals.emplace_back(index_, "HDEL", key.bytes, hash.hidden(kFieldsAtOnce));
    if (fields > kFieldsAtOnce) owe_removal(context_.rules.removal.expired, *entry);
    tell(key, KeyEvent::kHexpired);
    tell(key, KeyEvent::kLastFieldExpired);
    remove(key, entry);
    at = {};
  }
  return nullptr;
}

Entry* Database::remove_fields(const KeyRef& given, const Table::Place& at, std::vector<std::string> fields) {
  // Copy the key, because it may point into the entry, which the edit can reallocate.
  const std::string name(given.bytes);
  const KeyRef key{name, given.hash, given.slot};
  announce_change(key);
  unlist(*at.get());
  HashEditor hash(key.bytes, at.get(), value_rules());
  for (const std::string& field : fields) hash.erase(field);
  put(key, at, hash.entry());
  enlist(*hash.entry());
  context_.counters.expired_fields += fields.size();
  if (context_.owed.collects_removals)
    context_.owed.removals.emplace_back(index_, "HDEL", key.bytes, std::move(fields));
  tell(key, KeyEvent::kHexpired);
  return hash.entry();
}

void Database::expire_fields(const KeyRef& key, std::span<const std::string_view> args, std::size_t step) {
  if (due_hashes_.empty() || due_hashes_.front().time >= expired_before()) return;
  Table::Place at;
  const Entry* entry = live(key, at);
  if (entry == nullptr || !entry->has_expiring_fields()) return;
  const HashView hash(*entry);
  if (hash.earliest_expiry() >= expired_before()) return;
  std::vector<std::string> fields;
  for (std::size_t i = 0; i < args.size(); i += step) {
    const auto expiry = hash.expiry_of(args[i]);
    if (expiry && *expiry < expired_before()) fields.emplace_back(args[i]);
  }
  // This cannot empty the hash, because live() only returns a hash that has an unexpired field.
  if (!fields.empty()) remove_fields(key, at, std::move(fields));
}

bool Database::expire_some_fields() {
  constexpr std::uint64_t kHashesAtOnce = 100;
  if (!context_.rules.delete_expired) return false;
  const std::uint64_t enough = context_.counters.expired_fields + kFieldsAtOnce;
  std::vector<std::string> keys;
  due_hashes_.walk_before(context_.now, [&](const ExpiryQueue::Item& item) {
    const std::string_view key = static_cast<const Entry*>(item.object)->key();
    if (!context_.has_pinned_keys() || !context_.is_pinned(ref(key))) keys.emplace_back(key);
    return keys.size() < kHashesAtOnce;
  });
  for (const std::string& key : keys) {
    if (context_.counters.expired_fields >= enough) break;
    (void)find_live(ref(key));
  }
  return !keys.empty();
}

}  // namespace skein
