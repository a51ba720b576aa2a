// The RDB layouts of hashes with field TTLs in Redis and Valkey. Expired fields are loaded too: a primary
// deletes them by active expiry, and a replica waits for its primary to do so.
#pragma once

#include <array>
#include <memory>

#include "value_reader.h"

namespace skein::rdb {

// Redis 7.4 release candidates: each field is preceded by its expiry time, or by 0 if it has no TTL.
inline constexpr std::array kFieldsBehindTimes{Part{Part::Kind::kRepeated, 3}, Part{Part::Kind::kLength},
                                               Part{Part::Kind::kString}, Part{Part::Kind::kString}};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_fields_behind_times_builder();

// Redis 7.4 and later: the earliest expiry comes first. Each field is preceded by its expiry minus the
// earliest plus one, or by 0 if it has no TTL.
inline constexpr auto kFieldsBehindDistances =
    joined(std::array{Part{Part::Kind::kBytes, 8}}, kFieldsBehindTimes);
[[nodiscard]] std::unique_ptr<ValueBuilder> make_fields_behind_distances_builder();

// Small hashes in Redis: a listpack of (field, value, expiry) triples, where 0 means no TTL. Since the final
// 7.4 release, the earliest expiry precedes the listpack.
inline constexpr std::array kTriples{Part{Part::Kind::kString}};
inline constexpr auto kTriplesBehindTime = joined(std::array{Part{Part::Kind::kBytes, 8}}, kTriples);
[[nodiscard]] std::unique_ptr<ValueBuilder> make_triples_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_triples_behind_time_builder();

// Valkey: a sequence of (field, value, expiry) triples, where -1 means no TTL.
inline constexpr std::array kFieldsBeforeTimes{Part{Part::Kind::kRepeated, 3}, Part{Part::Kind::kString},
                                               Part{Part::Kind::kString}, Part{Part::Kind::kBytes, 8}};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_fields_before_times_builder();

}  // namespace skein::rdb
