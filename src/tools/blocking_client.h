// A blocking connection to a server, for the offline tools.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/base/server_url.h>
#include <skein/net/resp_client.h>
#include <skein/net/tls.h>

#include "routes.h"

namespace skein {

struct LoadedConfig;
struct VerifyOptions;

// The server named on the command line, and how to log in there and at the other nodes of its cluster.
struct Login {
  ServerAddress address;
  std::string user{};
  std::string password{};
  std::shared_ptr<const TlsContext> tls{};  // It is null for plain TCP.
  // masteruser and masterauth, which are tried if the server rejects the configuration's requirepass.
  std::string fallback_user{};
  std::string fallback_password{};
  std::string_view unset_variable{};  // The environment variable that would override the settings' password.
  bool may_be_plain_port =
      false;  // TLS is used on the default `port`, which the configuration does not name.
  ServerUrl::Scheme scheme = ServerUrl::Scheme::kNone;
  std::optional<int> database{};  // The database in the URL.
  // The host on the command line, which any node's certificate may name. It stays when `address` is changed.
  std::string named_host{};
  std::string alias{};  // The NodeRoute::alias of `address`.
  std::shared_ptr<RouteFinder> routes = std::make_shared<RouteFinder>();
};

// Only the source of a copy has its own password variable, and may name a database other than 0.
enum class LoginKind : std::uint8_t { kServer, kCopySource };

// Parses [user@]host:port or a URL. The password comes from the URL, the environment or the settings, in that
// order. Without a URL's scheme, TLS is used for `tls-port`, and with `tls-replication yes` for every port
// except a `port` that the configuration names.
[[nodiscard]] Result<Login> parse_login(std::string_view named, const LoadedConfig& loaded,
                                        const VerifyOptions& verify, LoginKind kind = LoginKind::kServer);

[[nodiscard]] inline bool mentions(const Error& error, std::string_view text) {
  return error.message().find(text) != std::string::npos;
}

// Returns whether a command has failed because the server lacks it or the ACL user may not run it.
[[nodiscard]] inline bool is_unavailable_command(const Error& error) {
  return mentions(error, "NOPERM") || mentions(error, "unknown command");
}

class BlockingClient {
 public:
  using Words = std::vector<std::string_view>;

  // `timeout` limits each wait for the server.
  explicit BlockingClient(seconds timeout = seconds{10}) : timeout_(timeout) {}

  // `alias` is that of the NodeRoute.
  Result<void> connect(const Login& login, const ServerAddress& address, const std::string& alias = {});
  Result<std::vector<Reply>> ask(const std::vector<Words>& requests);
  // Sends one command, and turns an error reply into an error.
  Result<Reply> call(const Words& request);

  Result<void> send(std::string_view bytes);
  // Waits for at least `count` replies, and returns all that have arrived.
  Result<std::vector<Reply>> receive(std::size_t count);
  // Returns the next bytes of input. They stay valid until the next call.
  Result<std::string_view> read();
  // Returns whether the connection is unusable, as opposed to a command having failed.
  [[nodiscard]] bool has_failed() const {
    return client_.failure() && client_.failure() != RespClient::Failure::kLogin;
  }

 private:
  // The reply limits are high enough for a SCAN reply with very long keys.
  static constexpr std::size_t kLargestReply = std::size_t{256} << 20;
  static constexpr std::size_t kMostReplyParts = std::size_t{1} << 20;
  static constexpr std::size_t kReadSize = std::size_t{256} << 10;

  [[nodiscard]] Error last_error() const;

  seconds timeout_;
  bool has_replied_ = false;
  std::string_view silence_advice_;  // It is added if the connection fails before the first reply.
  asio::io_context loop_;
  RespClient client_{loop_.get_executor()};
  std::vector<char> buffer_ = std::vector<char>(kReadSize);
};

}  // namespace skein
