// Formats log lines as `log-format` and `log-timestamp-format` require.
#pragma once

#include <memory>

#include <spdlog/formatter.h>

#include <skein/server/log/log.h>

namespace skein {

// Creates a formatter that rereads `style` for each line, so that changes apply immediately. The formatter
// does not sanitize messages: the caller must pass valid UTF-8 without control characters.
[[nodiscard]] std::unique_ptr<spdlog::formatter> make_line_formatter(std::shared_ptr<const LogStyle> style);

}  // namespace skein
