// The certificates of this node: loaded at the start, by CONFIG SET and by HUP, and when they were renewed on
// the disk. All files are taken or none; connections that stand are not touched.
#pragma once

#include <memory>
#include <optional>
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

  // Files that have been read and found good, and do not serve yet.
  struct Found {
    std::string digest;                         // of the files; empty where they cannot be read
    std::shared_ptr<const TlsContext> context;  // null without TLS, and where they are known or of no use
    std::string trouble;
  };
  // Files with `known_digest` are only read.
  [[nodiscard]] static Found look(const TlsOptions& options, const std::string& known_digest);
  // As the settings say, which may be that there is no TLS.
  [[nodiscard]] Result<Found> prepare() const;
  void use(Found found);
  // Both of these.
  [[nodiscard]] Result<void> load();
  void on_hangup();
  void on_cron(MonoTime now);

  // Null without TLS.
  [[nodiscard]] const TlsContext* context() const { return context_.get(); }
  // Why the files on the disk are not the ones that serve; empty where they are.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }

 private:
  // `found` loses its context, and says why, where a certificate that is not valid would replace another.
  void judge_dates(Found& found) const;
  void on_looked(Found found);
  void tell_of(const TlsContext& context);

  Parts parts_;
  std::shared_ptr<const TlsContext> context_;
  std::string digest_;
  std::string trouble_;
  MonoTime last_look_{};
  bool is_looking_ = false;
  std::uint64_t loads_ = 0;  // a look that began before the last one is void
};

}  // namespace skein
