// A validated set of TLS certificates, keys and settings, from which connections are created.
//
// It is immutable, so threads can share it. Reloading certificates creates a new context, and existing
// connections keep the old one.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/tls/files.h>
#include <skein/tls/options.h>

struct ssl_ctx_st;

namespace skein {

struct CertificateInfo {
  std::string file;  // The directive and path that the certificate came from, for messages.
  std::string subject;
  std::string serial;  // The serial number in hexadecimal.
  UnixMillis valid_from;
  UnixMillis valid_until;
  bool is_valid_for_clients = true;  // True if the certificate is also valid for TLS client authentication.
};

class TlsContext {
 public:
  // Builds a context. An error names the directive, the file and the reason. The caller must check the
  // certificates' validity dates.
  [[nodiscard]] static Result<std::shared_ptr<const TlsContext>> make(const TlsOptions& options,
                                                                      const TlsFiles& files);
  // Reads the files for a context that can only make outgoing connections, and so needs no certificate of its
  // own. If no CA is given, it trusts the system's CAs.
  [[nodiscard]] static Result<std::shared_ptr<const TlsContext>> make_client(const TlsOptions& options,
                                                                             const TlsTrust& trust);
  // Returns a context for outgoing connections to one server, whose certificate may have any of these host
  // names or IP addresses. The first host name among them is sent as SNI.
  [[nodiscard]] std::shared_ptr<const TlsContext> for_server(std::vector<std::string> hosts) const;

  [[nodiscard]] const CertificateInfo& server_certificate() const { return server_certificate_; }
  [[nodiscard]] const CertificateInfo& client_certificate() const { return client_certificate_; }
  // Returns the certificate in `tls-ca-cert-file` that expires last. The others are not reported, because CA
  // bundles often contain expired, unused certificates.
  [[nodiscard]] const std::optional<CertificateInfo>& ca_certificate() const { return ca_certificate_; }

 private:
  friend class TlsSession;
  struct Free {
    void operator()(ssl_ctx_st* context) const;
  };

  TlsContext() = default;

  std::unique_ptr<ssl_ctx_st, Free> accepting_;
  std::unique_ptr<ssl_ctx_st, Free> connecting_;
  std::vector<std::string> server_hosts_;
  bool verifies_server_ = true;
  bool verifies_name_ = false;
  bool verifies_address_ = false;
  CertificateInfo server_certificate_;
  CertificateInfo client_certificate_;
  std::optional<CertificateInfo> ca_certificate_;
};

}  // namespace skein
