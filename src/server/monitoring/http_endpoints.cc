#include "http_endpoints.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/clock.h>
#include <skein/base/host_text.h>
#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/commands/cluster/cluster_info.h>
#include <skein/commands/reports/metrics.h>
#include <skein/config/config.h>
#include <skein/services/services.h>
#include <skein/session/access.h>
#include <skein/session/session.h>
#include <skein/stats/info_text.h>

#include "dashboard.h"
#include "roles/group_gate.h"
#include "status/service_status.h"

namespace skein {

namespace {

struct EmbeddedFile {
  std::string_view name;
  std::string_view content;
};
constexpr EmbeddedFile kDashboardFiles[] = {
#include <embedded_files.inc>
};

HttpResponse find_dashboard_file(std::string_view path) {
  const std::string_view name = path == "/" ? "index.html" : path.substr(path.starts_with('/') ? 1 : 0);
  const auto* const file = std::ranges::find(kDashboardFiles, name, &EmbeddedFile::name);
  if (file == std::end(kDashboardFiles))
    return {"404 Not Found", "The paths are /, /metrics, /healthz, /readyz and /primary\n"};
  const std::string_view type = name.ends_with(".html")  ? "text/html; charset=utf-8"
                                : name.ends_with(".css") ? "text/css; charset=utf-8"
                                : name.ends_with(".js")  ? "text/javascript; charset=utf-8"
                                                         : "image/svg+xml";
  return {.body = std::string(file->content), .content_type = type};
}

HttpResponse refuse_host() {
  return {
      "421 Misdirected Request",
      "Without a password, this port accepts only its own host names, to prevent DNS rebinding. Use an IP "
      "address, or add the name to metrics-hosts\n"};
}

HttpResponse ask_for_password() {
  return {.status = "401 Unauthorized",
          .body = "Log in as an ACL user, or as 'default' with the server's password\n",
          .extra_header = "WWW-Authenticate: Basic realm=\"Skein\", charset=\"UTF-8\"\r\n"};
}

}  // namespace

// Returns whether the Host header is an IP address or one of this server's names. This check prevents DNS
// rebinding: an attacker can point a domain at this server, but the browser then sends that domain as the
// Host.
bool HttpEndpoints::is_own_host(std::string_view host) const {
  const Settings& settings = parts_.services.config.settings();
  if (host.ends_with('.')) host.remove_suffix(1);
  const auto is = [&](std::string_view name) { return equals_ignore_case(name, host); };
  if (host.empty() || is_ip_address(host) || is("localhost") || is(settings.cluster_announce_hostname) ||
      std::ranges::any_of(settings.metrics_hosts, is))
    return true;
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 && is(name.data());
}

std::optional<HttpResponse> HttpEndpoints::authorize(const HttpRequest& request, const HttpPeer& peer,
                                                     std::span<const std::string_view> command) {
  Access& access = parts_.access;
  if (!peer.is_local && access.is_protected_from(peer.address))
    return HttpResponse{"403 Forbidden",
                        "protected-mode refuses other hosts until the default user has a password\n"};
  const MonoTime now = read_boot_clock();
  Session session(0, nullptr);
  session.address = peer.address;
  session.created = session.last_active = now;
  access.admit(session);
  bool has_own_login = false;
  if (const auto& given = request.credentials) {
    // A reverse proxy may forward its own login. As after a failed AUTH, the request then keeps the rights of
    // a client that has not logged in. An unknown user is not even tried, so that ACL LOG does not fill up.
    const std::string user = given->user.empty() ? "default" : given->user;
    if (!session.has_logged_in || access.users().find(user) != nullptr)
      has_own_login = access.log_in(session, user, given->password, read_clocks());
  }
  if (!session.has_logged_in) return ask_for_password();
  if (session.user->takes_any_password && !is_own_host(request.host)) return refuse_host();
  const Command* const needed = parts_.services.commands.resolve_original(command);
  if (needed != nullptr && check_permissions(*session.user, *needed, command).allows()) return std::nullopt;
  if (!has_own_login) return ask_for_password();
  return HttpResponse{"403 Forbidden",
                      fmt::format("This user needs the ACL rule +{}\n", fmt::join(command, "|"))};
}

HttpResponse HttpEndpoints::answer(const HttpRequest& request, const HttpPeer& peer) {
  if (request.path == "/healthz" || request.path == "/readyz" || request.path == "/primary") {
    // The probes show no data, so they need neither a login nor a known host name.
    if (request.path == "/healthz") return {.body = "ok\n"};
    if (request.path == "/primary") {
      if (parts_.group_gate.is_serving_primary()) return {.body = "primary\n"};
      return {"503 Service Unavailable", "not a serving primary\n"};
    }
    const Readiness readiness = parts_.status.readiness();
    return {readiness == Readiness::kReady ? "200 OK" : "503 Service Unavailable",
            fmt::format("{}\n", readiness_name(readiness))};
  }
  static constexpr std::array<std::string_view, 1> kInfo{"info"};
  static constexpr std::array<std::string_view, 2> kSummary{"cluster", "summary"};
  const bool needs_info = request.path == "/metrics" || parts_.services.sentinel != nullptr;
  if (auto refusal =
          authorize(request, peer, needs_info ? std::span<const std::string_view>(kInfo) : kSummary))
    return std::move(*refusal);
  if (request.path == "/metrics")
    return {.body = metrics(), .content_type = "text/plain; version=0.0.4; charset=utf-8"};
  if (request.path == "/status.json")
    return {.body = parts_.dashboard.status(), .content_type = "application/json"};
  return find_dashboard_file(request.path);
}

std::string HttpEndpoints::metrics() const {
  const Now now = read_clocks();
  MetricsText metrics;
  write_info_metrics(parts_.services, parts_.keyspace, now, metrics);
  if (shows_cluster(parts_.services)) {
    InfoText fields(metrics);
    write_cluster_info(parts_.services, parts_.keyspace, fields);
  }
  std::map<std::string, int> counts;
  for (const Diagnosis& finding : parts_.dashboard.own_findings(now))
    ++counts[format_labels({{"name", finding.name()}, {"severity", severity_name(finding.severity)}})];
  for (const auto& [labels, count] : counts)
    metrics.add(gauge("skein_doctor_finding"), "The current findings of CLUSTER DOCTOR", count, labels);
  return metrics.text();
}

}  // namespace skein
