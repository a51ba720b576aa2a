// Normalizes and checks the text of hand-edited files: configuration files, ACL files and the cluster secret
// file. Does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/config/parse.h>

namespace skein {

// Returns a file's text without its UTF-8 byte order mark. If all lines end in a bare CR, converts the line
// ends to LF. Fails for an RDB file, and for a zero byte outside a comment line, which UTF-16 text has.
// Never changes a byte inside a value.
[[nodiscard]] Result<std::string> normalize_text(std::string bytes);

// Returns a warning if the line has a stray CR, or a non-ASCII character outside a comment, because these can
// look like syntax. Returns "" otherwise. The warning never quotes the line, which may hold a password.
[[nodiscard]] std::string describe_lookalike(std::string_view line);

// Applies describe_lookalike() to each line of `text`, and returns up to 100 findings.
[[nodiscard]] std::vector<ConfigNotice> find_lookalikes(std::string_view text, const std::string& file);

}  // namespace skein
