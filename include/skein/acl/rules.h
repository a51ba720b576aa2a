// The language of ACL SETUSER, `user` lines and the ACL file: rules to a user, and a user to rules.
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
  bool grants_channels = false;  // acl-pubsub-default allchannels
  bool keeps_redundant_rules = false;
};
[[nodiscard]] RuleContext rule_context(const Settings& settings, const CommandTable& commands);

enum class RuleFault : std::uint8_t {
  kNone,
  kSyntax,
  kUnknownName,
  kKeyBehindAllKeys,
  kChannelBehindAllChannels,
  kNoSuchPassword,
  kBadDigest,
  kArgumentOfSubcommand,
};
// As redis words it.
[[nodiscard]] std::string_view text_of(RuleFault fault);

// No blank and no zero byte, as files could not hold such a name or pattern.
[[nodiscard]] bool is_one_word(std::string_view text);

// A new user is off, has no password and may do nothing.
[[nodiscard]] User new_user(std::string_view name, const RuleContext& context);
// After a fault the user is as it was.
[[nodiscard]] RuleFault apply_rule(User& user, std::string_view rule, const RuleContext& context);

// Words to rules: those from an opening parenthesis to a closing one are one rule.
struct JoinedRules {
  std::vector<std::string> rules;
  std::string_view unclosed;  // the word with a parenthesis that nothing closes; `rules` is incomplete then
};
[[nodiscard]] JoinedRules join_selectors(std::span<const std::string_view> words);

// As ACL GETUSER shows them.
[[nodiscard]] std::vector<std::string_view> describe_flags(const User& user);
[[nodiscard]] std::string describe_commands(const Selector& selector);
[[nodiscard]] std::string describe_keys(const Selector& selector);
[[nodiscard]] std::string describe_channels(const Selector& selector);

// The rules that make this user of a new one, whatever acl-pubsub-default is.
[[nodiscard]] std::vector<std::string> rules_of(const User& user);
// "user <name> <rules>": a line of ACL LIST and of the ACL file.
[[nodiscard]] std::string describe_user(const User& user);

// Returns one warning for each pair in command/table/overlaps.h of which some user's rules name only the
// older command.
[[nodiscard]] std::vector<std::string> describe_overlapping_rules(std::span<const User> users,
                                                                  const CommandTable& commands);

}  // namespace skein
