// CONFIG REWRITE: the old file's text and the present values to the new text.
//
// Keeps order and comments, changes a directive's line where it stands, adds what differs
// from its default at the end. What an included file or the command line would bring back at the
// next start is overruled, so that it finds the values that are present now. Writes no file, and leaves
// `user` lines to user_lines.h.
#pragma once

#include <skein/config/command_line.h>
#include <skein/config/parse.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein {

// Which directives get a line: those that have one or need it, or each.
enum class RewriteExtent : std::uint8_t { kNeeded, kEverything };

// By the file alone.
[[nodiscard]] std::string rewrite_config(std::string_view old_text, const Config& config);

// The next start's input besides the file, if it is started by the same words in the same directory.
struct NextStart {
  const CommandLine& command_line;
  const std::optional<std::string>& standard_input;
  std::function<std::unique_ptr<ConfigFiles>()> files;  // as they are seen from there
};
struct RewrittenConfig {
  std::string text;
  std::vector<std::string_view>
      lost;             // directives whose present value the next start will not find all the same
  std::string refusal;  // why the next start will fail; empty: it will not
};
[[nodiscard]] RewrittenConfig rewrite_config(std::string_view old_text, const Config& config,
                                             const NextStart& next,
                                             RewriteExtent extent = RewriteExtent::kNeeded);

// A Sentinel keeps these statements (the words behind `sentinel`) in its file and no others, each where the
// old one of the same setting stood, and new ones at the end. The rest stays as it is.
[[nodiscard]] std::string rewrite_sentinel_lines(std::string_view old_text,
                                                 const std::vector<std::vector<std::string>>& statements);

// The same statements as a file of their own, for when the configuration cannot be written: `given` are those
// that stand there. At the next start a setting counts as it was kept, unless the configuration says
// something else than it did then: whoever changed it meant that.
[[nodiscard]] std::string write_sentinel_state(const std::vector<std::vector<std::string>>& given,
                                               const std::vector<std::vector<std::string>>& statements);
[[nodiscard]] Result<std::vector<std::vector<std::string>>> merge_sentinel_state(
    std::string_view kept, const std::vector<std::vector<std::string>>& given);

}  // namespace skein
