// The values of the `tls-*` directives, copied here so that the TLS layer does not depend on the config
// layer.
#pragma once

#include <string>
#include <vector>

#include <skein/base/time.h>

namespace skein {

struct TlsOptions {
  struct Identity {
    std::string certificate_file;  // Holds this node's certificate, followed by any intermediate CAs.
    std::string key_file;
    std::string key_password;
  };
  Identity server;
  Identity client;  // Used for outgoing connections. If it has no certificate, `server` is used instead.
  std::string ca_file;
  std::string ca_directory;
  bool needs_ca = true;  // True if peer certificates will be verified, which requires a CA.
  std::string dh_parameters_file;
  std::string protocols;
  std::string ciphers;       // The cipher list for TLS 1.2 and earlier.
  std::string ciphersuites;  // The cipher suites for TLS 1.3.
  bool prefers_server_ciphers = false;
  bool verifies_host = false;  // Every dialed name or IP address must match the server's certificate.
  bool verifies_name_with_public_cas = false;  // A dialed name must match if many CAs are trusted.
  bool caches_sessions = true;
  int session_cache_size = 0;  // The maximum number of cached TLS sessions, or 0 for no limit.
  seconds session_timeout{300};
};

// How a tool verifies servers, beyond its TlsOptions.
struct TlsTrust {
  std::vector<std::string> ca_files{};  // These CAs are trusted together with the configured ones.
  bool verifies_host = false;           // It overrides `tls-verify-host`.
  bool is_insecure = false;             // Every certificate is accepted.
};

}  // namespace skein
