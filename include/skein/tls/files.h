// The certificates, keys and parameters that TlsOptions name, as they stood on the disk at one moment.
//
// Renewal is seen by comparing two of these: times and names say nothing where files stand behind links.
#pragma once

#include <string>

#include <skein/base/result.h>
#include <skein/tls/options.h>

namespace skein {

struct TlsFile {
  std::string name;  // directive and path, for errors; empty: none is configured
  std::string content;

  [[nodiscard]] Error error(std::string_view why) const { return Error(std::string(why)).within(name); }
};

struct TlsFiles {
  // Each error names the directive, the file and the reason.
  [[nodiscard]] static Result<TlsFiles> read(const TlsOptions& options);
  // Of all contents.
  [[nodiscard]] std::string digest() const;

  TlsFile certificate;
  TlsFile key;
  TlsFile client_certificate;
  TlsFile client_key;
  TlsFile authorities;
  TlsFile dh_parameters;
};

}  // namespace skein
