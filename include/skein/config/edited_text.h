// Handles what editors, word processors and web pages do to the text files that people edit: configuration
// files, ACL files and the cluster secret file. Does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/config/parse.h>

namespace skein {

// Removes a UTF-8 byte order mark, and converts a file whose lines all end in CR. Refuses UTF-16, UTF-32 and
// RDB files. Never changes a byte inside a value.
[[nodiscard]] Result<std::string> normalize_text(std::string bytes);

// Refuses the first part of a large file if one of its lines does not start with a directive, so that the
// caller need not read the rest. `head` may end in the middle of a line.
[[nodiscard]] Result<void> check_head_of_large_file(std::string head);

// Describes the first character that looks like syntax but is not, such as a curly quote or a no-break space.
// Returns "" if there is none. The result quotes nothing else from the line, which may hold a password.
[[nodiscard]] std::string describe_lookalike(std::string_view line);

// Applies describe_lookalike() to each line of `text`, and returns the first few findings.
[[nodiscard]] std::vector<ConfigNotice> find_lookalikes(std::string_view text, const std::string& file);

}  // namespace skein
