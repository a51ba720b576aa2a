// The server's log. By default a line has Redis's format, "<pid>:<role> <day month year time> <mark> <text>".
// Whatever the text, it is one line of bounded length.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <spdlog/logger.h>

#include <skein/base/log_limiter.h>
#include <skein/base/result.h>
#include <skein/config/settings.h>
#include <skein/server/log/log_file.h>

namespace skein {

// M primary, S replica, C child process, X Sentinel.
using RoleLetter = char;

struct LogStyle {
  RoleLetter role = 'C';  // It changes once there is a server.
  LogFormat format = LogFormat::kLegacy;
  LogTimestampFormat timestamps = LogTimestampFormat::kLegacy;
};

class Log {
 public:
  Log();

  // Where lines go: standard output when `file` is empty, and to syslog as well if asked.
  Result<void> open(const Settings& settings);
  // Opens the file anew under its name: what log rotation asks for by HUP.
  Result<void> reopen();
  // The working directory is another one now: so is what a relative name means.
  Result<void> follow_directory();
  // Applies the level and the formats.
  void apply(const Settings& settings);
  void set_level(LogLevel level);
  void set_role(RoleLetter role) { style_->role = role; }

  void debug(std::string_view text) { write(spdlog::level::debug, text); }
  void verbose(std::string_view text) { write(spdlog::level::info, text); }
  void notice(std::string_view text) { write(spdlog::level::warn, text); }
  void warning(std::string_view text) { write(spdlog::level::err, text); }

  // Logs a message that clients or peers can trigger at will, at most once per second for each `cause`. The
  // cause is a fixed plural phrase, which appears in the line that counts the suppressed messages.
  void rate_limited(std::string_view cause, LogLevel level, std::string_view text, int burst = 1);
  // Logs how many lines were suppressed for causes that have gone quiet. It must be called periodically.
  void log_suppressed();

  // The descriptor lines go to, for a crash report that may not allocate.
  [[nodiscard]] int descriptor() const;

 private:
  void make_logger();
  // redis's four levels on spdlog's: debug, info for verbose, warn for notice, err for warning.
  void write(spdlog::level::level_enum level, std::string_view text);

  std::shared_ptr<LogStyle> style_ = std::make_shared<LogStyle>();
  bool hides_user_data_ = false;
  std::unique_ptr<spdlog::logger> logger_;
  std::string name_;  // of the file, as configured
  std::shared_ptr<LogFile> file_;
  std::string syslog_ident_;
  int syslog_facility_ = 0;
  bool syslog_ = false;
  std::map<std::string, LogLimiter, std::less<>> limiters_;  // Each cause has its own limit.
};

}  // namespace skein
