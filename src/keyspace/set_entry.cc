#include <skein/keyspace/set_entry.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <skein/keyspace/string_entry.h>

namespace skein {

// A set whose listpack would reach this size becomes a table, regardless of the set-max-listpack settings.
// This keeps the listpack from overflowing.
constexpr std::size_t kMaxPackedSetBytes = std::size_t{64} << 20;

using packed::Listpack;
using packed::SearchValue;

bool SetView::has(std::string_view member) const {
  if (table_ != nullptr) return table_->has(member);
  if (holds_integers_) {
    const auto number = as_integer(member);
    return number && packed::Intset(bytes_).has(*number);
  }
  const Listpack list(bytes_);
  return list.find(list.begin(), SearchValue(member)) != list.end();
}

bool SetEditor::fits_packed(std::string_view member) const {
  return member.size() <= rules_.set_value && size() < rules_.set_entries &&
         packed_bytes(*entry_).size() + member.size() < kMaxPackedSetBytes;
}

void SetEditor::unpack() {
  auto table = std::make_unique<FieldTable>(rules_.hash_seed);
  SetView(*entry_).each([&](std::string_view member) { table->put(member); });
  entry_ = Entry::assign_object(entry_, Encoding::kSetTable, std::move(table), true);
}

void SetEditor::widen(std::string_view member) {
  if (!fits_packed(member)) return unpack();
  packed_.clear();
  std::size_t count = 0;
  SetView(*entry_).each([&](std::string_view number) {
    packed::append_element(packed_, number);
    ++count;
  });
  entry_ = Entry::assign(entry_, Encoding::kPackedSet, packed::make_listpack(packed_, count), true);
}

bool SetEditor::put_integer(std::int64_t number) {
  const std::string_view before = packed_bytes(*entry_);
  if (packed::Intset(before).has(number)) return false;
  std::string bytes(before);
  packed::insert(bytes, number);
  entry_ = Entry::assign(entry_, Encoding::kIntset, bytes, true);
  return true;
}

bool SetEditor::put(std::string_view member) {
  const auto number = as_integer(member);
  if (entry_ == nullptr) {
    entry_ = number ? Entry::create(key_, Encoding::kIntset, packed::empty_intset(), std::nullopt)
                    : Entry::create(key_, Encoding::kPackedSet, packed::empty_listpack(), std::nullopt);
  }
  if (entry_->encoding() == Encoding::kIntset) {
    if (number && (size() < rules_.set_integers || has(member))) return put_integer(*number);
    number ? unpack() : widen(member);
  }
  if (table() != nullptr) return table()->put(member);
  if (has(member)) return false;
  if (!fits_packed(member)) {
    unpack();
    return table()->put(member);
  }
  packed_.clear();
  packed::append_element(packed_, member);
  entry_ = splice(entry_, {.at = Listpack(packed_bytes(*entry_)).end(), .inserted = packed_, .elements = 1});
  return true;
}

bool SetEditor::erase(std::string_view member) {
  if (entry_ == nullptr) return false;
  if (table() != nullptr) return table()->erase(member);
  if (entry_->encoding() == Encoding::kIntset) {
    if (!has(member)) return false;
    std::string bytes(packed_bytes(*entry_));
    packed::erase(bytes, *as_integer(member));
    entry_ = Entry::assign(entry_, Encoding::kIntset, bytes, true);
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
  SetEditor set(key, nullptr, rules);
  for (std::size_t i = 0; i < numbers.count(); ++i) set.put(Digits{numbers.at(i)});
  return expiry ? Entry::set_expiry(set.entry(), expiry) : set.entry();
}

Entry* create_set(std::string_view key, std::unique_ptr<FieldTable> members, const ValueRules& rules) {
  const std::size_t count = members->size();
  std::vector<std::int64_t> numbers;
  std::size_t longest = 0;
  members->each([&](const FieldTable::Field& member) {
    longest = std::max(longest, member.name.size());
    if (const auto number = as_integer(member.name)) numbers.push_back(*number);
  });
  if (numbers.size() == count && count <= rules.set_integers) {
    std::sort(numbers.begin(), numbers.end());
    std::string intset = packed::empty_intset();
    for (const std::int64_t number : numbers) packed::insert(intset, number);
    return Entry::create(key, Encoding::kIntset, intset, std::nullopt);
  }
  if (count > rules.set_entries || longest > rules.set_value || count * longest >= kMaxPackedSetBytes)
    return Entry::create_object(key, Encoding::kSetTable, std::move(members), std::nullopt);
  std::string elements;
  members->each([&](const FieldTable::Field& member) { packed::append_element(elements, member.name); });
  return Entry::create(key, Encoding::kPackedSet, packed::make_listpack(elements, count), std::nullopt);
}

void digest_set(const Entry& entry, ValueDigest& digest) {
  SetView(entry).each([&](std::string_view member) { digest.add_element({member}); });
}

}  // namespace skein
