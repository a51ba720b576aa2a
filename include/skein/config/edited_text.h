// Detects wrong encodings, wrong line ends and typographic characters in hand-edited files: configuration
// files, ACL files and the cluster secret file. Does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/config/parse.h>

namespace skein {

// Returns a file's text without its UTF-8 byte order mark. If all lines end in a bare CR, converts the line
// ends to LF. Fails for UTF-16, UTF-32 and RDB files. Never changes a byte inside a value.
[[nodiscard]] Result<std::string> normalize_text(std::string bytes);

// Checks that `head`, the first part of a large file, looks like a configuration file. Fails if a line does
// not start with a directive, in which case the caller need not read the rest. `head` may end in the middle
// of a line.
[[nodiscard]] Result<void> check_head_of_large_file(std::string head);

// Describes the first character that looks like syntax but is not, such as a curly quote or a no-break space.
// Returns "" if there is none. The result quotes nothing else from the line, which may hold a password.
[[nodiscard]] std::string describe_lookalike(std::string_view line);

// Applies describe_lookalike() to each line of `text`, and returns up to 100 findings.
[[nodiscard]] std::vector<ConfigNotice> find_lookalikes(std::string_view text, const std::string& file);

}  // namespace skein
