// The layouts of hashes whose fields may have an expiry, of both families. Fields that have expired are
// loaded like the others: a primary's sweep removes them, and a replica waits for that.
#pragma once

#include <array>
#include <memory>

#include "value_reader.h"

namespace skein::rdb {

// Redis, before 7.4's release: each field behind its expiry, 0 for none.
inline constexpr std::array kFieldsBehindTimes{Part{Part::Kind::kRepeated, 3}, Part{Part::Kind::kLength},
                                               Part{Part::Kind::kString}, Part{Part::Kind::kString}};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_fields_behind_times_builder();

// Redis: the earliest expiry, then each field behind 1 more than its distance from that, 0 for none.
inline constexpr auto kFieldsBehindDistances =
    joined(std::array{Part{Part::Kind::kBytes, 8}}, kFieldsBehindTimes);
[[nodiscard]] std::unique_ptr<ValueBuilder> make_fields_behind_distances_builder();

// Redis, small ones: a listpack of field, value and expiry, 0 for none. Since 7.4's release the earliest
// expiry stands in front.
inline constexpr std::array kTriples{Part{Part::Kind::kString}};
inline constexpr auto kTriplesBehindTime = joined(std::array{Part{Part::Kind::kBytes, 8}}, kTriples);
[[nodiscard]] std::unique_ptr<ValueBuilder> make_triples_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_triples_behind_time_builder();

// Valkey: field, value and expiry, -1 for none.
inline constexpr std::array kFieldsBeforeTimes{Part{Part::Kind::kRepeated, 3}, Part{Part::Kind::kString},
                                               Part{Part::Kind::kString}, Part{Part::Kind::kBytes, 8}};
[[nodiscard]] std::unique_ptr<ValueBuilder> make_fields_before_times_builder();

}  // namespace skein::rdb
