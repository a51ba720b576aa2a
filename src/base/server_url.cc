#include <skein/base/server_url.h>

#include <charconv>
#include <memory>

#include <skein/base/text.h>

namespace skein {

namespace {

constexpr std::string_view kSchemeEnd = "://";

std::optional<std::string> decode_percent_escapes(std::string_view text) {
  std::string decoded;
  while (text.contains('%')) {
    decoded += take_until('%', text);
    const std::string_view digits = text.substr(0, 2);
    unsigned char byte = 0;
    const char* const end = std::to_address(digits.end());
    if (digits.size() != 2 || std::from_chars(std::to_address(digits.begin()), end, byte, 16).ptr != end)
      return std::nullopt;
    decoded += static_cast<char>(byte);
    text.remove_prefix(2);
  }
  return decoded.append(text);
}

Result<ServerUrl> parse_user_and_address(std::string_view text) {
  // Only an @ before the first colon ends a user name. A later one introduces the cluster bus port.
  const std::size_t at = text.substr(0, text.find(':')).find('@');
  const bool has_user = at != std::string_view::npos;
  const auto address = parse_server_address(has_user ? text.substr(at + 1) : text);
  if (address) return ServerUrl{.address = *address, .user = std::string(has_user ? text.substr(0, at) : "")};
  if (!has_user && text.contains('@'))
    return Error("the address must have the form [user@]host:port, or be a redis:// or rediss:// URL");
  return address.error();
}

Result<ServerAddress> parse_url_host(std::string_view text) {
  const bool is_bracketed = text.starts_with('[');
  const bool has_port = is_bracketed ? !text.ends_with(']') : text.contains(':');
  auto address = parse_server_address(std::string(text) + (has_port ? "" : ":6379"));
  if (address && address->host.contains(':') == is_bracketed) return address;
  return Error("the URL must have the form redis[s]://[user[:password]@]host[:port][/database]");
}

}  // namespace

Result<ServerUrl> parse_server_url(std::string_view text) {
  const std::size_t scheme_size = text.find(kSchemeEnd);
  if (scheme_size == std::string_view::npos) return parse_user_and_address(text);
  const bool uses_tls = equals_ignore_case(text.substr(0, scheme_size), "rediss");
  if (!uses_tls && !equals_ignore_case(text.substr(0, scheme_size), "redis"))
    return Error("a URL must start with redis:// or rediss://");
  text.remove_prefix(scheme_size + kSchemeEnd.size());
  if (text.contains('?')) return Error("the URL cannot have a query. In a password, write ? as %3F");

  ServerUrl url{.scheme = uses_tls ? ServerUrl::Scheme::kRediss : ServerUrl::Scheme::kRedis};
  // The last @ counts, because generated passwords often have an unescaped / or @.
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    std::string_view credentials = text.substr(0, at);
    const auto user = decode_percent_escapes(take_until(':', credentials));
    const auto password = decode_percent_escapes(credentials);
    if (!user || !password) return Error("the URL's user or password has an invalid escape. Write % as %25");
    url.user = *user;
    url.password = *password;
    text.remove_prefix(at + 1);
  }
  const auto address = parse_url_host(take_until('/', text));
  if (!address) return address.error();
  url.address = *address;
  if (text.empty()) return url;
  const std::uint64_t database = parse_uint64(text).value_or(UINT64_MAX);
  if (database > INT32_MAX) return Error("the URL's path must be the number of a database");
  url.database = static_cast<int>(database);
  return url;
}

}  // namespace skein
