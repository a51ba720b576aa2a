// Loads the TLS certificates at startup, on CONFIG SET, on SIGHUP, and when the files change on disk. A
// reload uses either all files or none, and does not affect established connections.
#pragma once

#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/tls/context.h>

namespace skein {

class Config;
class JobThread;
class Log;
struct TlsSettings;

[[nodiscard]] TlsOptions tls_options(const TlsSettings& s);

class Certificates {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    JobThread& jobs;
  };
  explicit Certificates(Parts parts) : parts_(parts) {}

  // Holds the result of reading the TLS files. The certificates are not active until it is passed to `use`.
  struct Loaded {
    // The digest covers the contents of all TLS files. It is empty if they could not be read.
    std::string digest;
    // The context is null if TLS is off, or if the files are unchanged or invalid.
    std::shared_ptr<const TlsContext> context;
    std::string error;
  };
  // Reads the TLS files and builds a context from them, unless their digest equals `known_digest`.
  [[nodiscard]] static Loaded read_files(const TlsOptions& options, const std::string& known_digest);
  // Reads and validates the configured TLS files. Returns an empty result if TLS is off.
  [[nodiscard]] Result<Loaded> prepare() const;
  void use(Loaded found);
  // Reads the TLS files with `prepare` and activates them with `use`.
  [[nodiscard]] Result<void> load();
  void on_hangup();
  void on_cron(MonoTime now);

  // Returns the active context, or null if TLS is off.
  [[nodiscard]] const TlsContext* context() const { return context_.get(); }
  // Returns why the TLS files on disk were rejected, or an empty string if they are in use.
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  // Rejects a replacement certificate that has expired or is not yet valid, by clearing `found.context` and
  // setting `found.error`.
  void reject_bad_dates(Loaded& found) const;
  void on_files_read(Loaded found);
  void log_loaded(const TlsContext& context);

  Parts parts_;
  std::shared_ptr<const TlsContext> context_;
  std::string digest_;
  std::string error_;
  MonoTime last_read_{};
  bool is_reading_ = false;
  // Counts the calls of `use`. If the count changes while the TLS files are being read in the background, the
  // result of that read is stale and is discarded.
  std::uint64_t loads_ = 0;
};

}  // namespace skein
