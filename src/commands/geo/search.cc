// Implements GEOSEARCH, GEOSEARCHSTORE and the GEORADIUS commands.
#include "family.h"
#include "search_options.h"

#include <memory_resource>

#include <skein/command/handling/nonstandard_floats.h>
#include <skein/command/handling/stored_zset.h>
#include <skein/command/handling/typed_key.h>
#include <skein/keyspace/zset_entry.h>
#include <skein/resp/key_errors.h>

namespace skein {

namespace {

struct GeoMatch {
  std::string_view member;
  double score;
  double distance;  // In metres from the centre of the search, or 0 if no option uses it.
};

// Servers round distances differently, but by far less than this.
double rounding_margin(double metres) { return 1e-3 + metres * 1e-6; }

// Notices what could make a replica store another result than this server does.
class GeoAmbiguity {
 public:
  GeoAmbiguity(const Call& call, const GeoSearchOptions& options)
      : is_found_(options.stores_distance || !options.area.corners.empty()),
        inner_(resized(options.area, -1)),
        outer_(resized(options.area, 1)) {
    // Other versions reject numbers such as 0x10.
    for (const std::string_view word : call.arguments)
      is_found_ =
          is_found_ || (word.find_first_of("0123456789") != word.npos &&
                        std::isalpha(static_cast<unsigned char>(word[0])) == 0 && is_nonstandard_float(word));
  }

  // Servers treat scores outside the range of geohashes differently.
  void check_scores(const ZsetView& locations) {
    constexpr double kEndOfGeohashes = 0x1p52;
    is_found_ = is_found_ || locations.rank_of_score(0, false) != 0 ||
                locations.rank_of_score(kEndOfGeohashes, false) != locations.size();
  }
  void check_edge(geo::Point point) { is_found_ = is_found_ || inner_.has(point) != outer_.has(point); }
  // `matches` are sorted up to `count`, and the others are left out.
  void check_limit(std::span<const GeoMatch> matches, std::size_t count, bool is_any) {
    const double last = matches[count - 1].distance;
    is_found_ =
        is_found_ || is_any || std::ranges::any_of(matches.subspan(count), [&](const GeoMatch& other) {
          return std::abs(other.distance - last) <= rounding_margin(last);
        });
  }
  [[nodiscard]] bool is_found() const { return is_found_; }

 private:
  geo::Area resized(geo::Area area, double direction) {
    for (double* const length : {&area.radius, &area.width, &area.height}) {
      const bool is_used = area.is_box == (length != &area.radius);
      const double margin = 2 * rounding_margin(*length);
      is_found_ = is_found_ || (is_used && *length <= margin);
      *length += direction * margin;
    }
    return area;
  }

