#include "blocking_client.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/config/parse.h>
#include <skein/resp/reply_errors.h>
#include <skein/resp/request_text.h>

#include <skein/server/config_files.h>
#include <skein/server/dry_start.h>

namespace skein {

Result<Login> parse_login(const std::string& named, const LoadedConfig& loaded,
                          const char* password_variable) {
  const Settings& settings = loaded.config.settings();
  // Only an @ before the first colon ends a user name. A later one introduces the cluster bus port.
  const std::size_t at = std::string_view(named).substr(0, named.find(':')).find('@');
  const auto address = parse_server_address(at != std::string::npos ? named.substr(at + 1) : named);
  if (!address && at == std::string::npos && named.find('@') != std::string::npos)
    return Error(fmt::format("the address must have the form [user@]host:port. A password belongs in {}",
                             password_variable));
  if (!address) return address.error();
  const char* const given = std::getenv(password_variable);
  Login login{*address, at != std::string::npos ? named.substr(0, at) : "",
              given != nullptr ? given : settings.requirepass};
  // masteruser is the last choice, because it rarely has the necessary ACL permissions.
  if (login.user.empty() && login.password.empty()) {
    login.user = settings.masteruser;
    login.password = settings.masterauth;
  } else if (given == nullptr &&
             (login.user.empty() ||
              login.user == (settings.masteruser.empty() ? "default" : settings.masteruser))) {
    // After CLUSTER APPLY or ACL SETUSER has changed the password, the file keeps its old requirepass.
    login.fallback_user = settings.masteruser;
    login.fallback_password = settings.masterauth;
  }
  if (given == nullptr) login.unset_variable = password_variable;
  // The default of `port` says nothing about the server, whose TLS port may be 6379.
  const bool names_port =
      std::ranges::any_of(loaded.lines, [](const SettingLine& line) { return line.row->name == "port"; });
  const bool is_plain_port = names_port && address->port == settings.port;
  if (address->port == settings.tls_port || (settings.tls_replication && !is_plain_port)) {
    login.may_be_plain_port = address->port == settings.port && address->port != settings.tls_port;
    if (auto entered = DiskConfigFiles().enter_directory(settings.dir.empty() ? "." : settings.dir); !entered)
      return entered.error().within(settings.dir);
    auto certificates = read_certificates(settings);
    if (!certificates) return certificates.error();
    login.tls = std::move(*certificates);
  }
  return login;
}

Result<void> BlockingClient::connect(const Login& login, const ServerAddress& address) {
  constexpr seconds kConnectTimeout{10};
  if (login.tls != nullptr) Tls::of(loop_.get_executor()).use(login.tls);
  client_.read_replies(kLargestReply, kMostReplyParts);
  if (!client_.connect_blocking(address.host, address.port, {.uses_tls = login.tls != nullptr},
                                read_boot_clock() + kConnectTimeout)) {
    if (!login.may_be_plain_port || address != login.address) return last_error();
    return Error(fmt::format("{} (if that port does not use TLS, add `port {}` to the configuration)",
                             last_error().message(), address.port));
  }
  const auto log_in = [&](const std::string& user, const std::string& password) {
    return client_.log_in_blocking(user, password, read_boot_clock() + timeout_);
  };
  const auto is_rejected = [&] { return client_.failure() == RespClient::Failure::kLogin; };
  if (!log_in(login.user, login.password) && !(is_rejected() && !login.fallback_password.empty() &&
                                               log_in(login.fallback_user, login.fallback_password))) {
    if (!is_rejected() || login.unset_variable.empty()) return last_error();
    return Error(fmt::format(
        "{} (CLUSTER APPLY and ACL SETUSER do not update requirepass in a configuration file; put the current password in {})",
        client_.why(), login.unset_variable));
  }
  has_replied_ = !login.password.empty();
  return {};
}

Error BlockingClient::last_error() const {
  using Failure = RespClient::Failure;
  if (client_.failure() != Failure::kRead && client_.failure() != Failure::kWrite)
    return Error(client_.why());
  return Error(client_.why() +
               (has_replied_ ? ". See that server's log" : "; check whether that port requires TLS"));
}

Result<void> BlockingClient::send(std::string_view bytes) {
  if (!client_.send_blocking(bytes, {}, read_boot_clock() + timeout_)) return last_error();
  return {};
}

Result<std::string_view> BlockingClient::read() {
  const std::string_view input = client_.read_blocking(buffer_, read_boot_clock() + timeout_);
  if (input.empty()) return last_error();
  return input;
}

Result<std::vector<Reply>> BlockingClient::receive(std::size_t count) {
  std::vector<Reply> replies;
  if (!client_.receive_blocking(replies, count, buffer_, read_boot_clock() + timeout_)) return last_error();
  has_replied_ = true;
  return replies;
}

Result<std::vector<Reply>> BlockingClient::ask(const std::vector<Words>& requests) {
  std::string bytes;
  for (const Words& words : requests) request_text::append(bytes, words);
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
