// The RDB layouts of hashes with field TTLs in Redis and Valkey. Expired fields are loaded too: a primary
// deletes them by active expiry, and a replica waits for its primary to do so.
#pragma once

#include <array>
#include <memory>

#include "value_reader.h"

namespace skein::rdb {

// Redis 7.4 release candidates: each field is preceded by its expiry time, or by 0 if it has no TTL.
inline constexpr std::array kAbsoluteTtlFields{Part{Part::Kind::kRepeated, 3}, Part{Part::Kind::kLength},
                                               Part{Part::Kind::kString}, Part{Part::Kind::kString}};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_absolute_ttl_builder();

// Redis 7.4 and later: the earliest expiry comes first. Each field is preceded by (expiry - earliest + 1), or
// by 0 if it has no TTL.
inline constexpr auto kRelativeTtlFields =
    joined(std::array{Part{Part::Kind::kBytes, 8}}, kAbsoluteTtlFields);
[[nodiscard]] std::unique_ptr<ValueBuilder> make_relative_ttl_builder();

// Small hashes in Redis: a listpack of (field, value, expiry) triples, where 0 means no TTL. Since the final
// 7.4 release, the earliest expiry precedes the listpack.
inline constexpr std::array kTriples{Part{Part::Kind::kString}};
inline constexpr auto kTriplesWithMinExpiry = joined(std::array{Part{Part::Kind::kBytes, 8}}, kTriples);
[[nodiscard]] std::unique_ptr<ValueBuilder> make_triples_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_triples_with_min_expiry_builder();

// Valkey: a sequence of (field, value, expiry) triples, where -1 means no TTL.
inline constexpr std::array kValkeyTtlFields{Part{Part::Kind::kRepeated, 3}, Part{Part::Kind::kString},
                                             Part{Part::Kind::kString}, Part{Part::Kind::kBytes, 8}};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_valkey_ttl_builder();

}  // namespace skein::rdb
