#include "check_runs.h"

#include <array>
#include <csignal>
#include <cstdlib>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/server_address.h>
#include <skein/base/text.h>
#include <skein/net/resp_client.h>
#include <skein/net/tls.h>
#include <skein/resp/request_text.h>
#include <skein/server/checking/config_check.h>
#include <skein/server/checking/takeover_check.h>

#include "config_files.h"
#include "dry_start.h"

namespace skein {

namespace {

constexpr seconds kCheckTimeout{10};
// The reply limits are high enough for a SCAN reply with very long keys.
constexpr std::size_t kLargestReply = std::size_t{256} << 20;
constexpr std::size_t kMostReplyParts = std::size_t{1} << 20;

// `here` is the directory in which the program was started; the checks change the working directory.
CheckedConfig check_on_disk(const CommandLine& command_line, const std::optional<std::string>& standard_input,
                            const std::string& here) {
  // Without a file, --check-takeover does not know how or where Skein will be started.
  const bool describes_start =
      command_line.task == CommandLine::Task::kCheckConfig || !command_line.config_file.empty();
  return check_config(
      command_line, standard_input, [&] { return std::make_unique<ConfigFilesFrom>(here); },
      [&](const LoadedConfig& loaded) {
        return describes_start ? dry_start(loaded, command_line, here) : Result<void>{};
      });
}

std::vector<std::string> warnings_of(const CheckedConfig& checked) {
  std::vector<std::string> lines;
  if (!checked.loaded) return lines;
  for (const ConfigNotice& warning : checked.loaded->warnings)
    lines.push_back(warning.origin.str() + ": " + warning.text);
  return lines;
}

// A blocking connection to the server that --check-takeover inspects.
class CheckedServer {
 public:
  // Connects and authenticates. TLS is used if a replica with these settings would use it.
  Result<void> connect(const ServerAddress& address, std::string_view user, const Settings& settings) {
    const bool uses_tls =
        address.port == settings.tls_port || (settings.tls_replication && address.port != settings.port);
    if (uses_tls) {
      if (auto entered = DiskConfigFiles().enter_directory(settings.dir); !entered)
        return entered.error().within(settings.dir);
      auto certificates = read_certificates(settings);
      if (!certificates) return certificates.error();
      Tls::of(loop_.get_executor()).use(std::move(*certificates));
    }
    const MonoTime deadline = read_boot_clock() + kCheckTimeout;
    if (client_.connect_blocking(address.host, address.port, {.uses_tls = uses_tls}, deadline))
      return log_in(user, settings);
    if (client_.failure() == RespClient::Failure::kResolve) return Error("cannot resolve the host name");
    if (client_.failure() == RespClient::Failure::kHandshake) return Error("the TLS handshake failed");
    return Error("the connection was refused or timed out");
  }

  Result<std::vector<Reply>> ask(const std::vector<AskedWords>& requests) {
    const Error silent("the connection was lost or timed out; check whether that port requires TLS");
    const MonoTime deadline = read_boot_clock() + kCheckTimeout;
    std::string bytes;
    for (const AskedWords& words : requests) {
      request_text::append_head(bytes, '*', words.size());
      for (const std::string_view word : words) request_text::append_word(bytes, word);
    }
    if (!client_.send_blocking(bytes, {}, deadline)) return silent;
    std::vector<Reply> replies;
    std::array<char, 65536> buffer;
    while (replies.size() < requests.size()) {
      const std::string_view input = client_.read_blocking(buffer, deadline);
      if (input.empty()) return silent;
      const auto read = reader_.read(input, [&](const Reply& reply) { replies.push_back(reply); });
      if (!read) return read.error().within("the server sent an invalid reply");
    }
    return replies;
  }

 private:
  Result<void> log_in(std::string_view user, const Settings& settings) {
    const char* const given = std::getenv("REDISCLI_AUTH");
    // masteruser is the last choice, because it rarely has the ACL permissions that the check needs.
    AskedWords words{"AUTH", given != nullptr ? std::string_view(given) : settings.requirepass};
    if (!user.empty()) {
      words.insert(words.begin() + 1, user);
    } else if (words[1].empty()) {
      words[1] = settings.masterauth;
      if (!settings.masteruser.empty()) words.insert(words.begin() + 1, settings.masteruser);
    }
    if (words.back().empty()) return {};
    const auto replies = ask({words});
    if (!replies) return replies.error();
    // A server without a password rejects AUTH but still executes commands.
    const Reply& reply = replies->front();
    if (reply.kind != Reply::Kind::kError || reply.text.starts_with("ERR AUTH")) return {};
    return Error("AUTH failed with " + quote(reply.text));
  }

  asio::io_context loop_;
  RespClient client_{loop_.get_executor()};
  ReplyReader reader_{kLargestReply, kMostReplyParts};
};

Result<TakeoverReport> ask_server(const std::string& named, const Settings& settings) {
  // Only an @ before the first colon ends a user name. A later one introduces the cluster bus port.
  const std::size_t at = std::string_view(named).substr(0, named.find(':')).find('@');
  const std::string user = at != std::string::npos ? named.substr(0, at) : "";
  const auto address = parse_server_address(at != std::string::npos ? named.substr(at + 1) : named);
  if (!address) return address.error();
  CheckedServer server;
  if (auto connected = server.connect(*address, user, settings); !connected) return connected.error();
  return check_takeover([&](const std::vector<AskedWords>& requests) { return server.ask(requests); });
}

}  // namespace

int run_config_check(const CommandLine& command_line, const std::optional<std::string>& standard_input) {
  const CheckedConfig checked = check_on_disk(command_line, standard_input, DiskConfigFiles().directory());
  for (const std::string& warning : warnings_of(checked)) fmt::print(stderr, "warning: {}\n", warning);
  for (const std::string& fault : checked.faults) fmt::print(stderr, "{}\n", fault);
  return checked.faults.empty() ? 0 : 1;
}

int run_takeover_check(const CommandLine& command_line, const std::optional<std::string>& standard_input) {
  std::signal(SIGPIPE, SIG_IGN);
  const std::string here = DiskConfigFiles().directory();
  CheckedConfig checked = check_on_disk(command_line, standard_input, here);
  const Config config = checked.loaded ? checked.loaded->config : Config();
  auto found = ask_server(command_line.checked_server, config.settings());
  if (!found) {
    for (const std::string& fault : checked.faults) fmt::print(stderr, "{}\n", fault);
    const bool wants_password = found.error().message().find("NOAUTH") != std::string::npos;
    fmt::print(stderr, "{} cannot be checked: {}{}\n", command_line.checked_server, found.error().message(),
               wants_password
                   ? ". Pass its configuration file, or set REDISCLI_AUTH and give the user as user@host:port"
                   : "");
    return 2;
  }
  if (found->is_sentinel) {
    CommandLine of_sentinel = command_line;
    of_sentinel.sentinel = true;
    checked = check_on_disk(of_sentinel, standard_input, here);
  }
  found->obstacles.insert(found->obstacles.end(), checked.faults.begin(), checked.faults.end());
  for (std::string& warning : warnings_of(checked)) found->notes.push_back(std::move(warning));
  if (command_line.config_file.empty() && !found->config_file.empty())
    found->unchecked.push_back(
        fmt::format("its configuration file: run this check on its host, with {} after the address",
                    quote(found->config_file)));
  fmt::print("{}", found->text());
  return found->exit_code();
}

}  // namespace skein
