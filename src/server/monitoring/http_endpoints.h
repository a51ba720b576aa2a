// Authorizes the HTTP requests on metrics-port, and serves the metrics, the health probes and the dashboard.
#pragma once

#include <optional>
#include <span>

#include "http_server.h"

namespace skein {

class Access;
class Dashboard;
class GroupGate;
class Keyspace;
class Services;
class ServiceStatus;

class HttpEndpoints {
 public:
  struct Parts {
    const Services& services;
    const Keyspace& keyspace;
    Access& access;
    const ServiceStatus& status;
    const GroupGate& group_gate;
    Dashboard& dashboard;
  };
  explicit HttpEndpoints(Parts parts) : parts_(parts) {}

  [[nodiscard]] HttpResponse answer(const HttpRequest& request, const HttpPeer& peer);

 private:
  [[nodiscard]] bool is_own_host(std::string_view host) const;
  // Authenticates the request and, unless `command` is empty, checks that the ACL user may run `command`.
  // Returns the HTTP error response, or nullopt if access is allowed.
  [[nodiscard]] std::optional<HttpResponse> authorize(const HttpRequest& request, const HttpPeer& peer,
                                                      std::span<const std::string_view> command);
  [[nodiscard]] std::string metrics() const;

  Parts parts_;
};

}  // namespace skein
