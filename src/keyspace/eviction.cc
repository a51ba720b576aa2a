#include <skein/keyspace/eviction.h>
#include <skein/keyspace/keyspace.h>

#include <algorithm>
#include <utility>

namespace skein {

namespace {

std::size_t candidates(const Database& db, bool expiring_only) {
  return expiring_only ? db.expiring() : db.size();
}

std::size_t candidates(const Keyspace& keyspace, bool expiring_only) {
  std::size_t sum = 0;
  for (int i = 0; i < keyspace.count(); ++i) sum += candidates(keyspace.db(i), expiring_only);
  return sum;
}

// One of the databases, by the number of their candidates; null when there are none.
Database* random_database(Keyspace& keyspace, bool expiring_only) {
  const std::size_t all = candidates(keyspace, expiring_only);
  if (all == 0) return nullptr;
  std::uint64_t rank = keyspace.context().random.below(all);
  int at = 0;
  while (rank >= candidates(keyspace.db(at), expiring_only))
    rank -= candidates(keyspace.db(at++), expiring_only);
  return &keyspace.db(at);
}

}  // namespace

bool has_candidates(const Keyspace& keyspace, const EvictionRule& rule) {
  return candidates(keyspace, rule.expiring_only) > 0;
}

// All of them may go where no key is safe: how large they are need not be known then. Otherwise as if all
// were as large as the largest of those that chance picks.
bool may_free(Keyspace& keyspace, const EvictionRule& rule, std::size_t bytes) {
  if (!has_candidates(keyspace, rule)) return false;
  if (!rule.expiring_only) return true;
  // The small sample is usually enough.
  for (const std::size_t samples : {1U, 64U}) {
    std::size_t sum = 0;
    for (int i = 0; i < keyspace.count(); ++i) {
      Database& db = keyspace.db(i);
      if (db.expiring() == 0) continue;
      std::size_t largest = 0;
      db.sample(samples, true, [&](const Entry& entry) { largest = std::max(largest, entry.memory()); });
      sum += largest * db.expiring();
      // Expiring keys that sampling does not find are there nevertheless.
      if (largest == 0 || sum >= bytes) return true;
    }
  }
  return false;
}

std::optional<Victim> VictimChooser::next(Keyspace& keyspace, const EvictionRule& rule) {
  // Keys that were remembered by another rule mean nothing now.
  if (rule != std::exchange(rule_, rule)) size_ = 0;
  Database* db = random_database(keyspace, rule.expiring_only);
  if (db == nullptr) return std::nullopt;
  if (rule.order == EvictionOrder::kAny) {
    const auto victim = any(keyspace, *db, rule);
    if (victim && keyspace.context().is_pinned(victim->key)) return std::nullopt;
    return victim;
  }
  look_at_some(*db);
  while (size_ > 0) {
    if (const auto victim = judge_again(keyspace, pool_[--size_])) return victim;
  }
  return std::nullopt;
}

std::optional<Victim> VictimChooser::any(Keyspace& keyspace, Database& db, const EvictionRule& rule) {
  Random& random = keyspace.context().random;
  const Entry* chosen = nullptr;
  std::uint64_t seen = 0;
  db.sample(1, rule.expiring_only, [&](const Entry& entry) {
    if (random.one_in(++seen)) chosen = &entry;
  });
  if (chosen == nullptr) return std::nullopt;
  return Victim{&db, db.ref(chosen->key())};
}

void VictimChooser::look_at_some(Database& db) {
  visit_prefetched<const Entry>(
      [&](const auto& add) { db.sample(rule_.samples, rule_.expiring_only, std::cref(add)); },
      [&](const Entry& entry) { remember(db, entry); });
}

void VictimChooser::remember(const Database& db, const Entry& entry) {
  const std::uint64_t urgent = urgency(db, entry);
  std::size_t at = 0;
  if (size_ < kRemembered) {
    for (at = size_++; at > 0 && pool_[at - 1].urgency > urgent; --at) pool_[at] = pool_[at - 1];
  } else {
    if (urgent <= pool_[0].urgency) return;
    for (; at + 1 < size_ && pool_[at + 1].urgency < urgent; ++at) pool_[at] = pool_[at + 1];
  }
  const KeyRef key = db.ref(entry.key());
  pool_[at] = {.urgency = urgent, .db = db.index(), .slot = key.slot, .hash = key.hash, .entry = &entry};
}

// Since it was remembered it may have gone, been used or been given another expiry: only what has
// become no less urgent is still one of the best. Rarely used and soon over stays so by itself.
std::optional<Victim> VictimChooser::judge_again(Keyspace& keyspace, const Candidate& candidate) const {
  Database& db = keyspace.db(candidate.db);
  KeyRef key{{}, candidate.hash, candidate.slot};
  const Entry* entry = db.find_again(key, candidate.entry);
  if (entry == nullptr || (rule_.expiring_only && !entry->has_expiry())) return std::nullopt;
  key.bytes = entry->key();
  if (urgency(db, *entry) < candidate.urgency || keyspace.context().is_pinned(key)) return std::nullopt;
  return Victim{&db, key};
}

std::uint64_t VictimChooser::urgency(const Database& db, const Entry& entry) const {
  switch (rule_.order) {
    case EvictionOrder::kLeastRecent: return static_cast<std::uint64_t>(db.idle_time(entry).count());
    case EvictionOrder::kLeastFrequent: return 255 - db.frequency(entry);
    case EvictionOrder::kSoonestExpiry: return ~static_cast<std::uint64_t>(entry.expiry().value);
    case EvictionOrder::kAny: break;
  }
  return 0;
}

}  // namespace skein
