#include <fmt/format.h>

#include <algorithm>

#include "own_address.h"
#include "state/node_editor.h"

#include <skein/base/host_text.h>

namespace skein::member {

namespace {

bool is_loopback(std::string_view ip) { return ip.starts_with("127.") || ip == "::1"; }

// Returns the only non-loopback bind address, or an empty string if there are several. If all are loopback
// addresses, returns the first.
std::string choose_bound(const std::vector<std::string>& bound) {
  std::string chosen;
  for (const std::string& ip : bound) {
    if (is_loopback(ip)) continue;
    if (!chosen.empty()) return {};
    chosen = ip;
  }
  return chosen.empty() ? bound.front() : chosen;
}

std::string_view host_in(std::string_view announce_ip) {
  return is_host(announce_ip) ? announce_ip : std::string_view();
}

}  // namespace

void OwnAddress::start() {
  uses_.rows.announce_self(announced_host());
  recheck_own_ip();
}

void OwnAddress::on_settings(std::string_view former_announce_ip) {
  if (!host_in(former_announce_ip).empty() && announced_host().empty()) uses_.rows.set_own_ip({});
  uses_.rows.announce_self(announced_host());
  if (former_announce_ip != settings_.announce_ip) recheck_own_ip();
}

std::string_view OwnAddress::announced_host() const { return host_in(settings_.announce_ip); }

void OwnAddress::set_own_ip(std::string_view ip) {
  is_confirmed_ = !ip.empty();
  if (ip == self().address.ip) return;
  uses_.rows.set_own_ip(ip);
  if (!ip.empty()) log(EventLevel::kWarning, fmt::format("IP address for this node updated to {}", ip));
  save_lazily();
}

void OwnAddress::recheck_own_ip() {
  is_confirmed_ = !announced_host().empty();
  if (!is_confirmed_ && !settings_.announce_ip.empty()) {
    log(EventLevel::kWarning,
        fmt::format("cluster-announce-ip is neither an IP address nor a host name of at most {} bytes: "
                    "ignoring it and using the address that peers connect to",
                    kMaxHostText));
  }
  const auto& bound = settings_.bound_ips;
  if (is_confirmed_ || self().address.ip.empty() || bound.empty()) return;
  const bool is_bound = std::find(bound.begin(), bound.end(), self().address.ip) != bound.end();
  set_own_ip(is_bound ? self().address.ip : choose_bound(bound));
}

void OwnAddress::learn_own_ip(const Arrival& arrival) {
  if (!announced_host().empty()) return;
  const auto ip = arrival.origin.local_ip;
  if (!is_ip_address(ip)) return;
  const std::string& own = self().address.ip;
  // While this node has no address, it adopts the one that any peer connected to, even an unverified peer.
  if (own.empty()) return set_own_ip(ip);
  const bool is_alone = topology_.node_count() == 1;
  const bool meets = arrival.packet.type == MessageType::kMeet && (is_alone || arrival.sender_is_settled);
  if (ip == own || meets) {
    if (meets || arrival.sender_is_settled) set_own_ip(ip);
    return;
  }
  // A node on several networks keeps its current address as long as some peer is connected to that address.
  if (!arrival.sender_is_settled || (is_loopback(ip) && !is_loopback(own))) return;
  bool is_reached = false;
  each_other([&](NodeIndex index) {
    is_reached = is_reached || (!links(index).in.is_none() && links(index).in_at == own);
  });
  if (!is_reached) set_own_ip(ip);
}

bool OwnAddress::is_own_endpoint(const NodeAddress& address) const {
  return is_confirmed_ && same_endpoint(address, self().address);
}

}  // namespace skein::member
