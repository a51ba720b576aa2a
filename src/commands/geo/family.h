// Helpers shared by the geospatial commands.
#pragma once

#include <skein/command/call.h>
#include <skein/command/handling/nonstandard_floats.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/values/geohash.h>

namespace skein {

[[nodiscard]] SpecList geo_member_commands();
[[nodiscard]] SpecList geo_search_commands();

// Parses a longitude and a latitude. Replies with an error and returns nullopt if they are invalid.
[[nodiscard]] std::optional<geo::Point> read_point(Call& call, std::size_t position);
// Parses M, KM, FT or MI and returns the unit's length in metres. Replies with an error and returns nullopt
// for any other unit.
[[nodiscard]] std::optional<double> read_distance_unit(Call& call, std::size_t position);
[[nodiscard]] std::optional<double> read_float(Call& call, std::size_t position,
                                               std::string_view refusal = errors::kNotFloat);

// Replies with the distance rounded to four decimal places.
void reply_distance(ReplyWriter& reply, double distance);
void reply_point(ReplyWriter& reply, geo::Point point);

inline constexpr ArgSpec kDistanceUnits[] = {word_arg("m", "M"), word_arg("km", "KM"), word_arg("ft", "FT"),
                                             word_arg("mi", "MI")};

}  // namespace skein
