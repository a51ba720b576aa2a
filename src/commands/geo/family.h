// Declarations that the files of the geo family share.
#pragma once

#include <skein/command/call.h>
#include <skein/command/handling/odd_numbers.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/values/geohash.h>

namespace skein {

[[nodiscard]] SpecList geo_place_commands();   // places.cc
[[nodiscard]] SpecList geo_search_commands();  // search.cc

// Each of these writes the refusal.
[[nodiscard]] std::optional<geo::Point> read_point(Call& call, std::size_t position);  // places.cc
// Metres in a unit.
[[nodiscard]] std::optional<double> read_unit(Call& call, std::size_t position);  // places.cc
[[nodiscard]] std::optional<double> read_float(Call& call, std::size_t position,
                                               std::string_view refusal = errors::kNotFloat);  // places.cc

// With four digits behind the point.
void reply_distance(ReplyWriter& reply, double distance);  // places.cc
void reply_point(ReplyWriter& reply, geo::Point point);    // places.cc

inline constexpr ArgSpec kUnits[] = {word_arg("m", "M"), word_arg("km", "KM"), word_arg("ft", "FT"),
                                     word_arg("mi", "MI")};

}  // namespace skein
