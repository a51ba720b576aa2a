#include <skein/keyspace/set_entry.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <skein/base/string_arena.h>
#include <skein/keyspace/string_entry.h>

#include "distinct_members.h"

namespace skein {

// A set whose listpack would reach this size becomes a table, regardless of the set-max-listpack settings.
// This keeps the listpack from overflowing.
constexpr std::size_t kMaxPackedSetBytes = std::size_t{64} << 20;

using packed::Listpack;
using packed::SearchValue;

bool SetView::has(std::string_view member) const {
  if (table_ != nullptr) return table_->has(member);
  if (holds_integers_) {
    auto number = as_integer(member);
    return number && packed::Intset(bytes_).has(*number);
  }
  const Listpack list(bytes_);
  return list.find(list.begin(), SearchValue(member)) != list.end();
}

bool SetEditor::fits_packed(std::string_view member, std::size_t count, std::size_t bytes) const {
  return member.size() <= rules_.set_value && count < rules_.set_entries &&
         bytes + member.size() < kMaxPackedSetBytes;
}

void SetEditor::unpack(std::size_t expected) {
  auto table = std::make_unique<FieldTable>(rules_.hash_seed);
  table->reserve(std::max(size(), expected));
  SetView(*entry_).each([&](std::string_view member) { table->put(member); });
  entry_ = Entry::assign_object(entry_, Encoding::kSetTable, std::move(table), true);
}

void SetEditor::widen(std::string_view member) {
  if (!fits_packed(member, size(), packed_bytes(*entry_).size())) return unpack();
  packed_.clear();
  std::size_t count = 0;
  SetView(*entry_).each([&](std::string_view number) {
    packed::append_element(packed_, number);
    ++count;
  });
  entry_ = Entry::assign(entry_, Encoding::kPackedSet, packed::make_listpack(packed_, count), true);
}

bool SetEditor::put(std::string_view member) {
  if (entry_ != nullptr && table() != nullptr) return table()->put(member);
  auto number = as_integer(member);
  if (entry_ == nullptr) {
    entry_ = number ? Entry::create(key_, Encoding::kIntset, packed::empty_intset(), std::nullopt)
                    : Entry::create(key_, Encoding::kPackedSet, packed::empty_listpack(), std::nullopt);
  }
  if (entry_->encoding() == Encoding::kIntset) {
    const std::string_view bytes = packed_bytes(*entry_);
    const packed::Intset numbers(bytes);
    const auto found = number ? numbers.find(*number) : packed::Intset::Found{};
    if (found.exists) return false;
    if (number && numbers.count() < rules_.set_integers) {
      entry_ =
          Entry::resize(entry_, Encoding::kIntset, packed::size_with(bytes, *number), Entry::Room::kTight);
      packed::insert_at(entry_->mutable_bytes(), found.index, *number);
      return true;
    }
    number ? unpack() : widen(member);
  }
  if (table() != nullptr) return table()->put(member);
  if (has(member)) return false;
  if (!fits_packed(member, size(), packed_bytes(*entry_).size())) {
    unpack();
    return table()->put(member);
  }
  packed_.clear();
  packed::append_element(packed_, member);
  entry_ = splice(entry_, {.at = Listpack(packed_bytes(*entry_)).end(), .inserted = packed_, .elements = 1});
  return true;
}

std::size_t SetEditor::fill_intset(std::span<const std::string_view> members) {
  packed_ = packed_bytes(*entry_);
  const std::size_t before = size();
  std::size_t count = before;
  std::size_t consumed = 0;
  for (; consumed < members.size(); ++consumed) {
    auto number = as_integer(members[consumed]);
    if (!number) break;
    if (packed::insert(packed_, *number) && ++count > rules_.set_integers) {
      unpack(members.size());
      return 0;
    }
  }
  if (count > before) entry_ = Entry::assign(entry_, Encoding::kIntset, packed_, true);
  return consumed;
}

std::size_t SetEditor::fill_listpack(std::span<const std::string_view> members) {
  const Listpack list(packed_bytes(*entry_));
  const std::size_t before = list.count();
  DistinctMembers distinct(rules_.hash_seed, before + std::min(members.size(), rules_.set_entries));
  StringArena arena;
  SetView(*entry_).each([&](std::string_view member) { distinct.add(arena.add(member)); });
  packed_.clear();
  for (const std::string_view member : members) {
    if (!distinct.add(member)) continue;
    if (!fits_packed(member, distinct.size() - 1, list.bytes().size() + packed_.size())) {
      unpack(members.size());
      return 0;
    }
    packed::append_element(packed_, member);
  }
  if (!packed_.empty())
    entry_ =
        insert_elements(key_, entry_, Encoding::kPackedSet, list.end(), packed_, distinct.size() - before);
  return members.size();
}

std::size_t SetEditor::put_all(std::span<const std::string_view> members) {
  if (members.size() == 1) return put(members[0]) ? 1 : 0;
  const std::size_t before = size();
  while (!members.empty() && (entry_ == nullptr || table() == nullptr)) {
    // put() creates the entry, and converts an intset if this member is not an integer.
    put(members.front());
    members = members.subspan(1);
    // A bulk insertion reads the whole set first, which does not pay for a few members.
    if (table() != nullptr || members.size() < std::min<std::size_t>(3 + size() / 8, 24)) continue;
    members = members.subspan(entry_->encoding() == Encoding::kIntset ? fill_intset(members)
                                                                      : fill_listpack(members));
  }
  if (members.empty()) return size() - before;
  FieldTable& fields = *table();
  const bool reserves = members.size() > fields.size();
  if (reserves) fields.reserve(members.size());
  each_prefetched(
      &fields, members.size(), [&](std::size_t i) { return members[i]; },
      [&](std::size_t i) { fields.put(members[i]); });
  if (reserves) fields.shrink_to_fit();
  return fields.size() - before;
}

void SetEditor::reserve(std::size_t total) {
  if (entry_ != nullptr && table() != nullptr) table()->reserve(total);
}

std::size_t SetEditor::erase_all(std::span<const std::string_view> members) {
  if (entry_ == nullptr) return 0;
  std::size_t erased = 0;
  each_prefetched(
      table(), members.size(), [&](std::size_t i) { return members[i]; },
      [&](std::size_t i) { erased += erase(members[i]) ? 1 : 0; });
  return erased;
}

bool SetEditor::erase(std::string_view member) {
  if (entry_ == nullptr) return false;
  if (table() != nullptr) return table()->erase(member);
  if (entry_->encoding() == Encoding::kIntset) {
    auto number = as_integer(member);
    const auto found = number ? packed::Intset(packed_bytes(*entry_)).find(*number) : packed::Intset::Found{};
    if (!found.exists) return false;
    const std::size_t bytes = packed::erase_at(entry_->mutable_bytes(), found.index);
    entry_ = Entry::resize(entry_, Encoding::kIntset, bytes, Entry::Room::kTight);
    return true;
  }
  const Listpack list(packed_bytes(*entry_));
  const std::size_t at = list.find(list.begin(), SearchValue(member));
  if (at == list.end()) return false;
  entry_ = splice(entry_, {.at = at, .removed = list.next(at) - at, .elements = -1});
  return true;
}

Entry* create_set(std::string_view key, std::string_view intset, std::optional<UnixMillis> expiry,
                  const ValueRules& rules) {
  const packed::Intset numbers(intset);
  if (numbers.count() <= rules.set_integers) return Entry::create(key, Encoding::kIntset, intset, expiry);
  auto table = std::make_unique<FieldTable>(rules.hash_seed);
  table->reserve(numbers.count());
  for (std::size_t i = 0; i < numbers.count(); ++i) table->put(Digits{numbers.at(i)});
  return Entry::create_object(key, Encoding::kSetTable, std::move(table), expiry);
}

Entry* create_set(std::string_view key, std::span<const ScoredMember> members, const ValueRules& rules) {
  const std::size_t count = members.size();
  if (count == 0) return nullptr;
  std::vector<std::int64_t> numbers;
  for (std::size_t i = 0; count <= rules.set_integers && i < count; ++i) {
    auto number = as_integer(members[i].member);
    if (!number) break;
    numbers.push_back(*number);
  }
  if (numbers.size() == count) {
    std::sort(numbers.begin(), numbers.end());
    return Entry::create(key, Encoding::kIntset, packed::make_intset(numbers), std::nullopt);
  }
  const auto is_short = [&](const ScoredMember& one) {
    return one.member.size() <= rules.set_value && count * one.member.size() < kMaxPackedSetBytes;
  };
  if (count <= rules.set_entries && std::all_of(members.begin(), members.end(), is_short)) {
    std::string elements;
    for (const ScoredMember& one : members) packed::append_element(elements, one.member);
    return Entry::create(key, Encoding::kPackedSet, packed::make_listpack(elements, count), std::nullopt);
  }
  auto table = std::make_unique<FieldTable>(rules.hash_seed);
  table->reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    __builtin_prefetch(members[std::min(i + 8, count - 1)].member.data());
    table->put(members[i].member);
  }
  return Entry::create_object(key, Encoding::kSetTable, std::move(table), std::nullopt);
}

void digest_set(const Entry& entry, ValueDigest& digest) {
  SetView(entry).each([&](std::string_view member) { digest.add_element({member}); });
}

}  // namespace skein
