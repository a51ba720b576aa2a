// Formats a user as ACL rules. Both Skein and redis-server parse the output back to the same permissions.
#include <skein/acl/rules.h>

#include <fmt/ranges.h>

#include <skein/base/text.h>

namespace skein {

namespace {

using RuleList = std::vector<std::string>;

std::string in_one_line(const RuleList& rules) { return fmt::format("{}", fmt::join(rules, " ")); }

RuleList key_rules(const Selector& selector) {
  if (selector.has_all_keys) return {"~*"};
  RuleList rules;
  for (const KeyPattern& pattern : selector.keys) {
    // The parser rejects patterns after "~*", so write "%RW~*" if more patterns follow.
    const bool would_end_the_list = pattern.text == "*" && &pattern != &selector.keys.back();
    const char* const rights = pattern.rights == key_right::kRead    ? "%R~"
                               : pattern.rights == key_right::kWrite ? "%W~"
                               : would_end_the_list                  ? "%RW~"
                                                                     : "~";
    rules.push_back(rights + pattern.text);
  }
  return rules;
}

RuleList channel_rules(const Selector& selector) {
  if (selector.has_all_channels) return {"&*"};
  RuleList rules;
  for (const std::string& pattern : selector.channels) rules.push_back("&" + pattern);
  return rules;
}

RuleList command_rules(const Selector& selector) {
  RuleList rules{selector.begins_with_all_commands ? "+@all" : "-@all"};
  rules.insert(rules.end(), selector.command_rules.begin(), selector.command_rules.end());
  return rules;
}

RuleList selector_rules(const Selector& selector) {
  RuleList rules = key_rules(selector);
  if (!selector.has_all_channels) rules.emplace_back("resetchannels");
  for (const RuleList& more : {channel_rules(selector), command_rules(selector)})
    rules.insert(rules.end(), more.begin(), more.end());
  return rules;
}

// Formats a selector. Rules that contain quotes or end with ')' are quoted, because the parser would
// otherwise treat those characters as syntax.
std::string in_parentheses(RuleList rules) {
  for (std::string& rule : rules) {
    if (rule.ends_with(')') || rule.find_first_of("\"'") != std::string::npos) rule = quote(rule);
  }
  return "(" + in_one_line(rules) + ")";
}

}  // namespace

std::vector<std::string_view> describe_flags(const User& user) {
  std::vector<std::string_view> flags{user.is_on ? "on" : "off"};
  if (user.takes_any_password) flags.emplace_back("nopass");
  if (user.payloads == User::Payloads::kSanitized) flags.emplace_back("sanitize-payload");
  if (user.payloads == User::Payloads::kSkipped) flags.emplace_back("skip-sanitize-payload");
  return flags;
}

std::string describe_commands(const Selector& selector) { return in_one_line(command_rules(selector)); }
std::string describe_keys(const Selector& selector) { return in_one_line(key_rules(selector)); }
std::string describe_channels(const Selector& selector) { return in_one_line(channel_rules(selector)); }

std::vector<std::string> rules_of(const User& user) {
  const auto flags = describe_flags(user);
  RuleList rules(flags.begin(), flags.end());
  for (const std::string& digest : user.digests) rules.push_back("#" + digest);
  for (std::string& rule : selector_rules(user.selectors.front())) rules.push_back(std::move(rule));
  for (const Selector& selector : std::span(user.selectors).subspan(1))
    rules.push_back(in_parentheses(selector_rules(selector)));
  return rules;
}

std::string describe_user(const User& user) {
  return fmt::format("user {} {}", user.name, in_one_line(rules_of(user)));
}

}  // namespace skein
