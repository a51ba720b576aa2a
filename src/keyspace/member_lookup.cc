#include <skein/keyspace/member_lookup.h>

#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/string_entry.h>
#include <skein/keyspace/zset_entry.h>

namespace skein {

MemberLookup::MemberLookup(const Entry& entry)
    : object_(entry.object()), bytes_(packed_bytes(entry)), encoding_(entry.encoding()) {}

void MemberLookup::expect(std::size_t lookups) {
  // Building the index costs about as much as this many linear searches.
  constexpr std::size_t kMinLookupsForIndex = 12;
  lookups_ += lookups;
  if (object_ == nullptr && encoding_ != Encoding::kIntset && lookups_ >= kMinLookupsForIndex && !index_)
    index_.emplace(packed::Listpack(bytes_), encoding_ == Encoding::kPackedSet ? 1 : 2);
}

double MemberLookup::find(std::string_view member) const {
  constexpr double kMissingMember = NAN;
  const auto one_if = [](bool exists) { return exists ? 1 : kMissingMember; };
  if (encoding_ == Encoding::kZsetTree)
    return static_cast<const SortedSet*>(object_)->score(member).value_or(kMissingMember);
  if (encoding_ == Encoding::kSetTable) return one_if(static_cast<const FieldTable*>(object_)->has(member));
  if (encoding_ == Encoding::kIntset) {
    auto number = as_integer(member);
    return one_if(number && packed::Intset(bytes_).has(*number));
  }
  const bool is_set = encoding_ == Encoding::kPackedSet;
  const packed::Listpack list(bytes_);
  const std::size_t at =
      index_ ? index_->find(member) : list.find(list.begin(), packed::SearchValue(member), is_set ? 1 : 2);
  if (at == list.end()) return kMissingMember;
  return is_set ? 1 : read_score(list.at(list.next(at)));
}

}  // namespace skein
