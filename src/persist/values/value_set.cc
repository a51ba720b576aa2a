// Loads and saves sets in RDB format.
#include <algorithm>
#include <optional>
#include <vector>

#include <skein/base/string_arena.h>
#include <skein/keyspace/set_entry.h>

#include "rdb_types.h"

namespace skein::rdb {

namespace {

// Loads a set that is stored as a sequence of member strings. It adds them in batches.
class SetBuilder final : public ValueBuilder {
 public:
  void begin() override {
    set_.reset();
    clear_batch();
    is_empty_ = true;
  }

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    if (index == 0) {
      left_ = part.number;
      return nullptr;
    }
    is_empty_ = false;
    if (!target.keep) return nullptr;
    packed::Element::Scratch scratch;
    const std::string_view member = part.text(scratch);
    if (--left_ > 0 && batch_.size() < kBatchMembers && member.size() <= kMaxBatchedBytes) {
      batch_.push_back(arena_->add(member));
      return nullptr;
    }
    batch_.push_back(member);
    SetEditor set(target.key, set_.release(), *target.rules);
    const bool are_new = set.put_all(batch_) == batch_.size();
    set.reserve(std::min(set.size() + left_, kMaxReservedMembers));
    set_.reset(set.entry());
    clear_batch();
    return are_new || !target.refuses_twice ? nullptr : kMemberTwice;
  }

  [[nodiscard]] bool is_empty() const override { return is_empty_; }
  OwnedEntry finish(const ValueTarget& target) override { return expiring(std::move(set_), target); }

 private:
  static constexpr std::size_t kBatchMembers = 1024;
  static constexpr std::size_t kMaxBatchedBytes = 256;  // A longer member ends the batch, and is not copied.

  void clear_batch() {
    batch_.clear();
    arena_.emplace();
  }

  OwnedEntry set_;
  std::uint64_t left_ = 0;  // The number of members that have not been read yet.
  std::vector<std::string_view> batch_;
  std::optional<StringArena> arena_;
  bool is_empty_ = true;
};

}  // namespace

std::unique_ptr<ValueBuilder> make_set_builder() { return std::make_unique<SetBuilder>(); }

const char* make_set(const ValueTarget& target, const PartValue& intset, Made& into) {
  if (const char* problem = packed::check_intset(intset.bytes)) return problem;
  into.is_empty = packed::Intset(intset.bytes).count() == 0;
  if (target.keep && !into.is_empty)
    into.entry.reset(create_set(target.key, intset.bytes, target.expiry, *target.rules));
  return nullptr;
}

const char* make_set_of_listpack(const ValueTarget& target, const PartValue& listpack, Made& into) {
  std::string storage;
  const std::string_view bytes = normalize_listpack(target, listpack.bytes, storage);
  if (const char* problem = packed::check_listpack(bytes)) return problem;
  const packed::Listpack list(bytes);
  into.is_empty = list.empty();
  if (!target.keep) return nullptr;
  SetBuilder builder;
  builder.begin();
  builder.take(target, 0, {.number = list.count()});
  for (std::size_t at = list.begin(); at != list.end(); at = list.next(at)) {
    packed::Element::Scratch scratch;
    if (const char* problem = builder.take(target, 1, {.bytes = list.at(at).bytes(scratch)})) return problem;
  }
  into.entry = builder.finish(target);
  return nullptr;
}

void write_set(Encoder& encoder, const Entry& entry) {
  write_elements(encoder, entry, SetView(entry).size(),
                 [&encoder](const ValuePart& member) { encoder.string(member.name); });
}

}  // namespace skein::rdb
