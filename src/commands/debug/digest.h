// DEBUG DIGEST's arithmetic: equal data gives equal digests on every server that computes
// it, whatever the order of keys.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include <skein/keyspace/keyspace.h>

namespace skein {

class Digest final : public ValueDigest {
 public:
  explicit Digest(DoubleFormat scores = DoubleFormat::kSeventeenDigits) : scores_(scores) {}

  [[nodiscard]] DoubleFormat score_format() const override { return scores_; }
  // Order does not matter: for the members of an unordered collection.
  void add(std::string_view bytes);
  void mix(std::string_view bytes) override;
  void add_element(std::initializer_list<std::string_view> parts) override;
  void add_expiring_field(std::string_view field, std::string_view value) override;
  void add(const Digest& other) { add(other.view()); }
  [[nodiscard]] std::string hex() const;

 private:
  [[nodiscard]] std::string_view view() const {
    return {reinterpret_cast<const char*>(bytes_.data()), bytes_.size()};
  }
  DoubleFormat scores_;
  std::array<std::uint8_t, 20> bytes_{};
};

// Of a value with its expiry, without its key.
void mix_value(Digest& digest, const Entry& entry);
// Of everything.
[[nodiscard]] Digest digest_of(const Keyspace& keyspace, DoubleFormat scores);

}  // namespace skein
