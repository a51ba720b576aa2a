#include <skein/base/host_text.h>

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

namespace skein {

namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool is_name_character(char c) {
  return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_' || c == '.';
}

bool is_number(std::string_view label) {
  return !label.empty() && std::all_of(label.begin(), label.end(), is_digit);
}

// Its last part is a number, which resolvers take for an address, or its first two are.
bool looks_like_an_address(std::string_view text) {
  if (is_number(text.substr(text.rfind('.') + 1))) return true;
  const auto first = text.find('.');
  if (first == std::string_view::npos) return false;
  const auto second = text.substr(first + 1);
  return is_number(text.substr(0, first)) && is_number(second.substr(0, second.find('.')));
}

bool is_private_ipv4(std::uint8_t first, std::uint8_t second) {
  return first == 10 || first == 127 || (first == 172 && second >= 16 && second < 32) ||
         (first == 192 && second == 168) || (first == 169 && second == 254) ||
         (first == 100 && second >= 64 && second < 128);
}

}  // namespace

bool is_ip_address(std::string_view text) {
  // What follows a zero byte would not be looked at.
  if (text.size() >= INET6_ADDRSTRLEN || text.find('\0') != std::string_view::npos) return false;
  std::array<char, INET6_ADDRSTRLEN> name{};
  std::copy(text.begin(), text.end(), name.begin());
  std::array<char, sizeof(in6_addr)> address;
  return inet_pton(AF_INET, name.data(), address.data()) == 1 ||
         inet_pton(AF_INET6, name.data(), address.data()) == 1;
}

bool is_private_address(std::string_view ip) {
  if (ip.starts_with('[')) ip = ip.substr(1, ip.find(']') - 1);
  if (std::ranges::count(ip, ':') == 1) ip = ip.substr(0, ip.find(':'));
  const std::string text(ip.substr(0, ip.find('%')));  // A link-local address may name its interface.
  std::array<std::uint8_t, sizeof(in6_addr)> bytes{};
  if (inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return is_private_ipv4(bytes[0], bytes[1]);
  if (inet_pton(AF_INET6, text.c_str(), bytes.data()) != 1) return false;
  constexpr std::array<std::uint8_t, 12> kMappedIpv4{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  if (std::equal(kMappedIpv4.begin(), kMappedIpv4.end(), bytes.begin()))
    return is_private_ipv4(bytes[12], bytes[13]);
  // The ranges are fc00::/7 and fe80::/10.
  return text == "::1" || (bytes[0] & 0xfe) == 0xfc || (bytes[0] == 0xfe && (bytes[1] & 0xc0) == 0x80);
}

bool is_host(std::string_view text) {
  if (is_ip_address(text)) return true;
  // A hyphen in front would be an option of the commands that cures consist of.
  if (text.empty() || text.size() > kMaxHostText || text.front() == '-') return false;
  return std::all_of(text.begin(), text.end(), is_name_character) && !looks_like_an_address(text);
}

}  // namespace skein
