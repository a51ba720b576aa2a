#include <skein/cluster/forming/seed_names.h>

#include <algorithm>
#include <set>
#include <utility>

#include <skein/base/text.h>

namespace skein::forming {

bool names_this_machine(std::string_view name, std::span<const std::string> own_names) {
  const auto without_domain = [](std::string_view host) { return host.substr(0, host.find('.')); };
  const auto matches = [&](std::string_view own) {
    return equals_ignore_case(without_domain(name), without_domain(own));
  };
  return matches("localhost") || std::ranges::any_of(own_names, matches);
}

std::vector<SeedView> choose_one_address_per_node(std::vector<SeedView> addresses) {
  if (addresses.empty()) return {};
  const auto is_ipv6 = [](const SeedView& view) { return view.ip.find(':') != std::string::npos; };
  std::set<std::string> ips_of_answering_machines;
  int ipv6_lead = 0;
  for (const SeedView& view : addresses) {
    if (!view.reply) continue;
    ipv6_lead += is_ipv6(view) ? 1 : -1;
    if (const auto& answer = view.reply->answer)
      ips_of_answering_machines.insert(answer->machine_ips.begin(), answer->machine_ips.end());
  }
  const bool prefers_ipv6 = ipv6_lead == 0 ? is_ipv6(addresses.front()) : ipv6_lead > 0;
  const auto is_preferred = [&](const SeedView& view) { return is_ipv6(view) == prefers_ipv6; };
  std::stable_partition(addresses.begin(), addresses.end(), is_preferred);

  std::vector<SeedView> nodes;
  std::set<NodeId> ids;
  for (SeedView& view : addresses) {
    const bool is_another_node = view.reply
                                     ? ids.insert(view.reply->id).second
                                     : is_preferred(view) && !ips_of_answering_machines.contains(view.ip);
    if (is_another_node) nodes.push_back(std::move(view));
  }
  // Sort by IP, so that round-robin DNS does not keep changing the text of a DOCTOR finding.
  std::ranges::sort(nodes, {}, &SeedView::ip);
  return nodes;
}

}  // namespace skein::forming
