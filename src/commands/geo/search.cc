// Places within an area: GEOSEARCH and GEOSEARCHSTORE, and the older GEORADIUS with its relatives.
#include "family.h"

#include <skein/command/handling/typed_key.h>
#include <skein/keyspace/zset_entry.h>
#include <skein/resp/key_errors.h>

namespace skein {

namespace {

// The part of a search that the command's name fixes; the rest is said by options.
struct SearchKind {
  enum class From : std::uint8_t { kOptions, kPoint, kMember };
  From from = From::kOptions;
  bool stores = false;     // GEOSEARCHSTORE
  bool may_store = false;  // with the options STORE and STOREDIST
};

struct SearchWish {
  geo::Area area;
  double unit = 1;  // in metres
  bool has_centre = false;
  bool has_shape = false;
  bool with_distance = false;
  bool with_code = false;
  bool with_point = false;
  enum class Order : std::uint8_t { kNone, kNearest, kFarthest };
  Order order = Order::kNone;
  std::size_t count = 0;  // 0: all
  bool takes_any = false;
  std::size_t target_at = 0;  // position of the key to store at; 0: they are returned
  bool stores_distance = false;
  OddNumbers odd;
};

struct FoundPlace {
  std::string member;
  double score;
  geo::Point point;
  double distance;  // from the centre, in metres
};

class SearchReader {
 public:
  // `places` is null where there are none.
  SearchReader(Call& call, const SearchKind& kind, const Entry* places)
      : call_(call), kind_(kind), places_(places) {}

  // Nothing once it was refused.
  std::optional<SearchWish> read() {
    std::size_t at = 2;
    if (kind_.stores) {
      wish_.target_at = 1;
      at = 3;
    }
    if (kind_.from != SearchKind::From::kOptions) {
      const bool is_read = kind_.from == SearchKind::From::kPoint ? read_centre(at) : read_centre_member(at);
      at += kind_.from == SearchKind::From::kPoint ? 2 : 1;
      // Without places nobody looks whether a circle around one of them makes sense.
      const bool is_needed = kind_.from == SearchKind::From::kPoint || places_ != nullptr;
      if (!is_read || (is_needed && !read_radius(at))) return std::nullopt;
      at += 2;
      wish_.has_shape = true;
    }
    for (; at < call_.size(); ++at) {
      if (!read_option(at)) return std::nullopt;
    }
    if (!is_sound()) return std::nullopt;
    // The nearest ones are meant.
    if (wish_.count != 0 && wish_.order == SearchWish::Order::kNone && !wish_.takes_any)
      wish_.order = SearchWish::Order::kNearest;
    return wish_;
  }

 private:
  bool refuse(std::string_view error) {
    call_.reply.error(error);
    return false;
  }
  [[nodiscard]] bool has_more(std::size_t at, std::size_t count) const { return call_.size() - at > count; }
  void note_numbers(std::size_t at, std::size_t count) {
    for (std::size_t i = at; i < at + count; ++i) wish_.odd.note(call_, i);
  }

  bool read_centre(std::size_t at) {
    note_numbers(at, 2);
    const auto point = read_point(call_, at);
    if (point) wish_.area.centre = *point;
    wish_.has_centre = true;
    return point.has_value();
  }
  bool read_centre_member(std::size_t at) {
    wish_.has_centre = true;
    if (places_ == nullptr) return true;
    const auto score = ZsetView(*places_).score(call_.arg(at));
    if (!score) return refuse(errors::kNoSuchPlace);
    wish_.area.centre = geo::decode(geo::code_of(*score));
    return true;
  }
  bool read_radius(std::size_t at) {
    note_numbers(at, 1);
    const auto radius = read_float(call_, at, "ERR need numeric radius");
    if (!radius) return false;
    if (*radius < 0) return refuse("ERR radius cannot be negative");
    const auto unit = read_unit(call_, at + 1);
    if (!unit) return false;
    wish_.unit = *unit;
    wish_.area.radius = *radius * *unit;
    return true;
  }
  bool read_box(std::size_t at) {
    note_numbers(at, 2);
    const auto width = read_float(call_, at, "ERR need numeric width");
    const auto height = width ? read_float(call_, at + 1, "ERR need numeric height") : std::nullopt;
    if (!height) return false;
    if (*width < 0 || *height < 0) return refuse("ERR height or width cannot be negative");
    const auto unit = read_unit(call_, at + 2);
    if (!unit) return false;
    wish_.unit = *unit;
    wish_.area.is_box = true;
    wish_.area.width = *width * *unit;
    wish_.area.height = *height * *unit;
    return true;
  }

