#include <skein/keyspace/database.h>

#include <algorithm>
#include <numeric>

#include <skein/base/checksums.h>
#include <skein/base/text.h>

namespace skein {

namespace {

// Among thousands that have expired. Removing them all at once would take milliseconds, looking does not.
const Entry* find_living(Database& db, std::uint64_t cursor, UnixMillis now) {
  constexpr int kSteps = 50;
  constexpr std::size_t kStep = 100;
  const Entry* living = nullptr;
  for (int step = 0; step < kSteps && living == nullptr && db.size() > 0; ++step) {
    cursor = db.scan(cursor, kStep, [&](const Entry& entry) {
      if (!entry.expired_at(now)) living = &entry;
    });
  }
  return living;
}

}  // namespace

DetachedTables::~DetachedTables() {
  tables_.walk(0, tables_.count(), [](Entry& entry) { Entry::destroy(&entry); });
}

std::size_t DetachedTables::keys() const {
  return std::accumulate(tables_.begin(), tables_.end(), std::size_t{0},
                         [](std::size_t sum, const auto& table) { return sum + table.size(); });
}

std::size_t DetachedTables::memory() const {
  std::size_t bytes = 0;
  tables_.walk(0, tables_.count(), [&](const Entry& entry) { bytes += entry.memory(); });
  return bytes;
}

Database::Database(int index, KeyspaceContext& context)
    : index_(index),
      context_(context),
      tables_(context.rules.cluster_mode ? kSlotCount : 1),
      counts_(context.rules.cluster_mode) {}

Database::~Database() { DetachedTables gone{std::move(tables_)}; }

Slot Database::slot_of(std::string_view key) { return slot_of_key(key); }

Entry* Database::live(const KeyRef& key, Table::Place& at) {
  at = place(key);
  if (!at) return nullptr;
  Entry* entry = at.get();
  if (entry->has_expiry() && entry->expired_at(context_.now)) [[unlikely]] {
    if (!context_.rules.delete_expired) return context_.rules.expired_live_on ? entry : nullptr;
    if (context_.is_pinned(key)) return nullptr;
    remove_expired(key, entry);
    at = {};
    return nullptr;
  }
  if (entry->has_expiring_fields()) [[unlikely]]
    return live_hash(key, at);
  return entry;
}

Entry* Database::find_live(const KeyRef& key) {
  Table::Place at;
  return live(key, at);
}

const Entry* Database::peek(const KeyRef& key) const {
  const auto at = place(key);
  return at ? at.get() : nullptr;
}

const Entry* Database::find_again(const KeyRef& where, const Entry* entry) const {
  const auto at = table(where).find(where.hash, [entry](const Entry& e) { return &e == entry; });
  return at ? at.get() : nullptr;
}

void Database::add(const KeyRef& key, Entry* entry) {
  entry->set_access_clock(context_.rules.access.at(context_.now));
  insert_new(key, entry);
}

void Database::insert(const KeyRef& key, Entry* entry) {
  tables_.insert(key.slot.value, key.hash, entry, rehash());
  counts_.add(key.slot, 1, entry->has_expiry() ? 1 : 0);
  if (entry->has_expiry()) sweep_.note(entry->expiry());
  enlist(*entry);
}

Database::Listing Database::listing_of(const Entry& entry) {
  return entry.has_expiring_fields() ? Listing{.due = due_item(entry)}
                                     : Listing{.module = module_of(entry.type())};
}

void Database::relist(std::optional<Listing> before, const Entry* entry) {
  const auto after =
      entry != nullptr && entry->is_tracked() ? std::optional(listing_of(*entry)) : std::nullopt;
  // Most changes to a hash keep its address and its earliest expiry time.
  if (before && after && before->due.object == after->due.object && before->due.time == after->due.time &&
      before->module == after->module)
    return;
  if (before && before->due.object != nullptr) due_hashes_.erase(before->due);
  if (before && before->due.object == nullptr) --module_keys_[before->module];
  if (after && after->due.object != nullptr) due_hashes_.insert(after->due);
  if (after && after->due.object == nullptr) ++module_keys_[after->module];
}

void Database::alter(const KeyRef& key, KeyEvent event, FunctionRef<Alteration(Entry*)> change) {
  Change guard = before_change(key);
  const Alteration done = change(guard.entry());
  guard.set_entry(done.entry);
  guard.count(done.changes, event);
  if (done.is_empty) guard.mark_emptied();
}

[[gnu::cold]] void Database::report_missed_change(const KeyRef& key) const {
  if (context_.observer != nullptr) context_.observer->on_missed_change(key.bytes);
}

void Database::put(const KeyRef& key, Table::Place at, Entry* entry) {
  const auto before = table(key).marked();
  if (tables_.replace(key.slot.value, key.hash, at, entry)) report_missed_change(key);
  sweep_.note(entry->expiry());
  const auto change = static_cast<int>(table(key).marked() - before);
  if (change != 0) counts_.add(key.slot, 0, change);
}

void Database::remove(const KeyRef& key, Entry* entry) {
  announce_change(key);
  const bool expiring = entry->has_expiry();
  if (tables_.erase(key.slot.value, key.hash, entry)) report_missed_change(key);
  counts_.add(key.slot, -1, expiring ? -1 : 0);
  unlist(*entry);
  discard(*entry);
  Entry::destroy(entry);
}

bool Database::frees_in_background(std::size_t allocations, std::size_t bytes) const {
  // Freeing this many takes only microseconds.
  constexpr std::size_t kFreedAtOnce = 64;
  return context_.owed.collects_discarded && (allocations > kFreedAtOnce || bytes >= Entry::kHugeValue);
}

void Database::discard_object(std::unique_ptr<ValueObject> object) {
  if (object == nullptr) return;
  const std::size_t bytes = object->memory();
  if (frees_in_background(object->allocations(), bytes)) context_.owed.discard(std::move(object), bytes);
}

// Takes a key's entry out of the table without freeing it.
Entry* Database::take(const KeyRef& key) {
  announce_change(key);
  const auto at = place(key);
  SKEIN_ASSERT(static_cast<bool>(at));
  Entry* entry = at.get();
  if (tables_.erase(key.slot.value, key.hash, entry)) report_missed_change(key);
  counts_.add(key.slot, -1, entry->has_expiry() ? -1 : 0);
  unlist(*entry);
  return entry;
}

void Database::owe_removal(std::string_view command, const Entry& entry) {
  if (context_.owed.collects_removals) context_.owed.removals.emplace_back(index_, command, entry.key());
}

void Database::remove_expired(const KeyRef& key, Entry* entry) {
  ++context_.counters.expired_keys;
  owe_removal(context_.rules.removal.expired, *entry);
  // The key's bytes may be the entry's own.
  touched(key, KeyEvent::kExpired);
  remove(key, entry);
}

bool Database::erase(const KeyRef& key, KeyEvent event) {
  Entry* entry = find_live(key);
  if (entry == nullptr) return false;
  touched(key, event);
  remove(key, entry);
  return true;
}

bool Database::vacate(const KeyRef& key) {
  const auto at = place(key);
  if (!at) return false;
  touched(key, KeyEvent::kDel);
  remove(key, at.get());
  return true;
}

bool Database::evict(const KeyRef& key) {
  const auto at = place(key);
  if (!at || context_.is_pinned(key)) return false;
  Entry* entry = at.get();
  if (context_.rules.delete_expired && entry->expired_at(context_.now)) {
    remove_expired(key, entry);
    return true;
  }
  ++context_.counters.evicted_keys;
  owe_removal(context_.rules.removal.evicted, *entry);
  // The key's bytes may be the entry's own.
  touched(key, KeyEvent::kEvicted);
  remove(key, entry);
  return true;
}

bool Database::set_expiry(const KeyRef& key, std::optional<UnixMillis> expiry) {
  Change change = before_change(key);
  if (change.entry() == nullptr) return false;
  change.set_entry(Entry::set_expiry(change.entry(), expiry));
  change.count(1, expiry ? KeyEvent::kExpire : KeyEvent::kPersist);
  return true;
}

void Database::make_room(const KeyRef& key) {
  const auto old = place(key);
  old ? remove(key, old.get()) : announce_change(key);
}

void Database::copy_from(Database& source, const KeyRef& from, const KeyRef& to, KeyEvent event) {
  const Entry* entry = source.peek(from);
  SKEIN_ASSERT(entry != nullptr);
  Entry* copy = Entry::copy_as(*entry, to.bytes);
  make_room(to);
  add(to, copy);
  touched(to, event);
}

void Database::rename(const KeyRef& from, const KeyRef& to) {
  Entry* entry = take(from);
  make_room(to);
  insert_new(to, Entry::with_key(entry, to.bytes));
  tell(from, KeyEvent::kRenameFrom);
  touched(to, KeyEvent::kRenameTo);
}

void Database::move_from(Database& source, const KeyRef& key) {
  Entry* entry = source.take(key);
  make_room(key);
  insert_new(key, entry);
  source.tell(key, KeyEvent::kMoveFrom);
  touched(key, KeyEvent::kMoveTo);
}

void Database::adopt(const KeyRef& key, OwnedEntry entry, KeyEvent event, std::size_t changes) {
  // An entry that replaces another value is no new key, unless it is restored: then the old one is deleted
  // first, expired or not.
  Table::Place old;
  const bool is_restored = event == KeyEvent::kRestore;
  if (is_restored) old = place(key);
  const bool is_new = is_restored || live(key, old) == nullptr;
  old ? remove(key, old.get()) : announce_change(key);
  insert(key, entry.release());
  if (is_new) tell(key, KeyEvent::kNew);
  touched(key, event, changes);
}

void Database::reserve(std::size_t keys) { tables_.reserve(keys, rehash()); }

void Database::shrink_to_fit() { tables_.shrink_to_fit(); }

bool Database::load(const KeyRef& key, OwnedEntry& entry) {
  if (place(key)) return false;
  insert(key, entry.release());
  return true;
}

void Database::sample(std::size_t count, bool expiring_only, const std::function<void(const Entry&)>& visit) {
  // A slot's table may have few keys; and where few keys have an expiry many buckets have none, of which
  // so many are looked at in some ten microseconds.
  constexpr int kTables = 4;
  constexpr std::uint32_t kBuckets = 1024;
  const auto below = [&](std::uint64_t bound) {
    return static_cast<std::uint32_t>(context_.random.below(bound));
  };
  count = std::min(count, expiring_only ? expiring() : size());
  std::size_t seen = 0;
  for (int tables = 0; tables < kTables && seen < count; ++tables) {
    const std::size_t slot = counts_.pick(tables_, expiring_only, context_.random);
    const Table& keys = tables_[slot];
    if (expiring_only) {
      const std::size_t enough = std::min(count, seen + keys.marked());
      std::size_t budget = kBuckets;
      const auto counted = [&](const Entry& entry) {
        visit(entry);
        if (++seen == enough) budget = 0;
      };
      const auto start = below(keys.group_count());
      tables_.walk_expiring(slot, start, keys.group_count(), budget, counted);
      if (budget > 0) tables_.walk_expiring(slot, 0, start, budget, counted);
    } else {
      seen += keys.sample(below(keys.bucket_count()), count - seen, kBuckets, visit);
    }
    if (!context_.rules.cluster_mode) return;
  }
}

const Entry* Database::random_entry() {
  // Expired keys are passed over on a replica, as often as redis tries, and removed on a primary.
  constexpr int kTries = 100;
  for (int tries = 0; tries < kTries && size() > 0; ++tries) {
    const std::size_t slot = counts_.pick(tables_, false, context_.random);
    if (is_hidden(slot)) continue;
    const Entry* const chosen = tables_[slot].pick([&] { return context_.random.next(); });
    if (!chosen->expired_at(context_.now)) return chosen;
    if (!context_.rules.delete_expired) {
      if (tries == kTries - 1) return chosen;
      continue;
    }
    const std::string key(chosen->key());
    (void)find_live(ref(key));
  }
  return find_living(*this, context_.random.next(), context_.now);
}

std::uint64_t Database::scan(std::uint64_t cursor, std::size_t count,
                             const std::function<void(const Entry&)>& visit, std::size_t end_slot) {
  constexpr int kSlotBits = 14;
  // A sparse table may have long runs of empty buckets: ten looks per key asked for, as redis.
  std::size_t looks = count > SIZE_MAX / 10 ? SIZE_MAX : count * 10;
  const bool has_slots = context_.rules.cluster_mode;
  std::size_t slot = has_slots ? cursor & (kSlotCount - 1) : 0;
  std::uint64_t at = has_slots ? cursor >> kSlotBits : cursor;
  const auto steps = [&](const auto& add) {
    std::size_t seen = 0;
    const auto counted = [&](const Entry& entry) {
      ++seen;
      add(entry);
    };
    while (slot < end_slot && looks-- > 0 && seen < count) {
      at = is_hidden(slot) ? 0 : tables_[slot].scan_step(at, counted);
      if (at != 0) continue;
      slot = has_slots ? counts_.next_used(tables_, slot + 1) : end_slot;
      tables_.prefetch_ahead_of(slot);
    }
  };
  visit_prefetched<const Entry>(steps, visit);
  if (slot >= end_slot) return 0;
  return has_slots ? (at << kSlotBits) | slot : at;
}

void Database::for_each(const std::function<void(const Entry&)>& visit, std::optional<Slot> slot) const {
  if (!context_.rules.cluster_mode) return walk(visit);
  const std::size_t end = slot ? slot->value + 1U : kSlotCount;
  for (std::size_t first = slot ? slot->value : 0; first < end;) {
    const std::size_t stop = std::min({end, counts_.next_unused_group(first), context_.hidden.next(first)});
    tables_.walk(first, stop, visit);
    first = counts_.next_used(tables_, stop + 1);
  }
}

Database::Counts Database::count_visible() const {
  Counts visible{size(), expiring()};
  if (!context_.rules.cluster_mode) return visible;
  for (const Slot slot : context_.hidden.all()) {
    visible.keys -= tables_[slot.value].size();
    visible.expiring -= tables_[slot.value].marked();
  }
  return visible;
}

std::size_t Database::count_in_slot(Slot slot) const {
  return context_.rules.cluster_mode ? tables_[slot.value].size() : 0;
}

// A key-by-key migration lists a few keys, deletes them and repeats. Each call therefore starts where the
// previous one found its first key; otherwise it would pass more and more empty buckets.
std::vector<const Entry*> Database::entries_in_slot(Slot slot, std::size_t limit) const {
  std::vector<const Entry*> entries;
  limit = std::min(limit, count_in_slot(slot));
  entries.reserve(limit);
  if (std::exchange(listed_slot_, slot) != slot || limit == count_in_slot(slot)) listed_from_ = 0;
  for (std::uint64_t cursor = listed_from_; entries.size() < limit;) {
    if (entries.empty()) listed_from_ = cursor;
    cursor = tables_[slot.value].scan_step(cursor, [&](const Entry& entry) {
      if (entries.size() == limit) return;
      __builtin_prefetch(&entry);
      entries.push_back(&entry);
    });
  }
  return entries;
}

std::size_t Database::erase_slot(Slot slot) {
  context_.flying.before_losing(slot);
  const std::size_t count = count_in_slot(slot);
  if (count == 0) return 0;
  auto entries = std::make_shared<std::vector<OwnedEntry>>();
  entries->reserve(count);
  std::size_t allocations = count;
  std::size_t bytes = 0;
  tables_.walk(slot.value, slot.value + 1U, [&](Entry& entry) {
    const KeyRef key{entry.key(), hash_key(entry.key(), context_.rules.hash_seed), slot};
    announce_change(key);
    // The key was not deleted by a client: it is on another node.
    touched(key, KeyEvent::kRecounted);
    unlist(entry);
    // The entries may be freed on another thread, which must not touch a snapshot.
    if (entry.is_frozen()) entry.give_up_frozen_value();
    if (const ValueObject* object = entry.object()) allocations += object->allocations();
    bytes += entry.memory();
    entries->emplace_back(&entry);
  });
  counts_.add(slot, -static_cast<int>(count), -static_cast<int>(tables_[slot.value].marked()));
  if (tables_.clear(slot.value)) report_missed_change(ref(entries->front()->key()));
  if (frees_in_background(allocations, bytes)) context_.owed.discard(std::move(entries), bytes);
  return count;
}

std::vector<std::string> Database::erase_some_in_slot(Slot slot, std::uint64_t& cursor, std::size_t count) {
  std::vector<std::string> keys;
  if (count_in_slot(slot) == 0) return keys;
  std::vector<Entry*> entries;
  do {
    cursor = tables_[slot.value].scan_step(cursor, [&](Entry& entry) { entries.push_back(&entry); });
  } while (cursor != 0 && entries.size() < count);
  keys.reserve(entries.size());
  visit_prefetched(entries, [&](Entry& entry) {
    const std::string& key = keys.emplace_back(entry.key());
    const KeyRef where{key, hash_key(key, context_.rules.hash_seed), slot};
    // The key was not deleted by a client: it is on another node.
    touched(where, KeyEvent::kRecounted);
    remove(where, &entry);
  });
  return keys;
}

DetachedTables Database::detach_all() {
  TableSet fresh(tables_.count());
  fresh.swap(tables_);
  counts_ = SlotCounts(context_.rules.cluster_mode);
  sweep_ = {};
  module_keys_ = {};
  return DetachedTables{std::move(fresh), std::exchange(due_hashes_, {})};
}

void Database::swap_content(Database& other) {
  tables_.swap(other.tables_);
  std::swap(counts_, other.counts_);
  std::swap(sweep_, other.sweep_);
  std::swap(module_keys_, other.module_keys_);
  std::swap(due_hashes_, other.due_hashes_);
}

std::uint64_t Database::defragment_step(std::uint64_t cursor, Relocator& relocator,
                                        const std::function<void(const Entry&, bool)>& visit) {
  std::size_t slot = cursor >> 32;
  const std::uint32_t bucket =
      tables_.defragment_step(slot, static_cast<std::uint32_t>(cursor), relocator, [&](Entry* entry) {
        if (!context_.flying.empty() && context_.flying.has(ref(entry->key()))) return entry;
        if (entry->is_frozen()) return entry;
        const std::uint64_t hits = relocator.hits;
        Entry* const moved = Entry::defragment(entry, relocator);
        if (moved->has_expiring_fields())
          due_hashes_.defragment({due_item(*moved).time, entry}, moved, relocator);
        visit(*moved, relocator.hits != hits);
        return moved;
      });
  if (bucket == 0) slot = context_.rules.cluster_mode ? counts_.next_used(tables_, slot + 1) : kSlotCount;
  return slot == kSlotCount ? 0 : slot << 32 | bucket;
}

ValueObject* Database::object_to_defragment(const KeyRef& where, const Entry* entry) {
  const auto at = table(where).find(where.hash, [entry](const Entry& e) { return &e == entry; });
  return at && !at.get()->is_frozen() ? at.get()->object() : nullptr;
}

std::size_t Database::bucket_count() const {
  if (!context_.rules.cluster_mode) return tables_[0].bucket_count();
  return size() / 4 + 1;
}

std::size_t Database::expire_some(std::size_t buckets) {
  if (expiring() == 0 || !context_.rules.delete_expired) return 0;
  const auto expired = sweep_.go_on(tables_, counts_, buckets, context_.now, context_.hidden);
  for (Entry* entry : expired) {
    if (const KeyRef key = ref(entry->key()); !context_.is_pinned(key)) remove_expired(key, entry);
  }
  return expired.size();
}

}  // namespace skein
