#include "line_formatter.h"

#include <unistd.h>

#include <array>
#include <cstdlib>
#include <ctime>

#include <fmt/format.h>

namespace skein {

namespace {

struct LevelNames {
  char mark;
  std::string_view word;
};

// Redis's four levels are mapped to spdlog's debug, info, warn and err.
LevelNames names_of(spdlog::level::level_enum level) {
  switch (level) {
    case spdlog::level::debug: return {'.', "debug"};
    case spdlog::level::info: return {'-', "info"};
    case spdlog::level::warn: return {'*', "notice"};
    default: return {'#', "warning"};
  }
}

std::string_view role_word(RoleLetter role) {
  return role == 'M' ? "primary" : role == 'S' ? "replica" : role == 'X' ? "sentinel" : "RDB/AOF";
}

std::string format_time(spdlog::log_clock::time_point time, LogTimestampFormat format) {
  const auto millis = std::chrono::duration_cast<milliseconds>(time.time_since_epoch()).count();
  if (format == LogTimestampFormat::kMilliseconds) return std::to_string(millis);
  const std::time_t second = millis / 1000;
  std::tm parts{};
  localtime_r(&second, &parts);
  std::array<char, 32> buffer{};
  if (format == LogTimestampFormat::kLegacy) {
    std::strftime(buffer.data(), buffer.size(), "%d %b %Y %H:%M:%S", &parts);
    return fmt::format("{}.{:03}", buffer.data(), millis % 1000);
  }
  std::strftime(buffer.data(), buffer.size(), "%Y-%m-%dT%H:%M:%S", &parts);
  const long offset_minutes = std::labs(parts.tm_gmtoff) / 60;
  return fmt::format("{}.{:03}{}{:02}:{:02}", buffer.data(), millis % 1000, parts.tm_gmtoff < 0 ? '-' : '+',
                     offset_minutes / 60, offset_minutes % 60);
}

// Escapes double quotes and backslashes, which JSON and logfmt treat in the same way.
std::string escape_message(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '"' || c == '\\') escaped += '\\';
    escaped += c;
  }
  return escaped;
}

class LineFormatter final : public spdlog::formatter {
 public:
  explicit LineFormatter(std::shared_ptr<const LogStyle> style) : style_(std::move(style)) {}

  void format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& line) override {
    const std::string_view text(message.payload.data(), message.payload.size());
    const std::string time = format_time(message.time, style_->timestamps);
    const LevelNames level = names_of(message.level);
    const auto out = std::back_inserter(line);
    switch (style_->format) {
      case LogFormat::kLegacy:
        fmt::format_to(out, "{}:{} {} {} {}", getpid(), style_->role, time, level.mark, text);
        break;
      case LogFormat::kLogfmt:
        fmt::format_to(out, R"(pid={} role={} timestamp="{}" level={} message="{}")", getpid(),
                       role_word(style_->role), time, level.word, escape_message(text));
        break;
      case LogFormat::kJson:
        fmt::format_to(out, R"({{"pid":{},"role":"{}","timestamp":"{}","level":"{}","message":"{}"}})",
                       getpid(), role_word(style_->role), time, level.word, escape_message(text));
        break;
    }
    line.push_back('\n');
  }

  [[nodiscard]] std::unique_ptr<spdlog::formatter> clone() const override {
    return make_line_formatter(style_);
  }

 private:
  std::shared_ptr<const LogStyle> style_;
};

}  // namespace

std::unique_ptr<spdlog::formatter> make_line_formatter(std::shared_ptr<const LogStyle> style) {
  return std::make_unique<LineFormatter>(std::move(style));
}

}  // namespace skein
