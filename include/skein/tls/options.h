// What the `tls-*` directives say, for a layer that knows no configuration.
#pragma once

#include <string>

#include <skein/base/time.h>

namespace skein {

struct TlsOptions {
  struct Identity {
    std::string certificate_file;  // the node's own certificate first, then those that lead to the authority
    std::string key_file;
    std::string key_password;
  };
  Identity server;
  Identity client;  // shown to servers that this node calls; without a file the server's is
  std::string authorities_file;
  std::string authorities_folder;
  bool needs_authorities = true;  // some peer's certificate will be judged
  std::string dh_parameters_file;
  std::string protocols;
  std::string ciphers;       // up to TLS 1.2
  std::string ciphersuites;  // of TLS 1.3
  bool prefers_server_ciphers = false;
  bool verifies_host = false;
  bool caches_sessions = true;
  int session_cache_size = 0;  // 0: no limit
  seconds session_timeout{300};
};

}  // namespace skein
