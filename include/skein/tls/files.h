// A snapshot of the contents of the configured TLS certificate, key and DH parameter files.
//
// Renewal is detected by comparing contents, because names and modification times are unreliable with
// symlinks.
#pragma once

#include <string>

#include <skein/base/result.h>
#include <skein/tls/options.h>

namespace skein {

struct TlsFile {
  // Reads the file that an option or directive names. An empty path gives an unconfigured file.
  [[nodiscard]] static Result<TlsFile> read(std::string_view option, const std::string& path);

  std::string name;  // The directive and path, for error messages. Empty if the file is not configured.
  std::string content;

  [[nodiscard]] Error error(std::string_view why) const { return Error(std::string(why)).within(name); }
};

struct TlsFiles {
  // Reads all configured TLS files. An error names the directive, the file and the reason.
  [[nodiscard]] static Result<TlsFiles> read(const TlsOptions& options);
  // Returns a SHA-256 hash over the contents of all files, for detecting changes.
  [[nodiscard]] std::string digest() const;

  TlsFile certificate;
  TlsFile key;
  TlsFile client_certificate;
  TlsFile client_key;
  TlsFile ca_certificates;
  TlsFile dh_parameters;
};

}  // namespace skein
