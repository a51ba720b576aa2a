// Decides who may read what on metrics-port, and answers each path.
#pragma once

#include <optional>
#include <span>

#include "http_server.h"

namespace skein {

class Access;
class Dashboard;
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
    Dashboard& dashboard;
  };
  explicit HttpEndpoints(Parts parts) : parts_(parts) {}

  [[nodiscard]] HttpResponse answer(const HttpRequest& request, const HttpPeer& peer);

 private:
  [[nodiscard]] bool is_own_host(std::string_view host) const;
  // Returns the refusal, unless the request's user has logged in and may run `command`, if one is given.
  [[nodiscard]] std::optional<HttpResponse> authorize(const HttpRequest& request, const HttpPeer& peer,
                                                      std::span<const std::string_view> command);
  [[nodiscard]] std::string metrics() const;

  Parts parts_;
};

}  // namespace skein
