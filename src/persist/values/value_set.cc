// Loads and saves sets in RDB format.
#include <skein/keyspace/set_entry.h>

#include "rdb_types.h"

namespace skein::rdb {

namespace {

// Loads a set that is stored as a sequence of member strings.
class SetBuilder final : public ValueBuilder {
 public:
  void begin() override {
    set_.reset();
    is_empty_ = true;
  }

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    if (index == 0) return nullptr;
    is_empty_ = false;
    if (!target.keep) return nullptr;
    packed::Element::Scratch scratch;
    SetEditor set(target.key, set_.release(), *target.rules);
    const bool is_new = set.put(part.text(scratch));
    set_.reset(set.entry());
    return is_new || !target.refuses_twice ? nullptr : kMemberTwice;
  }

  [[nodiscard]] bool is_empty() const override { return is_empty_; }
  OwnedEntry finish(const ValueTarget& target) override { return expiring(std::move(set_), target); }

 private:
  OwnedEntry set_;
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
  OwnedEntry made;
  for (std::size_t at = list.begin(); at != list.end(); at = list.next(at)) {
    packed::Element::Scratch scratch;
    SetEditor set(target.key, made.release(), *target.rules);
    const bool is_new = set.put(list.at(at).bytes(scratch));
    made.reset(set.entry());
    if (!is_new && target.refuses_twice) return kMemberTwice;
  }
  into.entry = expiring(std::move(made), target);
  return nullptr;
}

void write_set(Encoder& encoder, const Entry& entry) {
  const SetView set(entry);
  encoder.length(set.size());
  set.each([&](std::string_view member) { encoder.string(member); });
}

}  // namespace skein::rdb
