#include "digest.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <skein/modules/module_types.h>

namespace skein {

namespace {

const unsigned char* raw(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// Numbers in the digest are 32 bits, high byte first.
std::array<char, 4> big_endian(std::uint32_t number) {
  return {static_cast<char>(number >> 24), static_cast<char>(number >> 16), static_cast<char>(number >> 8),
          static_cast<char>(number)};
}

void mix_number(Digest& digest, std::uint32_t number) {
  const auto bytes = big_endian(number);
  digest.mix({bytes.data(), bytes.size()});
}

}  // namespace

void Digest::add(std::string_view bytes) {
  std::array<std::uint8_t, 20> sum{};
  SHA1(raw(bytes), bytes.size(), sum.data());
  for (std::size_t i = 0; i < sum.size(); ++i) bytes_[i] ^= sum[i];
}

void Digest::mix(std::string_view bytes) {
  add(bytes);
  std::array<std::uint8_t, 20> sum{};
  SHA1(bytes_.data(), bytes_.size(), sum.data());
  bytes_ = sum;
}

void Digest::add_element(std::initializer_list<std::string_view> parts) {
  if (parts.size() == 1) return add(*parts.begin());
  Digest element;
  for (const std::string_view part : parts) element.mix(part);
  add(element);
}

void Digest::add_expiring_field(std::string_view field, std::string_view value) {
  Digest element;
  element.mix(field);
  element.mix(value);
  element.add("!!hexpire!!");
  add(element);
}

std::string Digest::hex() const { return fmt::format("{:02x}", fmt::join(bytes_, "")); }

void mix_value(Digest& digest, const Entry& entry) {
  mix_number(digest, static_cast<std::uint32_t>(entry.type()));
  digest_value(entry, digest);
  if (entry.has_expiry()) digest.add("!!expire!!");
}

Digest digest_of(const Keyspace& keyspace, DoubleFormat scores) {
  Digest all;
  for (int i = 0; i < keyspace.count(); ++i) {
    const Database& db = keyspace.db(i);
    if (db.size() == 0) continue;
    mix_number(all, static_cast<std::uint32_t>(i));
    db.for_each([&](const Entry& entry) {
      Digest one(scores);
      one.mix(entry.key());
      mix_value(one, entry);
      all.add(one);
    });
  }
  return all;
}

}  // namespace skein
