// Loads and saves hashes in RDB format.
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/packed/legacy.h>

#include "rdb_types.h"

namespace skein::rdb {

namespace {

// Loads a hash that is stored as a sequence of field and value strings.
class HashBuilder final : public ValueBuilder {
 public:
  void begin() override {
    hash_.reset();
    is_empty_ = true;
  }

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    if (index == 0) {
      if (target.keep && part.number > target.rules->hash_entries) begin_table(target, part.number);
      return nullptr;
    }
    is_empty_ = false;
    if (!target.keep) return nullptr;
    packed::Element::Scratch scratch;
    const std::string_view text = part.text(scratch);
    if (index == 1) {
      field_ = text;
      return nullptr;
    }
    HashEditor hash(target.key, hash_.release(), *target.rules);
    const bool is_new = hash.put(field_, text);
    release_if_long(field_);
    hash_.reset(hash.entry());
    return is_new || !target.refuses_twice ? nullptr : kFieldTwice;
  }

  [[nodiscard]] bool is_empty() const override { return is_empty_; }
  OwnedEntry finish(const ValueTarget& target) override { return expiring(std::move(hash_), target); }

 private:
  // A hash with too many fields for a listpack starts as a table of the right size.
  void begin_table(const ValueTarget& target, std::uint64_t fields) {
    auto table = std::make_unique<FieldTable>(target.rules->hash_seed);
    table->reserve(std::min(fields, kMaxReservedMembers));
    hash_.reset(Entry::create_object(target.key, Encoding::kHashTable, std::move(table), std::nullopt));
  }

  OwnedEntry hash_;
  bool is_empty_ = true;
  std::string field_;
};

}  // namespace

std::unique_ptr<ValueBuilder> make_hash_builder() { return std::make_unique<HashBuilder>(); }

const char* make_hash(const ValueTarget& target, const PartValue& listpack, Made& into) {
  std::string storage;
  const std::string_view bytes = normalize_listpack(target, listpack.bytes, storage);
  if (const char* problem = packed::check_listpack(bytes)) return problem;
  const packed::Listpack list(bytes);
  if (list.count() % 2 != 0) return "a field has no value";
  if (target.refuses_twice && packed::has_duplicates(list, 2, target.rules->hash_seed)) return kFieldTwice;
  into.is_empty = list.empty();
  if (target.keep && !list.empty())
    into.entry.reset(create_hash(target.key, bytes, target.expiry, *target.rules));
  return nullptr;
}

const char* make_hash_of_ziplist(const ValueTarget& target, const PartValue& ziplist, Made& into) {
  std::string list;
  const char* problem = packed::repack(packed::read_ziplist, ziplist.bytes, list);
  return problem != nullptr ? problem : make_hash(target, {.bytes = list}, into);
}

const char* make_hash_of_zipmap(const ValueTarget& target, const PartValue& zipmap, Made& into) {
  std::string list;
  const char* problem = packed::repack(packed::read_zipmap, zipmap.bytes, list);
  return problem != nullptr ? problem : make_hash(target, {.bytes = list}, into);
}

void write_coded_hash(Encoder& encoder, const Entry& entry) {
  std::string storage;
  encoder.string(plain_listpack(entry, storage));
}

void write_hash(Encoder& encoder, const Entry& entry) {
  write_elements(encoder, entry, HashView(entry).size(), [&encoder](const ValuePart& field) {
    encoder.string(field.name);
    encoder.string(field.bytes);
  });
}

}  // namespace skein::rdb
