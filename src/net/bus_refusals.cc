#include <skein/net/bus_refusals.h>

namespace skein {

void BusRefusals::on_refused(const std::string& place, std::string_view why, MonoTime now) {
  if (places_.size() >= kMostPlaces)
    std::erase_if(places_, [now](const auto& each) { return now - each.second.at > kRemembered; });
  const auto known = places_.find(place);
  if (known == places_.end() && places_.size() >= kMostPlaces) return;
  const bool is_repeated = known != places_.end() && now - known->second.at <= kRemembered;
  places_[place] = {std::string(why), now, is_repeated};
}

std::vector<BusRefusals::Told> BusRefusals::standing(MonoTime now) const {
  std::vector<Told> told;
  for (const auto& [place, last] : places_) {
    if (last.is_repeated && now - last.at <= kRemembered) told.push_back({place, last.why});
  }
  return told;
}

}  // namespace skein
