#include <skein/acl/rules.h>

#include <skein/base/sha256.h>
#include <skein/base/text.h>
#include <skein/config/settings.h>

#include "selector_rules.h"

namespace skein {

namespace {

bool is_digest(std::string_view text) {
  constexpr std::size_t kCharacters = 64;
  return text.size() == kCharacters && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// Adds a password for the rules >password and #hash, or removes one for <password and !hash.
RuleError change_passwords(User& user, char sign, std::string_view text) {
  const bool is_plain = sign == '>' || sign == '<';
  if (!is_plain && !is_digest(text)) return RuleError::kBadDigest;
  std::string digest = is_plain ? sha256_hex(text) : std::string(text);
  if (sign == '<' || sign == '!')
    return std::erase(user.digests, digest) == 0 ? RuleError::kNoSuchPassword : RuleError::kNone;
  if (std::ranges::find(user.digests, digest) == user.digests.end())
    user.digests.push_back(std::move(digest));
  user.takes_any_password = false;
  return RuleError::kNone;
}

RuleError add_selector(User& user, std::string_view inside, const RuleContext& context) {
  const auto rules = split_words(inside);
  if (!rules || inside.find('\0') != std::string_view::npos) return RuleError::kSyntax;
  Selector selector = new_selector(context);
  for (const std::string& rule : *rules) {
    if (const RuleError error = apply_selector_rule(selector, rule, context); error != RuleError::kNone)
      return error;
  }
  user.selectors.push_back(std::move(selector));
  return RuleError::kNone;
}

}  // namespace

RuleContext rule_context(const Settings& settings, const CommandTable& commands) {
  return {commands, settings.acl_pubsub_default == PubsubDefault::kAllChannels,
          settings.compat().keeps_redundant_acl_rules};
}

std::string_view text_of(RuleError error) {
  switch (error) {
    case RuleError::kNone: break;
    case RuleError::kSyntax: return "Syntax error";
    case RuleError::kUnknownName: return "Unknown command or category name in ACL";
    case RuleError::kKeyAfterAllKeys:
      return "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. "
             "Try 'resetkeys' to start with an empty list of patterns";
    case RuleError::kChannelAfterAllChannels:
      return "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any "
             "effect. Try 'resetchannels' to start with an empty list of channels";
    case RuleError::kNoSuchPassword:
      return "The password you are trying to remove from the user does not exist";
    case RuleError::kBadDigest:
      return "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";
    case RuleError::kArgumentOfSubcommand: return "Allowing first-arg of a subcommand is not supported";
  }
  return {};
}

bool is_one_word(std::string_view text) {
  using namespace std::string_view_literals;
  return text.find_first_of(" \t\n\v\f\r\0"sv) == std::string_view::npos;
}

User new_user(std::string_view name, const RuleContext& context) {
  User user;
  user.name = name;
  user.selectors.push_back(new_selector(context));
  return user;
}

RuleError apply_rule(User& user, std::string_view rule, const RuleContext& context) {
  const auto is = [&](std::string_view word) { return equals_ignore_case(rule, word); };
  // Consecutive spaces in the ACL file produce an empty rule, which is ignored.
  if (rule.empty()) return RuleError::kNone;
  if (is("on") || is("off")) {
    user.is_on = is("on");
  } else if (is("nopass") || is("resetpass")) {
    user.takes_any_password = is("nopass");
    user.digests.clear();
  } else if (is("sanitize-payload")) {
    user.payloads = User::Payloads::kSanitized;
  } else if (is("skip-sanitize-payload")) {
    user.payloads = User::Payloads::kSkipped;
  } else if (is("clearselectors")) {
    user.selectors.resize(1);
  } else if (is("reset")) {
    user = new_user(user.name, context);
    user.payloads = User::Payloads::kSanitized;
  } else if (std::string_view("><#!").find(rule[0]) != std::string_view::npos) {
    return change_passwords(user, rule[0], rule.substr(1));
  } else if (rule.starts_with('(') && rule.ends_with(')')) {
    return add_selector(user, rule.substr(1, rule.size() - 2), context);
  } else {
    return apply_selector_rule(user.selectors.front(), rule, context);
  }
  return RuleError::kNone;
}

JoinedRules join_selectors(std::span<const std::string_view> words) {
  JoinedRules joined;
  for (const std::string_view word : words) {
    if (joined.unclosed.empty()) {
      joined.rules.emplace_back(word);
      if (word.starts_with('(')) joined.unclosed = word;
    } else {
      joined.rules.back().append(" ").append(word);
    }
    if (word.ends_with(')')) joined.unclosed = {};
  }
  return joined;
}

}  // namespace skein