  bool is_found_;
  geo::AreaTest inner_;
  geo::AreaTest outer_;
};

// The members of the returned matches point into `names`. `ambiguity` is null unless the result is
// propagated.
std::vector<GeoMatch> find_geo_matches(const ZsetView& locations, const GeoSearchOptions& options,
                                       std::pmr::memory_resource& names, GeoAmbiguity* ambiguity) {
  const bool needs_distance =
      options.with_distance || options.stores_distance || options.order != GeoSearchOptions::Order::kNone;
  const std::size_t limit = options.any ? options.count : SIZE_MAX;
  // Scan members in small batches, so that COUNT with ANY can stop early.
  const std::size_t step = std::min<std::size_t>(limit, 64);
  std::vector<GeoMatch> found;
  found.reserve(step);
  if (ambiguity != nullptr) ambiguity->check_scores(locations);
  const geo::Cover cover = geo::cover(options.area);
  const geo::AreaTest area(options.area);
  for (std::size_t i = 0; i < cover.count && found.size() < limit; ++i) {
    std::size_t rank = locations.rank_of_score(static_cast<double>(cover.ranges[i].first), false);
    const std::size_t end = locations.rank_of_score(static_cast<double>(cover.ranges[i].end), false);
    while (rank < end && found.size() < limit) {
      const std::size_t count = options.any ? std::min(step, end - rank) : end - rank;
      locations.walk(rank, count, false, [&](std::string_view member, double score) {
        if (found.size() == limit) return;
        const geo::Point point = geo::decode(geo::code_of(score));
        if (ambiguity != nullptr) ambiguity->check_edge(point);
        if (!area.has(point)) return;
        auto* const name = static_cast<char*>(names.allocate(member.size(), 1));
        found.push_back(
            {{name, member.copy(name, member.size())}, score, needs_distance ? area.distance_to(point) : 0});
      });
      rank += count;
    }
  }
  return found;
}

void sort_geo_matches(std::vector<GeoMatch>& locations, const GeoSearchOptions& options,
                      GeoAmbiguity* ambiguity) {
  const std::size_t count = options.count == 0 ? locations.size() : std::min(options.count, locations.size());
  if (options.order != GeoSearchOptions::Order::kNone) {
    const bool is_ascending = options.order == GeoSearchOptions::Order::kNearest;
    const auto is_before = [is_ascending](const GeoMatch& a, const GeoMatch& b) {
      return is_ascending ? a.distance < b.distance : a.distance > b.distance;
    };
    if (count < locations.size()) {
      const auto middle = locations.begin() + static_cast<std::ptrdiff_t>(count);
      std::partial_sort(locations.begin(), middle, locations.end(), is_before);
    } else {
      std::stable_sort(locations.begin(), locations.end(), is_before);
    }
  }
  if (ambiguity != nullptr && count == options.count && count > 0)
    ambiguity->check_limit(locations, count, options.any);
  locations.resize(count);
}

void reply_geo_matches(Call& call, const std::vector<GeoMatch>& locations, const GeoSearchOptions& options) {
  const std::size_t parts =
      1U + (options.with_distance ? 1 : 0) + (options.with_hash ? 1 : 0) + (options.with_coord ? 1 : 0);
  call.reply.array(locations.size());
  for (const GeoMatch& match : locations) {
    if (parts > 1) call.reply.array(parts);
    call.reply.bulk(match.member);
    if (options.with_distance) reply_distance(call.reply, match.distance / options.unit);
    if (options.with_hash) call.reply.integer(static_cast<std::int64_t>(geo::code_of(match.score)));
    if (options.with_coord) reply_point(call.reply, geo::decode(geo::code_of(match.score)));
  }
}

void store_geo_matches(Call& call, const std::vector<GeoMatch>& locations, const GeoSearchOptions& options,
                       KeyEvent event, bool propagates_result) {
  const KeyRef target = call.key(options.target_at);
  std::vector<ScoredMember> members;
  members.reserve(locations.size());
  for (const GeoMatch& match : locations)
    members.push_back({options.stores_distance ? match.distance / options.unit : match.score, match.member});
  const std::vector<ScoredMember> propagated = propagates_result ? members : std::vector<ScoredMember>();
  OwnedEntry result(create_zset(target.bytes, std::move(members), call.db().value_rules()));
  if (store_value(call, target, std::move(result), event, locations.size()) && propagates_result)
    propagate_zset(call, target.bytes, propagated);
  call.reply.integer(static_cast<std::int64_t>(locations.size()));
}

void run_geo_search(Call& call, const GeoSearchKind& kind) {
  const Entry* entry = call.db().find(call.key(kind.stores ? 2 : 1), Use::kRead);
  if (entry != nullptr && !is_of_type(call, *entry, ValueType::kZset)) return;
  const auto options = read_geo_search(call, kind, entry);
  if (!options) return;
  std::pmr::monotonic_buffer_resource names;
  std::vector<GeoMatch> locations;
  std::optional<GeoAmbiguity> watched;
  GeoAmbiguity* const ambiguity =
      options->target_at != 0 && call.effects != nullptr ? &watched.emplace(call, *options) : nullptr;
  if (entry != nullptr) locations = find_geo_matches(ZsetView(*entry), *options, names, ambiguity);
  sort_geo_matches(locations, *options, ambiguity);
  if (options->target_at == 0) return reply_geo_matches(call, locations, *options);
  store_geo_matches(call, locations, *options,
                    kind.stores ? KeyEvent::kGeosearchstore : KeyEvent::kGeoradiusstore,
                    watched && watched->is_found());
}

void geosearch(Call& call) { run_geo_search(call, {}); }

constexpr ArgSpec kGeosearchFromLongitudeLatitude[] = {double_arg("longitude"), double_arg("latitude")};
constexpr ArgSpec kGeosearchFrom[] = {text_arg("member", "FROMMEMBER"),
                                      ArgSpec{.name = "longitude_latitude",
                                              .type = ArgType::kBlock,
                                              .token = "FROMLONLAT",
                                              .arguments = kGeosearchFromLongitudeLatitude}};
constexpr ArgSpec kGeosearchByCircle[] = {double_arg("radius", "BYRADIUS"), one_of("unit", kDistanceUnits)};
constexpr ArgSpec kGeosearchByBox[] = {double_arg("width", "BYBOX"), double_arg("height"),
                                       one_of("unit", kDistanceUnits)};
constexpr ArgSpec kGeosearchBy[] = {block_arg("circle", kGeosearchByCircle),
                                    block_arg("box", kGeosearchByBox)};
constexpr ArgSpec kGeosearchOrder[] = {word_arg("asc", "ASC"), word_arg("desc", "DESC")};
constexpr ArgSpec kGeosearchCount[] = {int_arg("count", "COUNT"), optional(word_arg("any", "ANY"))};
constexpr ArgSpec kGeosearchArgs[] = {key_arg(),
                                      one_of("from", kGeosearchFrom),
                                      one_of("by", kGeosearchBy),
                                      optional(one_of("order", kGeosearchOrder)),
                                      optional(block_arg("count", kGeosearchCount)),
                                      optional(word_arg("withcoord", "WITHCOORD")),
                                      optional(word_arg("withdist", "WITHDIST")),
                                      optional(word_arg("withhash", "WITHHASH"))};
constexpr HistoryEntry kGeosearchHistory[] = {{"7.0.0", "Names of units may be in upper case."}};
constexpr CommandSpec kGeosearch{
    .name = "GEOSEARCH",
    .summary = "Returns the locations within a circle or a box.",
    .complexity = "O(N+log(M)), N being the places around the area and M those within it",
    .since = "6.2.0",
    .group = Group::kGeo,
    .arity = at_least(7),
    .flags = flag::kReadOnly,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kGeosearchArgs,
    .history = kGeosearchHistory,
    .handler = geosearch,
};

void geosearchstore(Call& call) { run_geo_search(call, {.stores = true}); }

constexpr ArgSpec kGeosearchstoreArgs[] = {key_arg("destination"),
                                           key_arg("source", 1),
                                           one_of("from", kGeosearchFrom),
                                           one_of("by", kGeosearchBy),
                                           optional(one_of("order", kGeosearchOrder)),
                                           optional(block_arg("count", kGeosearchCount)),
                                           optional(word_arg("storedist", "STOREDIST"))};
constexpr CommandSpec kGeosearchstore{
    .name = "GEOSEARCHSTORE",
    .summary = "Stores the locations within a circle or a box.",
    .complexity = "O(N+log(M)), N being the places around the area and M those within it",
    .since = "6.2.0",
    .group = Group::kGeo,
    .arity = at_least(8),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate),
             key_at(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kGeosearchstoreArgs,
    .history = kGeosearchHistory,
    .handler = geosearchstore,
};

void georadius(Call& call) { run_geo_search(call, {.from = GeoSearchKind::From::kPoint, .may_store = true}); }

constexpr ArgSpec kGeoradiusCount[] = {int_arg("count", "COUNT"),
                                       optional(since("6.2.0", word_arg("any", "ANY")))};
constexpr ArgSpec kGeoradiusArgs[] = {
    key_arg(),
    double_arg("longitude"),
    double_arg("latitude"),
    double_arg("radius"),
    one_of("unit", kDistanceUnits),
    optional(word_arg("withcoord", "WITHCOORD")),
    optional(word_arg("withdist", "WITHDIST")),
    optional(word_arg("withhash", "WITHHASH")),
    optional(block_arg("count", kGeoradiusCount)),
    optional(one_of("order", kGeosearchOrder)),
    optional(ArgSpec{.name = "key", .type = ArgType::kKey, .token = "STORE", .key_spec = 1}),
    optional(ArgSpec{.name = "key", .type = ArgType::kKey, .token = "STOREDIST", .key_spec = 2})};
constexpr HistoryEntry kGeoradiusHistory[] = {{"6.2.0", "The option `ANY` of `COUNT`."},
                                              {"7.0.0", "Names of units may be in upper case."}};
// Finds the source key and the key of the last STORE or STOREDIST option. Like Redis, it scans from argument
// 5 for both GEORADIUS and GEORADIUSBYMEMBER, so that a malformed command is routed to the same cluster node
// as in Redis.
bool find_radius_keys(std::span<const std::string_view> arguments, std::vector<FoundKey>& keys) {
  keys.push_back({1, key_use::kReadOnly | key_use::kAccess});
  std::size_t target = 0;
  for (std::size_t i = 5; i + 1 < arguments.size(); ++i) {
    if (equals_ignore_case(arguments[i], "store") || equals_ignore_case(arguments[i], "storedist"))
      target = ++i;
  }
  if (target != 0) keys.push_back({target, key_use::kOverwrite | key_use::kUpdate});
  return true;
}

constexpr CommandSpec kGeoradius{
    .name = "GEORADIUS",
    .summary = "Returns or stores the locations within a circle around a point.",
    .complexity = "O(N+log(M)), N being the places around the area and M those within it",
    .since = "3.2.0",
    .group = Group::kGeo,
    .arity = at_least(6),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess),
             key_behind("STORE", 6, key_use::kOverwrite | key_use::kUpdate),
             key_behind("STOREDIST", 6, key_use::kOverwrite | key_use::kUpdate)},
    .args = kGeoradiusArgs,
    .history = kGeoradiusHistory,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument",
    .handler = georadius,
    .find_movable_keys = find_radius_keys,
};

