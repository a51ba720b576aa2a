#include <skein/net/bus_refusals.h>

namespace skein {

void BusRefusals::on_refused(const std::string& address, std::string_view why, MonoTime now) {
  if (addresses_.size() >= kMaxAddresses)
    std::erase_if(addresses_, [now](const auto& each) { return now - each.second.at > kRetention; });
  const auto known = addresses_.find(address);
  if (known == addresses_.end() && addresses_.size() >= kMaxAddresses) return;
  const bool is_repeated = known != addresses_.end() && now - known->second.at <= kRetention;
  addresses_[address] = {std::string(why), now, is_repeated};
}

std::vector<BusRefusals::Refusal> BusRefusals::repeated(MonoTime now) const {
  std::vector<Refusal> refusals;
  for (const auto& [address, last] : addresses_) {
    if (last.is_repeated && now - last.at <= kRetention) refusals.push_back({address, last.why});
  }
  return refusals;
}

}  // namespace skein
