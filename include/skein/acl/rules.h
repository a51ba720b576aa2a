// Parses and formats ACL rules, as used by ACL SETUSER, `user` lines and the ACL file.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/acl/user.h>

namespace skein {

class CommandTable;
struct Settings;

struct RuleContext {
  const CommandTable& commands;
  bool grants_channels = false;  // True if acl-pubsub-default is allchannels.
  bool keeps_redundant_rules = false;
};
[[nodiscard]] RuleContext rule_context(const Settings& settings, const CommandTable& commands);

enum class RuleError : std::uint8_t {
  kNone,
  kSyntax,
  kUnknownName,
  kKeyAfterAllKeys,
  kChannelAfterAllChannels,
  kNoSuchPassword,
  kBadDigest,
  kArgumentOfSubcommand,
};
// Returns the error message that Redis uses.
[[nodiscard]] std::string_view text_of(RuleError error);

// Returns whether `text` is free of whitespace and NUL bytes, which an ACL file cannot represent in a user
// name or pattern.
[[nodiscard]] bool is_one_word(std::string_view text);

// Returns a disabled user with no passwords and no allowed commands.
[[nodiscard]] User new_user(std::string_view name, const RuleContext& context);
// Applies one ACL rule. On error, the user is unchanged.
[[nodiscard]] RuleError apply_rule(User& user, std::string_view rule, const RuleContext& context);

// A list of ACL rules. A selector such as "(+get ~a*)" may arrive as several arguments, but is one entry
// here.
struct JoinedRules {
  std::vector<std::string> rules;
  // The argument with an unmatched '(', if any. In that case `rules` is incomplete.
  std::string_view unclosed;
};
[[nodiscard]] JoinedRules join_selectors(std::span<const std::string_view> words);

// These functions format the fields of the ACL GETUSER reply.
[[nodiscard]] std::vector<std::string_view> describe_flags(const User& user);
[[nodiscard]] std::string describe_commands(const Selector& selector);
[[nodiscard]] std::string describe_keys(const Selector& selector);
[[nodiscard]] std::string describe_channels(const Selector& selector);

// Returns the rules that recreate `user` from scratch, regardless of acl-pubsub-default.
[[nodiscard]] std::vector<std::string> rules_of(const User& user);
// Returns "user <name> <rules>", the line format of ACL LIST and the ACL file.
[[nodiscard]] std::string describe_user(const User& user);

// Returns warnings about users who are denied a command by name, but have no rule for a newer command that
// gives similar access (see command/table/overlaps.h).
[[nodiscard]] std::vector<std::string> describe_overlapping_rules(std::span<const User> users,
                                                                  const CommandTable& commands);

}  // namespace skein