void georadius_ro(Call& call) { run_geo_search(call, {.from = GeoSearchKind::From::kPoint}); }

constexpr ArgSpec kGeoradiusRoArgs[] = {key_arg(),
                                        double_arg("longitude"),
                                        double_arg("latitude"),
                                        double_arg("radius"),
                                        one_of("unit", kDistanceUnits),
                                        optional(word_arg("withcoord", "WITHCOORD")),
                                        optional(word_arg("withdist", "WITHDIST")),
                                        optional(word_arg("withhash", "WITHHASH")),
                                        optional(block_arg("count", kGeoradiusCount)),
                                        optional(one_of("order", kGeosearchOrder))};
constexpr HistoryEntry kGeoradiusRoHistory[] = {{"6.2.0", "The option `ANY` of `COUNT`."}};
constexpr CommandSpec kGeoradiusRo{
    .name = "GEORADIUS_RO",
    .summary = "Returns the locations within a circle around a point.",
    .complexity = "O(N+log(M)), N being the places around the area and M those within it",
    .since = "3.2.10",
    .group = Group::kGeo,
    .arity = at_least(6),
    .flags = flag::kReadOnly,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kGeoradiusRoArgs,
    .history = kGeoradiusRoHistory,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`GEOSEARCH` with the `BYRADIUS` argument",
    .handler = georadius_ro,
};

