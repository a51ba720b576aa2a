#include "blocking_client.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/config/command_line.h>
#include <skein/config/parse.h>
#include <skein/resp/reply_errors.h>
#include <skein/resp/request_text.h>
#include <skein/tls/context.h>

#include <skein/server/config_files.h>
#include <skein/server/dry_start.h>

namespace skein {

namespace {

void choose_password(Login& login, const Settings& settings, const char* password_variable) {
  const char* const given = std::getenv(password_variable);
  login.password = given != nullptr ? given : settings.requirepass;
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
}

// Returns what to append to the error of a failed connection attempt.
std::string advise_on_connection(const Login& login, const ServerAddress& address, const Error& error) {
  const bool is_url = login.scheme != ServerUrl::Scheme::kNone;
  if (mentions(error, "hostname mismatch"))
    return is_url ? "; use a name that the certificate has, or skip all checks with --insecure"
                  : "; use a name that the certificate has, or set tls-verify-host no";
  if (mentions(error, "issuer certificate") || mentions(error, "self-signed"))
    return is_url ? "; name the server's CA with --cacert" : "; name the server's CA in tls-ca-cert-file";
  if (!login.may_be_plain_port || address != login.address) return {};
  return fmt::format(" (if that port does not use TLS, add `port {}` to the configuration)", address.port);
}

}  // namespace

Result<Login> parse_login(std::string_view named, const LoadedConfig& loaded, const VerifyOptions& verify,
                          LoginKind kind) {
  const Settings& settings = loaded.config.settings();
  const bool is_source = kind == LoginKind::kCopySource;
  const char* const password_variable = is_source ? "SKEIN_SOURCE_PASSWORD" : "REDISCLI_AUTH";
  const auto url = parse_server_url(named);
  if (!url && mentions(url.error(), "[user@]"))
    return Error(fmt::format("{}. A password belongs in {}", url.error().message(), password_variable));
  if (!url) return url.error();
  if (!is_source && url->database.value_or(0) != 0)
    return Error("only the source of --copy can name a database other than 0");
  Login login{.address = url->address,
              .user = url->user,
              .password = url->password,
              .scheme = url->scheme,
              .database = url->database,
              .named_host = url->address.host};
  if (login.password.empty()) choose_password(login, settings, password_variable);

  if (url->scheme == ServerUrl::Scheme::kRedis) return login;
  TlsTrust trust{.ca_files = verify.ca_files, .verifies_host = true, .is_insecure = verify.is_insecure};
  if (url->scheme == ServerUrl::Scheme::kNone) {
    // The default of `port` says nothing about the server, whose TLS port may be 6379.
    const bool names_port =
        std::ranges::any_of(loaded.lines, [](const SettingLine& line) { return line.row->name == "port"; });
    const std::uint16_t port = url->address.port;
    const bool is_plain_port = names_port && port == settings.port;
    if (port != settings.tls_port && (!settings.tls_replication || is_plain_port)) return login;
    login.may_be_plain_port = port == settings.port && port != settings.tls_port;
    trust = {};
  }
  if (auto entered = DiskConfigFiles().enter_directory(settings.dir.empty() ? "." : settings.dir); !entered)
    return entered.error().within(settings.dir);
  auto certificates = read_client_certificates(settings, trust);
  if (!certificates) return certificates.error();
  login.tls = std::move(*certificates);
  return login;
}

Result<void> BlockingClient::connect(const Login& login, const ServerAddress& address,
                                     const std::string& alias) {
  constexpr seconds kConnectTimeout{10};
  if (login.tls == nullptr) {
    silence_advice_ = "; check whether that port requires TLS";
  } else {
    const std::string& other = alias.empty() && address == login.address ? login.alias : alias;
    Tls::of(loop_.get_executor()).use(login.tls->for_server({address.host, other, login.named_host}));
    // With TLS 1.3, a server rejects the client's certificate only after the handshake.
    silence_advice_ = "; check whether that server accepts the client certificate";
    if (login.tls->client_certificate().file.empty())
      silence_advice_ = "; if that server requires a client certificate, set tls-cert-file and tls-key-file";
  }
  client_.read_replies(kLargestReply, kMostReplyParts);
  if (!client_.connect_blocking(address.host, address.port, {.uses_tls = login.tls != nullptr},
                                read_boot_clock() + kConnectTimeout))
    return Error(last_error().message() + advise_on_connection(login, address, last_error()));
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
  return Error(client_.why() + std::string(has_replied_ ? ". See that server's log" : silence_advice_));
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
