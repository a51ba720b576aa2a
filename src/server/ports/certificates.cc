#include "certificates.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/net/tls.h>
#include <skein/server/log/log.h>
#include <skein/server/process/job_thread.h>

namespace skein {

TlsOptions tls_options(const TlsSettings& s) {
  return {.server = {s.tls_cert_file, s.tls_key_file, s.tls_key_file_pass},
          .client = {s.tls_client_cert_file, s.tls_client_key_file, s.tls_client_key_file_pass},
          .ca_file = s.tls_ca_cert_file,
          .ca_directory = s.tls_ca_cert_dir,
          .needs_ca = s.tls_cluster || s.tls_replication || s.tls_auth_clients != TlsAuthClients::kNo,
          .dh_parameters_file = s.tls_dh_params_file,
          .protocols = s.tls_protocols,
          .ciphers = s.tls_ciphers,
          .ciphersuites = s.tls_ciphersuites,
          .prefers_server_ciphers = s.tls_prefer_server_ciphers,
          .verifies_host = s.tls_verify_host == TlsVerifyHost::kYes,
          .verifies_name_with_public_cas = s.tls_verify_host == TlsVerifyHost::kAuto,
          .caches_sessions = s.tls_session_caching,
          .session_cache_size = s.tls_session_cache_size,
          .session_timeout = s.tls_session_cache_timeout};
}

namespace {

std::string date_text(UnixMillis time) {
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", fmt::gmtime(time.value / 1000));
}

// Returns an error message if the certificate has expired or is not yet valid, and otherwise an empty string.
std::string check_dates(const CertificateInfo& certificate) {
  const UnixMillis now = read_wall_clock();
  if (now > certificate.valid_until)
    return fmt::format("{}: the certificate has expired on {}", certificate.file,
                       date_text(certificate.valid_until));
  if (now < certificate.valid_from) {
    return fmt::format("{}: the certificate is not valid before {}", certificate.file,
                       date_text(certificate.valid_from));
  }
  return {};
}

bool is_same(const CertificateInfo& one, const CertificateInfo& other) {
  return one.serial == other.serial && one.subject == other.subject && one.valid_until == other.valid_until;
}

}  // namespace

Certificates::Loaded Certificates::read_files(const TlsOptions& options, const std::string& known_digest) {
  const auto files = TlsFiles::read(options);
  if (!files) return {.error = files.error().message()};
  Loaded found{.digest = files->digest()};
  if (found.digest == known_digest) return found;
  auto made = TlsContext::make(options, *files);
  if (made) {
    found.context = std::move(*made);
  } else {
    found.error = made.error().message();
  }
  return found;
}

// If no certificate is active yet, as at startup, the dates are not checked. Refusing to start would also
// lock out the clients that skip verification or use the plain port.
void Certificates::reject_bad_dates(Loaded& found) const {
  for (const auto which : {&TlsContext::server_certificate, &TlsContext::client_certificate}) {
    if (found.context == nullptr || context_ == nullptr) return;
    const CertificateInfo& next = (*found.context.*which)();
    if (is_same(next, (*context_.*which)())) continue;
    found.error = check_dates(next);
    if (!found.error.empty()) found.context.reset();
  }
}

void Certificates::use(Loaded found) {
  ++loads_;
  last_read_ = read_boot_clock();
  context_ = std::move(found.context);
  digest_ = std::move(found.digest);
  error_.clear();
  Tls::of(parts_.loop.get_executor()).use(context_);
  if (context_ != nullptr) log_loaded(*context_);
}

void Certificates::log_loaded(const TlsContext& context) {
  const CertificateInfo& server = context.server_certificate();
  const CertificateInfo& client = context.client_certificate();
  parts_.log.notice(fmt::format("TLS certificate of '{}' loaded: serial {}, valid until {}", server.subject,
                                server.serial, date_text(server.valid_until)));
  if (const std::string fault = check_dates(server); !fault.empty()) parts_.log.warning(fault);
  if (const std::string fault = check_dates(client); !fault.empty() && !is_same(server, client))
    parts_.log.warning(fault);
  if (!client.is_valid_for_clients && (parts_.config->tls_cluster || parts_.config->tls_replication)) {
    parts_.log.warning(fmt::format(
        "{}: the certificate does not allow client authentication, so other nodes will refuse it. Set "
        "tls-client-cert-file to one that does",
        client.file));
  }
}

Result<Certificates::Loaded> Certificates::prepare() const {
  if (!parts_.config->uses_tls()) return Loaded{};
  Loaded found = read_files(tls_options(parts_.config.settings()), {});
  reject_bad_dates(found);
  if (found.context == nullptr) return Error(found.error);
  return found;
}

Result<void> Certificates::load() {
  auto found = prepare();
  if (!found) return found.error();
  use(std::move(*found));
  return {};
}

void Certificates::on_hangup() {
  if (auto loaded = load(); !loaded) on_files_read({.error = loaded.error().message()});
}

// Reloads changed TLS files once per tls-auto-reload-interval. The background thread reads the files, because
// the disk may be slow and parsing a CA bundle takes 50 ms.
void Certificates::on_cron(MonoTime now) {
  const seconds interval = parts_.config->tls_auto_reload_interval;
  if (context_ == nullptr || interval.count() == 0 || is_reading_ || now - last_read_ < interval) return;
  is_reading_ = true;
  last_read_ = now;
  const auto found = std::make_shared<Loaded>();
  parts_.jobs.submit([found, options = tls_options(parts_.config.settings()),
                      known = digest_] { *found = read_files(options, known); },
                     [this, found, loads = loads_] {
                       is_reading_ = false;
                       if (loads == loads_) on_files_read(std::move(*found));
                     });
}

// Activates the reloaded certificates if they are valid. Otherwise the old ones stay in use, and a repeated
// error is logged only once. The error may be temporary, because a renewal replaces the certificate and the
// key one after the other.
void Certificates::on_files_read(Loaded found) {
  reject_bad_dates(found);
  if (found.context != nullptr) return use(std::move(found));
  if (found.error == error_) return;
  error_ = std::move(found.error);
  if (!error_.empty())
    parts_.log.warning(
        fmt::format("Could not reload the TLS files, so the previous certificates stay in use: {}", error_));
}

}  // namespace skein
