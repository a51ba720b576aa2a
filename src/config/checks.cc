#include "checks.h"

#include <skein/base/host_text.h>
#include <skein/base/relocator.h>
#include <skein/base/text.h>
#include <skein/config/settings.h>
#include <skein/config/title.h>

#include <algorithm>
#include <clocale>
#include <string>

namespace skein {

namespace {

Result<void> must_be_a_plain_name(std::string_view text, const std::string& directive,
                                  const std::string& what) {
  if (text.find('/') == std::string_view::npos) return {};
  return Error(directive + " can't be a path, just a " + what);
}

bool has_word(std::string_view text, std::string_view word) {
  const std::string padded = " " + to_lower(text) + " ";
  return padded.find(" " + std::string(word) + " ") != std::string::npos;
}

bool requires_bus_secret(const Settings& settings) {
  const bool has_secret = !settings.cluster_secret.empty() || !settings.cluster_secret_file.empty();
  return has_secret && settings.cluster_secret_mode == ClusterSecretMode::kRequire;
}

}  // namespace

Result<void> check_title(std::string_view text) {
  if (!text.empty() && expand_title(text, TitleFacts{})) return {};
  return Error("template format is invalid or contains unknown variables");
}

Result<void> check_shutdown_words(std::string_view text) {
  if (!has_word(text, "save") || !has_word(text, "nosave")) return {};
  return Error("shutdown options SAVE and NOSAVE can't be used simultaneously");
}

Result<void> check_locale(std::string_view text) {
  if (text.empty()) return {};
  const locale_t found = ::newlocale(LC_COLLATE_MASK, std::string(text).c_str(), nullptr);
  if (found == nullptr) return Error("Invalid locale name");
  ::freelocale(found);
  return {};
}

Result<void> check_ipv4(std::string_view text) {
  if (text.empty() || (is_ip_address(text) && text.find(':') == std::string_view::npos)) return {};
  return Error("Invalid IPv4 address");
}

Result<void> check_ipv6(std::string_view text) {
  if (text.empty() || (is_ip_address(text) && text.find(':') != std::string_view::npos)) return {};
  return Error("Invalid IPv6 address");
}

Result<void> check_activedefrag(std::string_view text) {
  if (!equals_ignore_case(text, "yes") || Relocator::is_supported()) return {};
  return Error(
      "Active defragmentation cannot be enabled: it requires a Redis server compiled with a modified "
      "Jemalloc like "
      "the one shipped by default with the Redis source distribution");
}

Result<void> check_dbfilename(std::string_view text) {
  return must_be_a_plain_name(text, "dbfilename", "filename");
}

Result<void> check_appendfilename(std::string_view text) {
  if (text.empty()) return Error("appendfilename can't be empty");
  return must_be_a_plain_name(text, "appendfilename", "filename");
}

Result<void> check_appenddirname(std::string_view text) {
  if (text.empty()) return Error("appenddirname can't be empty");
  return must_be_a_plain_name(text, "appenddirname", "dirname");
}

Result<void> check_hostname(std::string_view text) {
  // 255 characters is what the bus's ping extension and nodes.conf have room for.
  if (text.size() >= 256) return Error("Hostnames must be less than 256 characters");
  const bool fine = std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
  });
  if (!fine) return Error("Hostnames may only contain alphanumeric characters, hyphens or dots");
  return {};
}

Result<void> check_machine_name(std::string_view text) {
  if (text.size() > 255 || std::ranges::any_of(text, [](char c) { return c < ' ' || c > '~'; }))
    return Error("The name must consist of at most 255 printable ASCII characters");
  return {};
}

// The name appears in INFO and in Sentinel's events, whose fields are separated by commas and spaces.
Result<void> check_group_name(std::string_view text) {
  const auto is_allowed = [](char c) {
    return c > ' ' && c <= '~' && std::string_view(",\"'\\").find(c) == std::string_view::npos;
  };
  if (text.size() <= 128 && std::ranges::all_of(text, is_allowed)) return {};
  return Error(
      "a group name has at most 128 ASCII characters, without spaces, commas, quotes or backslashes");
}

Result<void> check_host(std::string_view text) {
  if (text.empty() || is_host_text(text)) return {};
  return Error("argument must be an address or a host name");
}

bool has_unauthenticated_bus(const Settings& settings) {
  const bool requires_tls = settings.tls_cluster && !settings.tls_cluster_accept_plain;
  return settings.is_on_bus() && !requires_bus_secret(settings) && !requires_tls;
}

Result<void> check_bus_protection(const Settings& settings) {
  if (!settings.cluster_bus_port_protected_mode || !has_unauthenticated_bus(settings)) return {};
  return Error(
      "the cluster bus would accept unauthenticated peers. Use tls-cluster without tls-cluster-accept-plain, or "
      "cluster-secret with cluster-secret-mode require, or set cluster-bus-port-protected-mode no");
}

Result<void> check_cluster_settings(const Settings& settings) {
  if (!settings.cluster_settings) return {};
  if (!settings.is_on_bus()) return Error("cluster-settings yes requires cluster-enabled yes or group-name");
  if (requires_bus_secret(settings)) return {};
  return Error(
      "cluster-settings yes requires cluster-secret or cluster-secret-file with cluster-secret-mode require, "
      "because any peer on the cluster bus can change the users");
}

}  // namespace skein