  // A word of Valkey 9, for its replicas alone. `at` goes on to the last corner.
  bool read_polygon(std::size_t& at) {
    const auto count = parse_int64(call_.arg(++at));
    if (!count || *count < 3 || static_cast<std::size_t>(*count) > (call_.size() - at - 1) / 2)
      return refuse(errors::kSyntax);
    std::vector<geo::Point> corners;
    for (std::int64_t i = 0; i < *count; ++i, at += 2) {
      const auto corner = read_point(call_, at + 1);
      if (!corner) return false;
      corners.push_back(*corner);
    }
    wish_.area = geo::polygon_of(std::move(corners));
    return wish_.has_centre = wish_.has_shape = true;
  }

  // `at` goes on to the last argument that belongs to it.
  bool read_option(std::size_t& at) {
    const auto is = [&](std::string_view word) { return call_.is_word(at, word); };
    if (is("withdist")) return wish_.with_distance = true;
    if (is("withhash")) return wish_.with_code = true;
    if (is("withcoord")) return wish_.with_point = true;
    if (is("any")) return wish_.takes_any = true;
    if (is("asc") || is("desc")) {
      wish_.order = is("asc") ? SearchWish::Order::kNearest : SearchWish::Order::kFarthest;
      return true;
    }
    if (is("count") && has_more(at, 1)) {
      const auto count = call_.integer(++at);
      if (!count) return false;
      if (*count <= 0) return refuse(errors::kCountTooSmall);
      wish_.count = static_cast<std::size_t>(*count);
      return true;
    }
    if (kind_.from == SearchKind::From::kOptions) return read_area_option(at);
    if (kind_.may_store && (is("store") || is("storedist")) && has_more(at, 1)) {
      wish_.stores_distance = is("storedist");
      wish_.target_at = ++at;
      return true;
    }
    return refuse(errors::kSyntax);
  }

  bool read_area_option(std::size_t& at) {
    const auto is = [&](std::string_view word) { return call_.is_word(at, word); };
    const std::size_t value = at + 1;
    if (is("frommember") && has_more(at, 1) && !is_from_point_) {
      at += 1;
      return read_centre_member(value);
    }
    if (is("fromlonlat") && has_more(at, 2) && (!wish_.has_centre || is_from_point_)) {
      at += 2;
      is_from_point_ = true;
      return read_centre(value);
    }
    if (is("byradius") && has_more(at, 2) && !wish_.area.is_box) {
      at += 2;
      wish_.has_shape = true;
      return read_radius(value);
    }
    if (is("bybox") && has_more(at, 3) && (!wish_.has_shape || wish_.area.is_box)) {
      at += 3;
      wish_.has_shape = true;
      return read_box(value);
    }
    if (call_.origin == CallOrigin::kPrimary && is("bypolygon") && has_more(at, 1)) return read_polygon(at);
    if (kind_.stores && is("storedist")) return wish_.stores_distance = true;
    return refuse(errors::kSyntax);
  }

  bool is_sound() {
    if (wish_.target_at != 0 && (wish_.with_distance || wish_.with_code || wish_.with_point))
      return refuse(fmt::format("ERR {} is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                                kind_.stores ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"));
    const std::string_view name = errors::shown(call_.arg(0));
    if (!wish_.has_centre)
      return refuse(fmt::format("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {}", name));
    if (!wish_.has_shape)
      return refuse(fmt::format("ERR exactly one of BYRADIUS and BYBOX can be specified for {}", name));
    if (wish_.takes_any && wish_.count == 0) return refuse("ERR the ANY argument requires COUNT argument");
    return true;
  }

