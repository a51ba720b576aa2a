// Interprets seeds that are DNS names. A name may stand for one node that has several addresses, or for many
// nodes, as the name of a headless service does.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/host_text.h>
#include <skein/cluster/forming/survey.h>

namespace skein::forming {

// Whether `name` is localhost, or one of `own_names` with or without a domain. The DNS answer for such a name
// does not grow to include other machines.
[[nodiscard]] bool names_this_machine(std::string_view name, std::span<const std::string> own_names);

// Reduces the IP addresses of one seed, given in the resolver's order, to one per node. An address that does
// not answer counts as a separate node, with two exceptions: it belongs to the machine of a node that does
// answer, or more nodes answer in the other address family (IPv4 or IPv6). If `addresses` is not empty,
// neither is the result.
[[nodiscard]] std::vector<SeedView> choose_one_address_per_node(std::vector<SeedView> addresses);

}  // namespace skein::forming
