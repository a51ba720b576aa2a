#include <skein/cluster/node/rules/recovery_points.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>

namespace skein {

namespace {

// This takes the place of the idle offset, where 0.2.0 ignores anything but a number.
constexpr std::string_view kProvenSuffix = "+proven";

}  // namespace

void RecoveryPoints::add(const Point& point) {
  if (points_.size() == kMaxPoints) points_.erase(points_.begin());
  points_.push_back(point);
}

bool RecoveryPoints::set_idle_until(const Generation& next, std::optional<ReplOffset> offset) {
  const auto point = std::ranges::find(points_, next, &Point::next);
  return point != points_.end() && std::exchange(point->idle_until, offset) != offset;
}

DataStamp RecoveryPoints::ranked(DataStamp data) const {
  for (auto point = points_.rbegin(); point != points_.rend(); ++point) {
    const auto id = VersionedId::decode(data.id);
    if (id && id->generation.first_of_series() == point->next && data.last_write <= point->idle_until)
      data = {point->id, std::min(data.offset, point->offset), std::min(data.last_write, point->offset)};
  }
  return data;
}

std::string RecoveryPoints::text() const {
  std::string encoded;
  for (const Point& point : points_) {
    encoded += fmt::format("{},{},{}{},", point.id.view(), point.offset.value, point.next.text(),
                           point.idle_until ? fmt::format("+{}", point.idle_until->value)
                                            : std::string(point.is_proven ? kProvenSuffix : ""));
  }
  return encoded;
}

RecoveryPoints RecoveryPoints::parse(std::string_view encoded) {
  const auto take_field = [&encoded] {
    const std::string_view field = encoded.substr(0, encoded.find(','));
    encoded.remove_prefix(std::min(encoded.size(), field.size() + 1));
    return field;
  };
  RecoveryPoints parsed;
  while (!encoded.empty()) {
    const auto id = ReplicationId::parse(take_field());
    const auto offset = parse_int64(take_field());
    const std::string_view last = take_field();
    const std::size_t plus = last.find('+');
    const auto next = Generation::parse(last.substr(0, plus));
    const auto idle = plus == std::string_view::npos ? std::nullopt : parse_int64(last.substr(plus + 1));
    if (id && offset && next)
      parsed.add({*id, ReplOffset{*offset}, *next, idle ? std::optional(ReplOffset{*idle}) : std::nullopt,
                  last.ends_with(kProvenSuffix)});
  }
  return parsed;
}

}  // namespace skein
