// A blocking connection to a server, for the offline tools.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/base/server_address.h>
#include <skein/net/resp_client.h>
#include <skein/net/tls.h>

namespace skein {

struct LoadedConfig;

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
};

// Parses [user@]host:port. The password comes from the environment variable or the settings. TLS is used for
// `tls-port`, and with `tls-replication yes` for every port except a `port` that the configuration names.
[[nodiscard]] Result<Login> parse_login(const std::string& named, const LoadedConfig& loaded,
                                        const char* password_variable = "REDISCLI_AUTH");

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

  Result<void> connect(const Login& login, const ServerAddress& address);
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
  asio::io_context loop_;
  RespClient client_{loop_.get_executor()};
  std::vector<char> buffer_ = std::vector<char>(kReadSize);
};

}  // namespace skein
