#include <skein/keyspace/hash_builder.h>

#include <algorithm>

#include <skein/base/hash.h>

namespace skein {

bool HashBuilder::fits_listpack(std::string_view field, std::string_view value) const {
  return field_hashes_.size() < rules_.hash_entries &&
         std::max(field.size(), value.size()) <= rules_.hash_value &&
         elements_.size() + field.size() + value.size() < packed::kMaxListpackBytes / 2;
}

bool HashBuilder::put(std::string_view key, std::string_view field, std::string_view value,
                      std::optional<UnixMillis> expiry) {
  const std::size_t offset = packed::kListpackHeader + elements_.size();
  const std::uint64_t field_hash = hash_key(field, rules_.hash_seed);
  if (entry_ == nullptr && fits_listpack(field, value) && !field_hashes_.contains(field_hash) &&
      names_.append(elements_, key, field)) {
    field_hashes_.insert(field_hash);
    if (expiry) times_.push_back({offset, std::clamp(*expiry, UnixMillis{1}, kLatestFieldExpiry)});
    packed::append_element(elements_, value);
    return true;
  }
  HashEditor hash(key, finish(key).release(), rules_);
  const bool is_new = hash.put(field, value, expiry);
  entry_.reset(hash.entry());
  return is_new;
}

OwnedEntry HashBuilder::finish(std::string_view key) {
  if (entry_ != nullptr || field_hashes_.empty()) return std::move(entry_);
  std::string bytes = packed::make_listpack(elements_, 2 * field_hashes_.size());
  packed::FieldTimes::append(bytes, times_);
  const Encoding encoding = times_.empty() ? Encoding::kPackedHash : Encoding::kExpiringPackedHash;
  return OwnedEntry(Entry::create(key, with_coded_names(encoding, names_.is_coded()), bytes, std::nullopt));
}

}  // namespace skein
