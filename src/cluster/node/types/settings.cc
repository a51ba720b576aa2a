#include <skein/cluster/node/types/settings.h>

namespace skein {

NodeAddress NodeSettings::announced_ports() const {
  // Without `announce_tls_port` the other one stands for the base port, and so for both kinds where they
  // share it.
  const bool stands_for_tls =
      announce_tls_port == 0 && announce_port != 0 && (is_base_tls() || tls_port == port);
  const std::uint16_t announced_tls = stands_for_tls ? announce_port : announce_tls_port;
  const std::uint16_t announced_plain = stands_for_tls && tls_port != port ? 0 : announce_port;
  const std::uint16_t plain = announced_plain != 0 ? announced_plain : port;
  const std::uint16_t tls = announced_tls != 0 && tls_port != 0 ? announced_tls : tls_port;
  NodeAddress address;
  address.port_is_tls = is_base_tls();
  address.port = address.port_is_tls ? tls : plain;
  address.other_port = address.port_is_tls ? plain : tls;
  address.bus_port = bus_port != 0 ? bus_port : static_cast<std::uint16_t>(base_port() + kBusPortAbove);
  if (announce_bus_port != 0) address.bus_port = announce_bus_port;
  return address;
}

}  // namespace skein
