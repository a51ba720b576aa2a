// The `user` lines of a configuration as words: which of them count at a start, and how CONFIG REWRITE writes
// them. What the words mean is acl/rules.h's.
//
// A user may be declared once. Where an included file or the command line declares one that has been changed
// since, a comment in the file says that this line does not count, as long as it stays as it is.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <skein/config/parse.h>

namespace skein {

struct CountingUserLines {
  std::vector<UserLine> lines;
  std::vector<ConfigNotice> warnings;  // where a line that is left out would have given less
};
// Of all lines that were read, those that count. `file_text` is that of the configuration file itself.
[[nodiscard]] CountingUserLines counting_user_lines(std::vector<UserLine> lines, std::string_view file_text,
                                                    std::string_view requirepass);

struct PresentUsers {
  std::map<std::string, std::vector<std::string>> rules;  // by name
  std::set<std::string, std::less<>> changed;             // names: set or removed since the start
};

// The text without `user` lines and comments about them.
[[nodiscard]] std::string without_user_lines(std::string_view text);
// Each user takes the place of its old line, new ones come at the end. `elsewhere`: the lines that a start
// finds beside this text. The default user is left out where `requirepass` says all about it.
[[nodiscard]] std::string rewrite_user_lines(std::string_view old_text, const PresentUsers& users,
                                             const std::vector<UserLine>& elsewhere,
                                             std::string_view requirepass);

}  // namespace skein
