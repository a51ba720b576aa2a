#include "blocking_client.h"

#include <cstdlib>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/resp/reply_errors.h>
#include <skein/resp/request_text.h>

#include <skein/server/config_files.h>
#include <skein/server/dry_start.h>

namespace skein {

Result<Login> parse_login(const std::string& named, const Settings& settings) {
  // Only an @ before the first colon ends a user name. A later one introduces the cluster bus port.
  const std::size_t at = std::string_view(named).substr(0, named.find(':')).find('@');
  const auto address = parse_server_address(at != std::string::npos ? named.substr(at + 1) : named);
  if (!address) return address.error();
  const char* const given = std::getenv("REDISCLI_AUTH");
  Login login{*address, at != std::string::npos ? named.substr(0, at) : "",
              given != nullptr ? given : settings.requirepass};
  // masteruser is the last choice, because it rarely has the necessary ACL permissions.
  if (login.user.empty() && login.password.empty()) {
    login.user = settings.masteruser;
    login.password = settings.masterauth;
  }
  if (address->port == settings.tls_port || (settings.tls_replication && address->port != settings.port)) {
    if (auto entered = DiskConfigFiles().enter_directory(settings.dir.empty() ? "." : settings.dir); !entered)
      return entered.error().within(settings.dir);
    auto certificates = read_certificates(settings);
    if (!certificates) return certificates.error();
    login.tls = std::move(*certificates);
  }
  return login;
}

void append_command(std::string& bytes, const BlockingClient::Words& words) {
  request_text::append_head(bytes, '*', words.size());
  for (const std::string_view word : words) request_text::append_word(bytes, word);
}

Result<void> BlockingClient::connect(const Login& login, const ServerAddress& address) {
  constexpr seconds kConnectTimeout{10};
  if (login.tls != nullptr) Tls::of(loop_.get_executor()).use(login.tls);
  if (!client_.connect_blocking(address.host, address.port, {.uses_tls = login.tls != nullptr},
                                read_boot_clock() + kConnectTimeout)) {
    if (client_.failure() == RespClient::Failure::kResolve) return Error("cannot resolve the host name");
    if (client_.failure() == RespClient::Failure::kHandshake) return Error("the TLS handshake failed");
    return Error("the connection was refused or timed out");
  }
  if (login.password.empty()) return {};
  const auto replies =
      ask({login.user.empty() ? Words{"AUTH", login.password} : Words{"AUTH", login.user, login.password}});
  if (!replies) return replies.error();
  // A server without a password rejects AUTH but still executes commands.
  const Reply& reply = replies->front();
  if (reply.kind != Reply::Kind::kError || reply.text.starts_with("ERR AUTH")) return {};
  return Error("AUTH failed with " + quote(reply.text));
}

Error BlockingClient::lost_connection() const {
  return Error(has_replied_ ? "the connection was lost or timed out. See that server's log"
                            : "the connection was lost or timed out; check whether that port requires TLS");
}

Result<void> BlockingClient::send(std::string_view bytes) {
  if (!client_.send_blocking(bytes, {}, read_boot_clock() + timeout_)) return lost_connection();
  return {};
}

Result<std::string_view> BlockingClient::read() {
  const std::string_view input = client_.read_blocking(buffer_, read_boot_clock() + timeout_);
  if (input.empty()) return lost_connection();
  return input;
}

Result<std::vector<Reply>> BlockingClient::receive(std::size_t count) {
  const MonoTime deadline = read_boot_clock() + timeout_;
  std::vector<Reply> replies;
  while (replies.size() < count) {
    const std::string_view input = client_.read_blocking(buffer_, deadline);
    if (input.empty()) return lost_connection();
    const auto parsed = reader_.read(input, [&](const Reply& reply) { replies.push_back(reply); });
    if (!parsed) return parsed.error().within("the server sent an invalid reply");
    has_replied_ = true;
  }
  return replies;
}

Result<std::vector<Reply>> BlockingClient::ask(const std::vector<Words>& requests) {
  std::string bytes;
  for (const Words& words : requests) append_command(bytes, words);
  if (auto sent = send(bytes); !sent) return sent.error();
  return receive(requests.size());
}

Result<Reply> BlockingClient::call(const Words& request) {
  auto replies = ask({request});
  if (!replies) return replies.error();
  if (replies->front().kind == Reply::Kind::kError)
    return Error(fmt::format("{} failed with {}", request[0], errors::shown(replies->front().text, 512)));
  return std::move(replies->front());
}

}  // namespace skein