  Call& call_;
  const SearchKind& kind_;
  const Entry* places_;
  SearchWish wish_;
  bool is_from_point_ = false;
};

std::vector<FoundPlace> find_places(const ZsetView& places, const SearchWish& wish) {
  const std::size_t enough = wish.takes_any ? wish.count : SIZE_MAX;
  // Between two looks at whether there are enough.
  const std::size_t step = std::min<std::size_t>(enough, 64);
  std::vector<FoundPlace> found;
  found.reserve(step);
  const geo::Cover cover = geo::cover(wish.area);
  const geo::AreaTest area(wish.area);
  for (std::size_t i = 0; i < cover.count && found.size() < enough; ++i) {
    std::size_t rank = places.rank_of_score(static_cast<double>(cover.ranges[i].first), false);
    const std::size_t end = places.rank_of_score(static_cast<double>(cover.ranges[i].end), false);
    while (rank < end && found.size() < enough) {
      const std::size_t count = std::min(step, end - rank);
      places.walk(rank, count, false, [&](std::string_view member, double score) {
        if (found.size() == enough) return;
        const geo::Point point = geo::decode(geo::code_of(score));
        double distance = 0;
        if (area.has(point, distance)) found.push_back({std::string(member), score, point, distance});
      });
      rank += count;
    }
  }
  return found;
}

void put_in_order(std::vector<FoundPlace>& places, const SearchWish& wish) {
  const std::size_t count = wish.count == 0 ? places.size() : std::min(wish.count, places.size());
  if (wish.order != SearchWish::Order::kNone) {
    const bool is_ascending = wish.order == SearchWish::Order::kNearest;
    const auto is_before = [is_ascending](const FoundPlace& a, const FoundPlace& b) {
      return is_ascending ? a.distance < b.distance : a.distance > b.distance;
    };
    if (count < places.size()) {
      const auto middle = places.begin() + static_cast<std::ptrdiff_t>(count);
      std::partial_sort(places.begin(), middle, places.end(), is_before);
    } else {
      std::stable_sort(places.begin(), places.end(), is_before);
    }
  }
  places.resize(count);
}

void reply_places(Call& call, const std::vector<FoundPlace>& places, const SearchWish& wish) {
  const std::size_t parts =
      1U + (wish.with_distance ? 1 : 0) + (wish.with_code ? 1 : 0) + (wish.with_point ? 1 : 0);
  call.reply.array(places.size());
  for (const FoundPlace& place : places) {
    if (parts > 1) call.reply.array(parts);
    call.reply.bulk(place.member);
    if (wish.with_distance) reply_distance(call.reply, place.distance / wish.unit);
    if (wish.with_code) call.reply.integer(static_cast<std::int64_t>(geo::code_of(place.score)));
    if (wish.with_point) reply_point(call.reply, place.point);
  }
}

void store_places(Call& call, const std::vector<FoundPlace>& places, const SearchWish& wish, KeyEvent event) {
  const KeyRef target = call.key(wish.target_at);
  std::vector<ScoredMember> members;
  members.reserve(places.size());
  for (const FoundPlace& place : places)
    members.push_back({wish.stores_distance ? place.distance / wish.unit : place.score, place.member});
  OwnedEntry made(create_zset(target.bytes, std::move(members), call.db().value_rules()));
  if (store_value(call, target, std::move(made), event, places.size())) wish.odd.propagate(call);
  call.reply.integer(static_cast<std::int64_t>(places.size()));
}

void search(Call& call, const SearchKind& kind) {
  const Entry* entry = call.db().find(call.key(kind.stores ? 2 : 1), Use::kRead);
  if (entry != nullptr && !is_of_type(call, *entry, ValueType::kZset)) return;
  const auto wish = SearchReader(call, kind, entry).read();
  if (!wish) return;
  std::vector<FoundPlace> places;
  if (entry != nullptr) places = find_places(ZsetView(*entry), *wish);
  put_in_order(places, *wish);
  if (wish->target_at == 0) return reply_places(call, places, *wish);
  store_places(call, places, *wish, kind.stores ? KeyEvent::kGeosearchstore : KeyEvent::kGeoradiusstore);
}

void geosearch(Call& call) { search(call, {}); }

constexpr ArgSpec kGeosearchFromLongitudeLatitude[] = {double_arg("longitude"), double_arg("latitude")};
constexpr ArgSpec kGeosearchFrom[] = {text_arg("member", "FROMMEMBER"),
                                      ArgSpec{.name = "longitude_latitude",
                                              .type = ArgType::kBlock,
                                              .token = "FROMLONLAT",
                                              .arguments = kGeosearchFromLongitudeLatitude}};
constexpr ArgSpec kGeosearchByCircle[] = {double_arg("radius", "BYRADIUS"), one_of("unit", kUnits)};
constexpr ArgSpec kGeosearchByBox[] = {double_arg("width", "BYBOX"), double_arg("height"),
                                       one_of("unit", kUnits)};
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
    .summary = "Returns the places within a circle or a box.",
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

void geosearchstore(Call& call) { search(call, {.stores = true}); }

constexpr ArgSpec kGeosearchstoreArgs[] = {key_arg("destination"),
                                           key_arg("source", 1),
                                           one_of("from", kGeosearchFrom),
                                           one_of("by", kGeosearchBy),
                                           optional(one_of("order", kGeosearchOrder)),
                                           optional(block_arg("count", kGeosearchCount)),
                                           optional(word_arg("storedist", "STOREDIST"))};
constexpr HistoryEntry kGeosearchstoreHistory[] = {{"7.0.0", "Names of units may be in upper case."}};
constexpr CommandSpec kGeosearchstore{
    .name = "GEOSEARCHSTORE",
    .summary = "Stores the places within a circle or a box.",
    .complexity = "O(N+log(M)), N being the places around the area and M those within it",
    .since = "6.2.0",
    .group = Group::kGeo,
    .arity = at_least(8),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kGeo,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate),
             key_at(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kGeosearchstoreArgs,
    .history = kGeosearchstoreHistory,
    .handler = geosearchstore,
};

void georadius(Call& call) { search(call, {.from = SearchKind::From::kPoint, .may_store = true}); }

constexpr ArgSpec kGeoradiusCount[] = {int_arg("count", "COUNT"),
                                       optional(since("6.2.0", word_arg("any", "ANY")))};
constexpr ArgSpec kGeoradiusArgs[] = {
    key_arg(),
    double_arg("longitude"),
    double_arg("latitude"),
    double_arg("radius"),
    one_of("unit", kUnits),
    optional(word_arg("withcoord", "WITHCOORD")),
    optional(word_arg("withdist", "WITHDIST")),
    optional(word_arg("withhash", "WITHHASH")),
    optional(block_arg("count", kGeoradiusCount)),
    optional(one_of("order", kGeosearchOrder)),
    optional(ArgSpec{.name = "key", .type = ArgType::kKey, .token = "STORE", .key_spec = 1}),
    optional(ArgSpec{.name = "key", .type = ArgType::kKey, .token = "STOREDIST", .key_spec = 2})};
constexpr HistoryEntry kGeoradiusHistory[] = {{"6.2.0", "The option `ANY` of `COUNT`."},
                                              {"7.0.0", "Names of units may be in upper case."}};
// The key itself, and the last one behind STORE or STOREDIST; redis looks for both from the same argument on,
// whether a point or a member stands before, so that a call which lacks its radius goes to the same node, and
// is refused there.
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
    .summary = "Returns or stores the places within a circle around a point.",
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

void georadius_ro(Call& call) { search(call, {.from = SearchKind::From::kPoint}); }

constexpr ArgSpec kGeoradiusRoArgs[] = {key_arg(),
                                        double_arg("longitude"),
                                        double_arg("latitude"),
                                        double_arg("radius"),
                                        one_of("unit", kUnits),
                                        optional(word_arg("withcoord", "WITHCOORD")),
                                        optional(word_arg("withdist", "WITHDIST")),
                                        optional(word_arg("withhash", "WITHHASH")),
                                        optional(block_arg("count", kGeoradiusCount)),
                                        optional(one_of("order", kGeosearchOrder))};
constexpr HistoryEntry kGeoradiusRoHistory[] = {{"6.2.0", "The option `ANY` of `COUNT`."}};
constexpr CommandSpec kGeoradiusRo{
    .name = "GEORADIUS_RO",
    .summary = "Returns the places within a circle around a point.",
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

void georadiusbymember(Call& call) { search(call, {.from = SearchKind::From::kMember, .may_store = true}); }

constexpr ArgSpec kGeoradiusbymemberArgs[] = {
    key_arg(),
    text_arg("member"),
    double_arg("radius"),
    one_of("unit", kUnits),
    optional(word_arg("withcoord", "WITHCOORD")),
    optional(word_arg("withdist", "WITHDIST")),
    optional(word_arg("withhash", "WITHHASH")),
    optional(block_arg("count", kGeosearchCount)),
    optional(one_of("order", kGeosearchOrder)),
    optional(ArgSpec{.name = "key", .type = ArgType::kKey, .token = "STORE", .key_spec = 1}),
    optional(ArgSpec{.name = "key", .type = ArgType::kKey, .token = "STOREDIST", .key_spec = 2})};
constexpr HistoryEntry kGeoradiusbymemberHistory[] = {{"7.0.0", "Names of units may be in upper case."}};
constexpr CommandSpec kGeoradiusbymember{
    .name = "GEORADIUSBYMEMBER",
    .summary = "Returns or stores the places within a circle around a place.",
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
    .history = kGeoradiusbymemberHistory,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments",
    .handler = georadiusbymember,
    .find_movable_keys = find_radius_keys,
};

void georadiusbymember_ro(Call& call) { search(call, {.from = SearchKind::From::kMember}); }

constexpr ArgSpec kGeoradiusbymemberRoArgs[] = {key_arg(),
                                                text_arg("member"),
                                                double_arg("radius"),
                                                one_of("unit", kUnits),
                                                optional(word_arg("withcoord", "WITHCOORD")),
                                                optional(word_arg("withdist", "WITHDIST")),
                                                optional(word_arg("withhash", "WITHHASH")),
                                                optional(block_arg("count", kGeosearchCount)),
                                                optional(one_of("order", kGeosearchOrder))};
constexpr CommandSpec kGeoradiusbymemberRo{
    .name = "GEORADIUSBYMEMBER_RO",
    .summary = "Returns the places within a circle around a place.",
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
