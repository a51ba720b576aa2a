// Implements GEOADD, GEOPOS, GEODIST and GEOHASH.
#include <cmath>

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/geo/specs.h>
#include <skein/keyspace/zset_entry.h>

#include "family.h"

namespace skein {

std::optional<double> read_float(Call& call, std::size_t position, std::string_view refusal) {
  const auto number = parse_double(call.arg(position));
  if (!number) call.reply.error(refusal);
  return number;
}

std::optional<geo::Point> read_point(Call& call, std::size_t position) {
  const auto longitude = read_float(call, position);
  const auto latitude = longitude ? read_float(call, position + 1) : std::nullopt;
  if (!latitude) return std::nullopt;
  const geo::Point point{*longitude, *latitude};
  if (geo::is_on_map(point)) return point;
  call.reply.error(fmt::format("ERR invalid longitude,latitude pair {:f},{:f}", *longitude, *latitude));
  return std::nullopt;
}

std::optional<double> read_distance_unit(Call& call, std::size_t position) {
  constexpr std::pair<std::string_view, double> kMetres[] = {{"m", 1},
                                                             {"km", 1000},
                                                             {"ft", 0.3048},
                                                             {"mi", 1609.34}};
  for (const auto& [word, metres] : kMetres) {
    if (call.is_word(position, word)) return metres;
  }
  call.reply.error("ERR unsupported unit provided. please use M, KM, FT, MI");
  return std::nullopt;
}

void reply_distance(ReplyWriter& reply, double distance) {
  std::array<char, kMaxDoubleText> buffer;
  // Rounding errors can make the distance between antipodes NaN.
  if (std::isnan(distance))
    return reply.bulk(format_double(buffer, distance, DoubleFormat::kSeventeenDigits));
  reply.bulk(format_fixed(buffer, distance, 4));
}

void reply_point(ReplyWriter& reply, geo::Point point) {
  reply.array(2);
  std::array<char, kMaxDoubleText> buffer;
  for (const double part : {point.longitude, point.latitude})
    reply.real_text(format_human_double(buffer, part));
}

namespace {

struct GeoaddOptions {
  bool nx = false;
  bool xx = false;
  bool ch = false;
  std::size_t first = 2;  // The argument index of the first longitude.
};

std::optional<GeoaddOptions> read_geoadd_options(Call& call) {
  GeoaddOptions options;
  for (; options.first < call.size(); ++options.first) {
    if (call.is_word(options.first, "nx")) {
      options.nx = true;
    } else if (call.is_word(options.first, "xx")) {
      options.xx = true;
    } else if (call.is_word(options.first, "ch")) {
      options.ch = true;
    } else {
      break;
    }
  }
  const std::size_t rest = call.size() - options.first;
  if (rest != 0 && rest % 3 == 0 && !(options.nx && options.xx)) return options;
  call.reply.error(errors::kSyntax);
  return std::nullopt;
}

void geoadd(Call& call) {
  const auto options = read_geoadd_options(call);
  if (!options) return;
  std::vector<ScoredMember> members;
  members.reserve(call.size() / 3);
  NonstandardFloats odd;
  for (std::size_t i = options->first; i < call.size(); i += 3) {
    const auto point = read_point(call, i);
    if (!point) return;
    members.push_back({static_cast<double>(geo::encode(*point)), call.arg(i + 2)});
    odd.note(call, i);
    odd.note(call, i + 1);
  }
  std::size_t added = 0;
  std::size_t changed = 0;
  const bool done =
      edit_typed<ZsetEditor>(call, call.key(1), ValueType::kZset, KeyEvent::kZadd, [&](ZsetEditor& set) {
        if (!options->xx) added = set.add_in_bulk(members);
        for (const auto& [score, member] : members) {
          if ((options->nx || options->xx) && set.score(member).has_value() != options->xx) continue;
          const auto put = set.put(member, score);
          added += put == SortedSet::Put::kAdded ? 1 : 0;
          changed += put == SortedSet::Put::kChanged ? 1 : 0;
        }
        return added + changed;
      });
  if (added + changed != 0) odd.propagate(call);
  if (done) call.reply.integer(static_cast<std::int64_t>(added + (options->ch ? changed : 0)));
}

constexpr ArgSpec kGeoaddCondition[] = {word_arg("nx", "NX"), word_arg("xx", "XX")};
constexpr ArgSpec kGeoaddLongitudeLatitudeMember[] = {double_arg("longitude"), double_arg("latitude"),
                                                      text_arg("member")};
constexpr ArgSpec kGeoaddArgs[] = {key_arg(), optional(since("6.2.0", one_of("condition", kGeoaddCondition))),
                                   optional(since("6.2.0", word_arg("change", "CH"))),
                                   multiple(block_arg("longitude_latitude_member",
                                                      kGeoaddLongitudeLatitudeMember))};
constexpr HistoryEntry kGeoaddHistory[] = {{"6.2.0", "The options `CH`, `NX` and `XX`."}};
constexpr CommandSpec kGeoadd{
    .name = "GEOADD",
    .summary = "Adds or updates locations in a geospatial index.",
    .complexity = "O(log(N)) for each place, N being the number of places that are there",
    .since = "3.2.0",
    .group = Group::kGeo,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kGeoaddArgs,
    .history = kGeoaddHistory,
    .handler = geoadd,
};

// Starts an array reply and calls `reply(score)` for each requested member. The score is nullopt if the
// member does not exist.
template <typename Reply>
void reply_geo_members(Call& call, Reply&& reply) {
  const Entry* entry = call.db().find(call.key(1), Use::kRead);
  if (entry != nullptr && !is_of_type(call, *entry, ValueType::kZset)) return;
  call.reply.array(call.size() - 2);
  for (std::size_t i = 2; i < call.size(); ++i)
    reply(entry != nullptr ? ZsetView(*entry).score(call.arg(i)) : std::nullopt);
}

geo::Point point_of(double score) { return geo::decode(geo::code_of(score)); }

void geopos(Call& call) {
  reply_geo_members(call, [&](std::optional<double> score) {
    score ? reply_point(call.reply, point_of(*score)) : call.reply.null_array();
  });
}

constexpr ArgSpec kGeoposArgs[] = {key_arg(), multiple(text_arg("member"))};
constexpr CommandSpec kGeopos{
    .name = "GEOPOS",
    .summary = "Returns the coordinates of locations.",
    .complexity = "O(1) for each place",
    .since = "3.2.0",
    .group = Group::kGeo,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kGeoposArgs,
    .handler = geopos,
};

void geohash(Call& call) {
  reply_geo_members(call, [&](std::optional<double> score) {
    score ? call.reply.bulk(geo::text_of(point_of(*score))) : call.reply.null();
  });
}

constexpr CommandSpec kGeohash = kGeopos.variant({
    .name = "GEOHASH",
    .summary = "Returns the geohashes of locations.",
    .handler = geohash,
});

void geodist(Call& call) {
  const auto unit = call.size() == 5 ? read_distance_unit(call, 4) : std::optional<double>(1);
  if (!unit) return;
  if (call.size() > 5) return call.reply.error(errors::kSyntax);
  const Entry* entry = read_typed(call, call.key(1), ValueType::kZset, [&] { call.reply.null(); });
  if (entry == nullptr) return;
  const auto from = ZsetView(*entry).score(call.arg(2));
  const auto to = ZsetView(*entry).score(call.arg(3));
  if (!from || !to) return call.reply.null();
  reply_distance(call.reply, geo::distance(point_of(*from), point_of(*to)) / *unit);
}

constexpr ArgSpec kGeodistArgs[] = {key_arg(), text_arg("member1"), text_arg("member2"),
                                    optional(one_of("unit", kDistanceUnits))};
constexpr CommandSpec kGeodist{
    .name = "GEODIST",
    .summary = "Returns the distance between two locations.",
    .complexity = "O(1)",
    .since = "3.2.0",
    .group = Group::kGeo,
    .arity = at_least(4),
    .flags = flag::kReadOnly,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kGeodistArgs,
    .handler = geodist,
};

}  // namespace

SpecList geo_member_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kGeoadd, &kGeopos, &kGeodist, &kGeohash};
  return kSpecs;
}

SpecList geo_commands() {
  static const auto all = joined({geo_member_commands(), geo_search_commands()});
  return all;
}

}  // namespace skein
