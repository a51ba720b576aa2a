#include "search_options.h"

#include <skein/base/text.h>
#include <skein/keyspace/zset_entry.h>
#include <skein/resp/key_errors.h>

#include "family.h"

namespace skein {

namespace {

class GeoSearchParser {
 public:
  GeoSearchParser(Call& call, const GeoSearchKind& kind, const Entry* source)
      : call_(call), kind_(kind), source_(source) {}

  std::optional<GeoSearchOptions> read() {
    std::size_t at = 2;
    if (kind_.stores) {
      options_.target_at = 1;
      at = 3;
    }
    if (kind_.from != GeoSearchKind::From::kOptions) {
      const bool is_read =
          kind_.from == GeoSearchKind::From::kPoint ? read_centre(at) : read_centre_member(at);
      at += kind_.from == GeoSearchKind::From::kPoint ? 2 : 1;
      // GEORADIUSBYMEMBER does not validate the radius if the key does not exist.
      const bool is_needed = kind_.from == GeoSearchKind::From::kPoint || source_ != nullptr;
      if (!is_read || (is_needed && !read_radius(at))) return std::nullopt;
      at += 2;
      options_.has_shape = true;
    }
    for (; at < call_.size(); ++at) {
      if (!read_option(at)) return std::nullopt;
    }
    if (!validate()) return std::nullopt;
    // COUNT without ANY implies ASC, so that the nearest members are returned.
    if (options_.count != 0 && options_.order == GeoSearchOptions::Order::kNone && !options_.any)
      options_.order = GeoSearchOptions::Order::kNearest;
    return options_;
  }

 private:
  bool refuse(std::string_view error) {
    call_.reply.error(error);
    return false;
  }
  [[nodiscard]] bool has_more(std::size_t at, std::size_t count) const { return call_.size() - at > count; }

  bool read_centre(std::size_t at) {
    const auto point = read_point(call_, at);
    if (point) options_.area.centre = *point;
    options_.has_centre = true;
    return point.has_value();
  }
  bool read_centre_member(std::size_t at) {
    options_.has_centre = true;
    if (source_ == nullptr) return true;
    const auto score = ZsetView(*source_).score(call_.arg(at));
    if (!score) return refuse(errors::kNoSuchGeoMember);
    options_.area.centre = geo::decode(geo::code_of(*score));
    return true;
  }
  bool read_radius(std::size_t at) {
    const auto radius = read_float(call_, at, "ERR need numeric radius");
    if (!radius) return false;
    if (*radius < 0) return refuse("ERR radius cannot be negative");
    const auto unit = read_distance_unit(call_, at + 1);
    if (!unit) return false;
    options_.unit = *unit;
    options_.area.radius = *radius * *unit;
    return true;
  }
  bool read_box(std::size_t at) {
    const auto width = read_float(call_, at, "ERR need numeric width");
    const auto height = width ? read_float(call_, at + 1, "ERR need numeric height") : std::nullopt;
    if (!height) return false;
    if (*width < 0 || *height < 0) return refuse("ERR height or width cannot be negative");
    const auto unit = read_distance_unit(call_, at + 2);
    if (!unit) return false;
    options_.unit = *unit;
    options_.area.is_box = true;
    options_.area.width = *width * *unit;
    options_.area.height = *height * *unit;
    return true;
  }

  // Parses Valkey 9's BYPOLYGON option, which is accepted only from a primary or the AOF. Advances `at` to
  // the last coordinate.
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
    options_.area = geo::polygon_of(std::move(corners));
    return options_.has_centre = options_.has_shape = true;
  }

  // Parses the option at argument `at`, and advances `at` to the option's last argument.
  bool read_option(std::size_t& at) {
    const auto is = [&](std::string_view word) { return call_.is_word(at, word); };
    if (is("withdist")) return options_.with_distance = true;
    if (is("withhash")) return options_.with_hash = true;
    if (is("withcoord")) return options_.with_coord = true;
    if (is("any")) return options_.any = true;
    if (is("asc") || is("desc")) {
      options_.order = is("asc") ? GeoSearchOptions::Order::kNearest : GeoSearchOptions::Order::kFarthest;
      return true;
    }
    if (is("count") && has_more(at, 1)) {
      const auto count = call_.integer(++at);
      if (!count) return false;
      if (*count <= 0) return refuse(errors::kCountTooSmall);
      options_.count = static_cast<std::size_t>(*count);
      return true;
    }
    if (kind_.from == GeoSearchKind::From::kOptions) return read_area_option(at);
    if (kind_.may_store && (is("store") || is("storedist")) && has_more(at, 1)) {
      options_.stores_distance = is("storedist");
      options_.target_at = ++at;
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
    if (is("fromlonlat") && has_more(at, 2) && (!options_.has_centre || is_from_point_)) {
      at += 2;
      is_from_point_ = true;
      return read_centre(value);
    }
    if (is("byradius") && has_more(at, 2) && !options_.area.is_box) {
      at += 2;
      options_.has_shape = true;
      return read_radius(value);
    }
    if (is("bybox") && has_more(at, 3) && (!options_.has_shape || options_.area.is_box)) {
      at += 3;
      options_.has_shape = true;
      return read_box(value);
    }
    if (call_.origin == CallOrigin::kPrimary && is("bypolygon") && has_more(at, 1)) return read_polygon(at);
    if (kind_.stores && is("storedist")) return options_.stores_distance = true;
    return refuse(errors::kSyntax);
  }

  bool validate() {
    if (options_.target_at != 0 && (options_.with_distance || options_.with_hash || options_.with_coord))
      return refuse(fmt::format("ERR {} is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                                kind_.stores ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"));
    const std::string_view name = errors::shown(call_.arg(0));
    if (!options_.has_centre)
      return refuse(fmt::format("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {}", name));
    if (!options_.has_shape)
      return refuse(fmt::format("ERR exactly one of BYRADIUS and BYBOX can be specified for {}", name));
    if (options_.any && options_.count == 0) return refuse("ERR the ANY argument requires COUNT argument");
    return true;
  }

  Call& call_;
  const GeoSearchKind& kind_;
  const Entry* source_;
  GeoSearchOptions options_;
  bool is_from_point_ = false;
};

}  // namespace

std::optional<GeoSearchOptions> read_geo_search(Call& call, const GeoSearchKind& kind, const Entry* source) {
  return GeoSearchParser(call, kind, source).read();
}

}  // namespace skein
