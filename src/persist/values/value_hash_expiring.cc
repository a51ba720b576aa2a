#include "value_hash_expiring.h"

#include <utility>

#include <skein/keyspace/hash_builder.h>

namespace skein::rdb {

namespace {

constexpr const char* kNoTime = "a field has an invalid expiry";

class ExpiringHashBuilder : public ValueBuilder {
 public:
  void begin() override {
    hash_.reset();
    is_empty_ = true;
    losses_ = {};
  }
  [[nodiscard]] Losses losses() const override { return losses_; }
  [[nodiscard]] bool is_empty() const override { return is_empty_; }
  OwnedEntry finish(const ValueTarget& target) override {
    return expiring(hash_ ? hash_->finish(target.key) : nullptr, target);
  }

 protected:
  const char* put(const ValueTarget& target, std::string_view field, std::string_view value,
                  std::optional<UnixMillis> expiry) {
    is_empty_ = false;
    if (expiry && expiry->value < 0) return kNoTime;
    if (expiry > kLatestFieldExpiry) losses_.add(Loss::kDistantExpiry);
    if (!target.keep) return nullptr;
    if (!hash_) hash_.emplace(*target.rules);
    const bool is_new = hash_->put(target.key, field, value, expiry);
    return is_new || !target.refuses_twice ? nullptr : kFieldTwice;
  }

 private:
  std::optional<skein::HashBuilder> hash_;
  bool is_empty_ = true;
  Losses losses_;
};

// Loads a Redis hash with field TTLs, in the kRelativeTtlFields or kAbsoluteTtlFields layout. A field's
// expiry is (earliest + stored value - 1). The absolute layout stores no earliest expiry, so `earliest_`
// stays 1 and the same formula applies.
class RedisTtlBuilder final : public ExpiringHashBuilder {
 public:
  explicit RedisTtlBuilder(Shape shape) : value_at_(shape.size() - 1) {}

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    packed::Element::Scratch scratch;
    switch (value_at_ - index) {
      case 0: {
        const char* const problem = put(target, field_, part.text(scratch), expiry_);
        release_if_long(field_);
        return problem;
      }
      case 1: field_ = part.text(scratch); return nullptr;
      case 2: return take_distance(part.number);
      case 3: return nullptr;
      default: earliest_ = load_le<std::uint64_t>(part.bytes.data()); return nullptr;
    }
  }

 private:
  const char* take_distance(std::uint64_t distance) {
    expiry_.reset();
    if (distance == 0) return nullptr;
    std::int64_t time = 0;
    if (__builtin_add_overflow(earliest_, distance - 1, &time)) return kNoTime;
    expiry_ = UnixMillis{time};
    return nullptr;
  }

  std::size_t value_at_;  // The index of the field's value among the layout's parts.
  std::uint64_t earliest_ = 1;
  std::optional<UnixMillis> expiry_;
  std::string field_;
};

class TriplesBuilder final : public ExpiringHashBuilder {
 public:
  explicit TriplesBuilder(Shape shape) : listpack_at_(shape.size() - 1) {}

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    if (index != listpack_at_) return nullptr;
    std::string storage;
    const std::string_view bytes = normalize_listpack(target, part.bytes, storage);
    if (const char* problem = packed::check_listpack(bytes)) return problem;
    const packed::Listpack list(bytes);
    if (list.count() % 3 != 0) return "a field has no value or no expiry";
    packed::Element::Scratch names;
    packed::Element::Scratch values;
    for (std::size_t at = list.begin(); at != list.end();) {
      const auto next = [&] { return list.at(std::exchange(at, list.next(at))); };
      const std::string_view field = next().bytes(names);
      const std::string_view value = next().bytes(values);
      const packed::Element time = next();
      if (!time.is_number) return kNoTime;
      const auto expiry = time.number != 0 ? std::optional(UnixMillis{time.number}) : std::nullopt;
      if (const char* problem = put(target, field, value, expiry)) return problem;
    }
    return nullptr;
  }

 private:
  std::size_t listpack_at_;  // The index of the listpack among the layout's parts.
};

class ValkeyTtlBuilder final : public ExpiringHashBuilder {
 public:
  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    packed::Element::Scratch scratch;
    if (index == 1) field_ = part.text(scratch);
    if (index == 2 && target.keep) value_ = part.text(scratch);
    if (index != 3) return nullptr;
    const auto time = load_le<std::int64_t>(part.bytes.data());
    const char* const problem =
        put(target, field_, value_, time != -1 ? std::optional(UnixMillis{time}) : std::nullopt);
    release_if_long(field_);
    release_if_long(value_);
    return problem;
  }

 private:
  std::string field_;
  std::string value_;
};

}  // namespace

std::unique_ptr<ValueBuilder> make_absolute_ttl_builder() {
  return std::make_unique<RedisTtlBuilder>(kAbsoluteTtlFields);
}
std::unique_ptr<ValueBuilder> make_relative_ttl_builder() {
  return std::make_unique<RedisTtlBuilder>(kRelativeTtlFields);
}
std::unique_ptr<ValueBuilder> make_triples_builder() { return std::make_unique<TriplesBuilder>(kTriples); }
std::unique_ptr<ValueBuilder> make_triples_with_min_expiry_builder() {
  return std::make_unique<TriplesBuilder>(kTriplesWithMinExpiry);
}
std::unique_ptr<ValueBuilder> make_valkey_ttl_builder() { return std::make_unique<ValkeyTtlBuilder>(); }

}  // namespace skein::rdb
