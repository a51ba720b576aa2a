#include "value_hash_shared.h"

#include <utility>

#include <skein/keyspace/hash_entry.h>

namespace skein::rdb {

namespace {

constexpr const char* kValuesMismatch = "the field and value counts differ";

class NamedHashBuilder final : public ValueBuilder {
 public:
  enum class Names : std::uint8_t { kOwn, kShared };
  enum class Values : std::uint8_t { kPacked, kSingle };

  NamedHashBuilder(Names names, Values values, Shape shape)
      : has_own_names_(names == Names::kOwn),
        is_packed_(values == Values::kPacked),
        last_(shape.size() - 1) {}

  void begin() override {
    hash_.reset();
    own_ = {};
    names_ = &own_;
    next_ = 0;
  }

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    packed::Element::Scratch scratch;
    if (index == last_) return is_packed_ ? take_packed(target, part.bytes) : put(target, part.text(scratch));
    if (!has_own_names_) return choose_names(target, part.number);
    if (index == kForm) {
      if (part.number > 1) return "the field names have an unknown encoding";
      form_ = part.number == 0 ? kNamesPacked : kNamesSingle;
    }
    if (index == kNamesPacked + 1) return take_names(target, part.bytes);
    if (index == kNamesSingle + 2) own_.add(part.text(scratch));
    return nullptr;
  }

  bool goes_on(std::size_t index) override {
    if (index + 1 == last_) return next_ < names_->size();
    return index == form_ && std::exchange(form_, kForm) != kForm;
  }

  [[nodiscard]] bool is_empty() const override { return next_ == 0; }
  OwnedEntry finish(const ValueTarget& target) override { return expiring(std::move(hash_), target); }

 private:
  // Indexes into kOwnNames.
  static constexpr std::size_t kForm = 0;
  static constexpr std::size_t kNamesPacked = 1;
  static constexpr std::size_t kNamesSingle = 3;

  const char* choose_names(const ValueTarget& target, std::uint64_t number) {
    if (target.shared_names == nullptr || !target.shared_names->contains(number))
      return "the hash refers to an undefined template";
    names_ = &target.shared_names->at(number);
    return nullptr;
  }

  const char* take_names(const ValueTarget& target, std::string_view bytes) {
    std::string storage;
    bytes = normalize_listpack(target, bytes, storage);
    if (const char* problem = packed::check_listpack(bytes)) return problem;
    const packed::Listpack list(bytes);
    packed::Element::Scratch scratch;
    for (std::size_t at = list.begin(); at != list.end(); at = list.next(at))
      own_.add(list.at(at).bytes(scratch));
    return nullptr;
  }

  const char* take_packed(const ValueTarget& target, std::string_view bytes) {
    std::string storage;
    bytes = normalize_listpack(target, bytes, storage);
    if (const char* problem = packed::check_listpack(bytes)) return problem;
    const packed::Listpack list(bytes);
    if (list.empty()) return kValuesMismatch;
    if (!has_own_names_) {
      const packed::Element number = list.at(list.begin());
      const auto chosen = number.is_number ? static_cast<std::uint64_t>(number.number) : UINT64_MAX;
      if (const char* problem = choose_names(target, chosen)) return problem;
    }
    if (list.count() != names_->size() + 1) return kValuesMismatch;
    packed::Element::Scratch scratch;
    for (std::size_t at = list.next(list.begin()); at != list.end(); at = list.next(at)) {
      if (const char* problem = put(target, list.at(at).bytes(scratch))) return problem;
    }
    return nullptr;
  }

  const char* put(const ValueTarget& target, std::string_view value) {
    const std::string_view name = (*names_)[next_++];
    if (!target.keep) return nullptr;
    HashEditor hash(target.key, hash_.release(), *target.rules);
    const bool is_new = hash.put(name, value);
    hash_.reset(hash.entry());
    return is_new || !target.refuses_twice ? nullptr : kFieldTwice;
  }

  bool has_own_names_;
  bool is_packed_;
  std::size_t last_;  // The index of the layout's last part, which holds the values.
  std::size_t form_ = kForm;
  FieldNames own_;
  const FieldNames* names_ = &own_;
  std::size_t next_ = 0;  // The index of the field whose value is read next.
  OwnedEntry hash_;
};

}  // namespace

std::unique_ptr<ValueBuilder> make_own_names_packed_builder() {
  return std::make_unique<NamedHashBuilder>(NamedHashBuilder::Names::kOwn, NamedHashBuilder::Values::kPacked,
                                            kOwnNamesPacked);
}
std::unique_ptr<ValueBuilder> make_own_names_single_builder() {
  return std::make_unique<NamedHashBuilder>(NamedHashBuilder::Names::kOwn, NamedHashBuilder::Values::kSingle,
                                            kOwnNamesSingle);
}
std::unique_ptr<ValueBuilder> make_shared_names_packed_builder() {
  return std::make_unique<NamedHashBuilder>(NamedHashBuilder::Names::kShared,
                                            NamedHashBuilder::Values::kPacked, kPackedValues);
}
std::unique_ptr<ValueBuilder> make_shared_names_single_builder() {
  return std::make_unique<NamedHashBuilder>(NamedHashBuilder::Names::kShared,
                                            NamedHashBuilder::Values::kSingle, kSharedNamesSingle);
}

}  // namespace skein::rdb
