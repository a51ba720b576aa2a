#include <skein/base/server_address.h>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/text.h>

namespace skein {

namespace {

// Returns 0 if `text` is not a valid port number.
std::uint16_t port_in(std::string_view text) {
  const auto number = parse_uint64(text);
  return number && *number <= UINT16_MAX ? static_cast<std::uint16_t>(*number) : 0;
}

std::uint16_t bus_port_above(std::uint16_t port) {
  return port + kBusPortAbove <= UINT16_MAX ? static_cast<std::uint16_t>(port + kBusPortAbove) : 0;
}

}  // namespace

std::string ServerAddress::text() const {
  const bool has_colon = host.find(':') != std::string::npos;
  return fmt::format("{}:{}{}", has_colon ? "[" + host + "]" : host, port,
                     bus_port == bus_port_above(port) ? "" : fmt::format("@{}", bus_port));
}

Result<ServerAddress> parse_server_address(std::string_view text) {
  const Error malformed(fmt::format("{} is not host:port or host:port@bus-port",
                                    quote(without_credentials(text).substr(0, 300))));
  const std::size_t at = text.find('@');
  const std::string_view front = text.substr(0, at);
  const std::size_t colon = front.rfind(':');
  if (colon == std::string_view::npos) return malformed;
  std::string_view host = front.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::uint16_t port = port_in(front.substr(colon + 1));
  const std::uint16_t bus_port = at == std::string_view::npos ? 0 : port_in(text.substr(at + 1));
  if (!is_host_text(host) || port == 0 || (at != std::string_view::npos && bus_port == 0)) return malformed;
  if (host.find_first_of(":[]") != std::string_view::npos && !is_ip_address(host)) return malformed;
  return ServerAddress{std::string(host), port, bus_port != 0 ? bus_port : bus_port_above(port)};
}

Result<ServerAddress> parse_seed(std::string_view text) {
  auto seed = parse_server_address(text);
  if (!seed || seed->bus_port != 0) return seed;
  return Error(fmt::format("{} has no bus port, and port + {} is out of range: use host:port@bus-port", text,
                           kBusPortAbove));
}

std::string without_credentials(std::string_view address) {
  // A URL has no bus port, but its query may have a password.
  const bool is_url = address.contains("://");
  if (is_url && address.contains('?')) return std::string(address.substr(0, address.find("://"))) + "://...";
  std::size_t at = address.rfind('@');
  if (!is_url && at != std::string_view::npos && parse_uint64(address.substr(at + 1)))
    at = address.substr(0, at).rfind('@');
  return at == std::string_view::npos ? std::string(address) : "..." + std::string(address.substr(at));
}

}  // namespace skein
