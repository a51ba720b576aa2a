// Hashes of Redis 8.10 that share the names of their fields. They become hashes like any other.
#pragma once

#include <array>
#include <memory>

#include "value_reader.h"

namespace skein::rdb {

// A hash that brings its names along: a 0 and a listpack of them, or a 1 and so many strings.
inline constexpr std::array kOwnNames{Part{Part::Kind::kLength},      Part{Part::Kind::kWhile, 1},
                                      Part{Part::Kind::kString},      Part{Part::Kind::kWhile, 2},
                                      Part{Part::Kind::kRepeated, 1}, Part{Part::Kind::kString}};
// One that names a list of SharedNames by its number.
inline constexpr std::array kNumberOfNames{Part{Part::Kind::kLength}};
// The values: a listpack with the number of the names in front, or a string for each name.
inline constexpr std::array kPackedValues{Part{Part::Kind::kString}};
inline constexpr std::array kSingleValues{Part{Part::Kind::kWhile, 1}, Part{Part::Kind::kString}};

inline constexpr auto kOwnNamesPacked = joined(kOwnNames, kPackedValues);
inline constexpr auto kOwnNamesSingle = joined(kOwnNames, kSingleValues);
inline constexpr auto kSharedNamesSingle = joined(kNumberOfNames, kSingleValues);

[[nodiscard]] std::unique_ptr<ValueBuilder> make_own_names_packed_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_own_names_single_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_shared_names_packed_builder();
[[nodiscard]] std::unique_ptr<ValueBuilder> make_shared_names_single_builder();

}  // namespace skein::rdb
