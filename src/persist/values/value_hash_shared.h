// The RDB layouts of Redis 8.10's template hashes, which share their field names. Skein loads them as
// ordinary hashes.
#pragma once

#include <array>
#include <memory>

#include "value_reader.h"

namespace skein::rdb {

// The layout of field names that are stored with the hash. It starts with a tag: 0 is followed by a listpack,
// and 1 by a count and that many strings.
inline constexpr std::array kOwnNames{Part{Part::Kind::kLength},      Part{Part::Kind::kWhile, 1},
                                      Part{Part::Kind::kString},      Part{Part::Kind::kWhile, 2},
                                      Part{Part::Kind::kRepeated, 1}, Part{Part::Kind::kString}};
// Field names given as the ID of a template in SharedNames.
inline constexpr std::array kTemplateId{Part{Part::Kind::kLength}};
// The values are either one listpack that starts with the template ID, or one string per field.
inline constexpr std::array kPackedValues{Part{Part::Kind::kString}};
inline constexpr std::array kSingleValues{Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kString}};

inline constexpr auto kOwnNamesPacked = joined(kOwnNames, kPackedValues);
inline constexpr auto kOwnNamesSingle = joined(kOwnNames, kSingleValues);
inline constexpr auto kSharedNamesSingle = joined(kTemplateId, kSingleValues);

[[nodiscard]] std::unique_ptr<ValueBuilder> make_own_names_packed_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_own_names_single_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_shared_names_packed_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_shared_names_single_builder();

}  // namespace skein::rdb