void georadiusbymember(Call& call) {
  run_geo_search(call, {.from = GeoSearchKind::From::kMember, .may_store = true});
}

constexpr ArgSpec kGeoradiusbymemberArgs[] = {
    key_arg(),
    text_arg("member"),
    double_arg("radius"),
    one_of("unit", kDistanceUnits),
    optional(word_arg("withcoord", "WITHCOORD")),
    optional(word_arg("withdist", "WITHDIST")),
    optional(word_arg("withhash", "WITHHASH")),
    optional(block_arg("count", kGeosearchCount)),
    optional(one_of("order", kGeosearchOrder)),
    optional(ArgSpec{.name = "key", .type = ArgType::kKey, .token = "STORE", .key_spec = 1}),
    optional(ArgSpec{.name = "key", .type = ArgType::kKey, .token = "STOREDIST", .key_spec = 2})};
constexpr CommandSpec kGeoradiusbymember{
    .name = "GEORADIUSBYMEMBER",
    .summary = "Returns or stores the locations within a circle around a member.",
    .complexity = "O(N+log(M)), N being the places around the area and M those within it",
    .since = "3.2.0",
    .group = Group::kGeo,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess),
             key_behind("STORE", 5, key_use::kOverwrite | key_use::kUpdate),
             key_behind("STOREDIST", 5, key_use::kOverwrite | key_use::kUpdate)},
    .args = kGeoradiusbymemberArgs,
    .history = kGeosearchHistory,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments",
    .handler = georadiusbymember,
    .find_movable_keys = find_radius_keys,
};

void georadiusbymember_ro(Call& call) { run_geo_search(call, {.from = GeoSearchKind::From::kMember}); }

constexpr ArgSpec kGeoradiusbymemberRoArgs[] = {key_arg(),
                                                text_arg("member"),
                                                double_arg("radius"),
                                                one_of("unit", kDistanceUnits),
                                                optional(word_arg("withcoord", "WITHCOORD")),
                                                optional(word_arg("withdist", "WITHDIST")),
                                                optional(word_arg("withhash", "WITHHASH")),
                                                optional(block_arg("count", kGeosearchCount)),
                                                optional(one_of("order", kGeosearchOrder))};
constexpr CommandSpec kGeoradiusbymemberRo{
    .name = "GEORADIUSBYMEMBER_RO",
    .summary = "Returns the locations within a circle around a member.",
    .complexity = "O(N+log(M)), N being the places around the area and M those within it",
    .since = "3.2.10",
    .group = Group::kGeo,
    .arity = at_least(5),
    .flags = flag::kReadOnly,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kGeoradiusbymemberRoArgs,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments",
    .handler = georadiusbymember_ro,
};

}  // namespace

SpecList geo_search_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kGeosearch,   &kGeosearchstore,    &kGeoradius,
                                                  &kGeoradiusRo, &kGeoradiusbymember, &kGeoradiusbymemberRo};
  return kSpecs;
}

}  // namespace skein
