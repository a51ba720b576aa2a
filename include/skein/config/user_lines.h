// Decides which `user` lines apply at startup, and updates them for CONFIG REWRITE. The ACL rules themselves
// are parsed in acl/rules.h.
//
// A user may be declared only once, but CONFIG REWRITE cannot edit included files or the command line. If a
// user declared there has changed, CONFIG REWRITE writes the new rules to the main file and adds a marker
// comment. The marker disables the original declaration until the operator edits that declaration.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/config/parse.h>

namespace skein {

// Returns whether a `user default` line only restates the defaults. Redis's CONFIG REWRITE and ACL SAVE write
// such a line to every file, and it must not override a `requirepass` that is added later. `&*` is optional
// because Redis 6.0 did not write it, and a user with +@all could grant it to itself anyway.
[[nodiscard]] bool adds_nothing_to_requirepass(std::string_view name, std::span<const std::string> rules,
                                               std::string_view requirepass);

struct EffectiveUserLines {
  std::vector<UserLine> lines;
  // Warnings about `user` lines that were ignored, and that may have been stricter than the rules now in
  // effect.
  std::vector<ConfigNotice> warnings;
};
// Returns the `user` lines that apply, dropping overridden and redundant ones. `file_text` is the text of the
// main configuration file.
[[nodiscard]] EffectiveUserLines effective_user_lines(std::vector<UserLine> lines, std::string_view file_text,
                                                      std::string_view requirepass);

struct PresentUsers {
  std::map<std::string, std::vector<std::string>> rules;  // The ACL rules of each user, by user name.
  std::set<std::string, std::less<>> changed;  // The names of users modified or deleted since startup.
};

// Returns `text` without its `user` lines and the marker comments that CONFIG REWRITE added for them.
[[nodiscard]] std::string without_user_lines(std::string_view text);
// Updates existing `user` lines in place and appends new users. `elsewhere` holds the lines from included
// files and the command line. The default user is omitted if `requirepass` fully describes it.
[[nodiscard]] std::string rewrite_user_lines(std::string_view old_text, const PresentUsers& users,
                                             const std::vector<UserLine>& elsewhere,
                                             std::string_view requirepass);

}  // namespace skein
