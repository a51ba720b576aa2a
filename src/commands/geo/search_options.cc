#include "search_options.h"

#include <skein/keyspace/zset_entry.h>
#include <skein/resp/key_errors.h>

#include "family.h"

namespace skein {

namespace {

class SearchReader {
 public:
  SearchReader(Call& call, const SearchKind& kind, const Entry* places)
      : call_(call), kind_(kind), places_(places) {}

  std::optional<GeoSearchOptions> read() {
    std::size_t at = 2;
    if (kind_.stores) {
      wish_.target_at = 1;
      at = 3;
    }
    if (kind_.from != SearchKind::From::kOptions) {
      const bool is_read = kind_.from == SearchKind::From::kPoint ? read_centre(at) : read_centre_member(at);
      at += kind_.from == SearchKind::From::kPoint ? 2 : 1;
      // GEORADIUSBYMEMBER does not validate the radius if the key does not exist.
      const bool is_needed = kind_.from == SearchKind::From::kPoint || places_ != nullptr;
      if (!is_read || (is_needed && !read_radius(at))) return std::nullopt;
      at += 2;
      wish_.has_shape = true;
    }
    for (; at < call_.size(); ++at) {
      if (!read_option(at)) return std::nullopt;
    }
    if (!is_sound()) return std::nullopt;
    // COUNT without ANY implies ASC, so that the nearest members are returned.
    if (wish_.count != 0 && wish_.order == GeoSearchOptions::Order::kNone && !wish_.takes_any)
      wish_.order = GeoSearchOptions::Order::kNearest;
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
    wish_.area = geo::polygon_of(std::move(corners));
    return wish_.has_centre = wish_.has_shape = true;
  }

  // Parses the option at argument `at`, and advances `at` to the option's last argument.
  bool read_option(std::size_t& at) {
    const auto is = [&](std::string_view word) { return call_.is_word(at, word); };
    if (is("withdist")) return wish_.with_distance = true;
    if (is("withhash")) return wish_.with_code = true;
    if (is("withcoord")) return wish_.with_point = true;
    if (is("any")) return wish_.takes_any = true;
    if (is("asc") || is("desc")) {
      wish_.order = is("asc") ? GeoSearchOptions::Order::kNearest : GeoSearchOptions::Order::kFarthest;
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
  GeoSearchOptions wish_;
  bool is_from_point_ = false;
};

}  // namespace

std::optional<GeoSearchOptions> read_search(Call& call, const SearchKind& kind, const Entry* places) {
  return SearchReader(call, kind, places).read();
}

}  // namespace skein
