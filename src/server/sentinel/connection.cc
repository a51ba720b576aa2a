#include <skein/server/sentinel/connection.h>

#include <utility>

#include <skein/config/settings.h>
#include <skein/resp/request_text.h>
#include <skein/sentinel/effects.h>

namespace skein {

void SentinelConnection::open(const std::string& host, std::uint16_t port, const Settings& settings,
                              const std::string& name) {
  // `tls-verify-host yes` checks the IP address, which existing certificates are issued for.
  client_->connect(host, port,
                   {.source = settings.bind_source_addr,
                    .uses_tls = settings.tls_replication,
                    .tls_name = settings.tls_verify_host == TlsVerifyHost::kAuto ? name : ""});
}

void SentinelConnection::send(std::vector<std::string> command) {
  queued_.push_back(std::move(command));
  if (client_->stream().is_open()) flush();
}

void SentinelConnection::flush() {
  std::string bytes;
  for (auto& command : std::exchange(queued_, {})) {
    for (std::string& argument : command) {
      if (const std::size_t at = argument.find(sentinel::kOwnIp); at != std::string::npos)
        argument.replace(at, std::string_view(sentinel::kOwnIp).size(), client_->stream().local().ip);
    }
    request_text::append(bytes, command);
  }
  client_->send(bytes);
}

}  // namespace skein
