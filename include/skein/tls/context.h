// Certificates, keys and rules that have been found to fit together: what each handshake begins with.
//
// Never changes, so threads share it. Renewal makes another one; connections keep theirs.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/tls/files.h>
#include <skein/tls/options.h>

struct ssl_ctx_st;

namespace skein {

struct CertificateInfo {
  std::string file;  // directive and path
  std::string subject;
  std::string serial;  // hexadecimal
  UnixMillis valid_from;
  UnixMillis valid_until;
  bool may_call = true;  // it is meant for clients, too
};

class TlsContext {
 public:
  // Each error names the directive, the file and the reason. Dates are the caller's to judge.
  [[nodiscard]] static Result<std::shared_ptr<const TlsContext>> make(const TlsOptions& options,
                                                                      const TlsFiles& files);

  [[nodiscard]] const CertificateInfo& server_certificate() const { return server_certificate_; }
  [[nodiscard]] const CertificateInfo& client_certificate() const { return client_certificate_; }
  // The one of `tls-ca-cert-file` that is valid longest: bundles have ended ones that nobody needs.
  [[nodiscard]] const std::optional<CertificateInfo>& authority() const { return authority_; }

 private:
  friend class TlsSession;
  struct Free {
    void operator()(ssl_ctx_st* context) const;
  };

  TlsContext() = default;

  std::unique_ptr<ssl_ctx_st, Free> accepting_;
  std::unique_ptr<ssl_ctx_st, Free> calling_;
  bool verifies_host_ = false;
  CertificateInfo server_certificate_;
  CertificateInfo client_certificate_;
  std::optional<CertificateInfo> authority_;
};

}  // namespace skein
