// Loads and saves sorted sets in RDB format.
#include <algorithm>
#include <cmath>

#include <skein/keyspace/packed/legacy.h>
#include <skein/keyspace/zset_entry.h>

#include "rdb_types.h"

namespace skein::rdb {

namespace {

// Loads a sorted set that is stored as alternating members and scores. Scores are either strings or 8-byte
// doubles.
class ZsetBuilder final : public ValueBuilder {
 public:
  explicit ZsetBuilder(bool has_text_scores) : has_text_scores_(has_text_scores) {}
  void begin() override {
    set_.reset();
    is_empty_ = true;
  }

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    if (index == 0) {
      expected_ = std::min(part.number, kMaxReservedMembers);
      return nullptr;
    }
    is_empty_ = false;
    if (index == 1) {
      packed::Element::Scratch scratch;
      if (target.keep) member_ = part.text(scratch);
      return nullptr;
    }
    const auto score =
        has_text_scores_ ? parse_double(part.bytes) : std::optional(load_le<double>(part.bytes.data()));
    if (!score || std::isnan(*score)) return "a score is invalid";
    if (!target.keep) return nullptr;
    ZsetEditor set(target.key, set_.release(), *target.rules);
    if (set.entry() == nullptr) set.unpack(expected_);
    const auto put = set.put(member_, *score);
    release_if_long(member_);
    set_.reset(set.entry());
    return put == SortedSet::Put::kAdded || !target.refuses_twice ? nullptr : kMemberTwice;
  }

  [[nodiscard]] bool is_empty() const override { return is_empty_; }
  OwnedEntry finish(const ValueTarget& target) override {
    ZsetEditor set(target.key, set_.release(), *target.rules);
    set.pack();
    return expiring(OwnedEntry(set.entry()), target);
  }

 private:
  bool has_text_scores_;
  OwnedEntry set_;
  bool is_empty_ = true;
  std::size_t expected_ = 0;
  std::string member_;
};

// Checks that the scores are valid and the members are sorted, which rank and range queries rely on. Returns
// an error message or null.
const char* check_order(const packed::Listpack& list) {
  double before = 0;
  std::string_view member_before;
  packed::Element::Scratch scratches[2];
  bool is_odd = false;
  for (std::size_t at = list.begin(); at != list.end(); is_odd = !is_odd) {
    const bool is_first = at == list.begin();
    const std::string_view member = list.at(at).bytes(scratches[is_odd ? 1 : 0]);
    const packed::Element element = list.at(list.next(at));
    if (!element.is_number && !parse_double(element.text)) return "a score is invalid";
    const double score = read_score(element);
    if (std::isnan(score)) return "a score is invalid";
    if (!is_first && (score < before || (score == before && member <= member_before)))
      return "its members are not in order";
    before = score;
    member_before = member;
    at = list.next(list.next(at));
  }
  return nullptr;
}

}  // namespace

std::unique_ptr<ValueBuilder> make_old_zset_builder() { return std::make_unique<ZsetBuilder>(true); }
std::unique_ptr<ValueBuilder> make_zset_builder() { return std::make_unique<ZsetBuilder>(false); }

const char* make_zset(const ValueTarget& target, const PartValue& listpack, Made& into) {
  std::string storage;
  const std::string_view bytes = normalize_listpack(target, listpack.bytes, storage);
  if (const char* problem = packed::check_listpack(bytes)) return problem;
  const packed::Listpack list(bytes);
  if (list.count() % 2 != 0) return "a member has no score";
  if (const char* problem = check_order(list)) return problem;
  if (target.refuses_twice && packed::has_duplicates(list, 2, target.rules->hash_seed)) return kMemberTwice;
  into.is_empty = list.empty();
  if (target.keep && !list.empty())
    into.entry.reset(create_zset(target.key, bytes, target.expiry, *target.rules));
  return nullptr;
}

const char* make_zset_of_ziplist(const ValueTarget& target, const PartValue& ziplist, Made& into) {
  std::string list;
  const char* problem = packed::repack(packed::read_ziplist, ziplist.bytes, list);
  return problem != nullptr ? problem : make_zset(target, {.bytes = list}, into);
}

void write_zset(Encoder& encoder, const Entry& entry) {
  write_elements(encoder, entry, ZsetView(entry).size(), [&encoder](const ValuePart& member) {
    encoder.string(member.name);
    encoder.little_endian(member.score);
  });
}

}  // namespace skein::rdb
