#include <skein/acl/verdict.h>

#include <tuple>

#include <fmt/format.h>

#include <skein/acl/user.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/command/table/command.h>
#include <skein/command/table/key_finder.h>

namespace skein {

namespace {

using CallWords = std::span<const std::string_view>;
using Denied = Verdict::Denied;

bool matches(const KeyPattern& pattern, std::string_view key) {
  // As in Redis, wildcards in an ACL pattern do not match the empty key.
  if (key.empty()) return pattern.text.empty();
  if (key.size() < pattern.literal) return false;
  // Compare with a simple loop, because prefixes are short and usually differ in the first bytes.
  for (std::size_t i = 0; i < pattern.literal; ++i) {
    if (key[i] != pattern.text[i]) return false;
  }
  if (pattern.form == KeyPattern::Form::kPrefix) return true;
  if (pattern.form == KeyPattern::Form::kName) return key.size() == pattern.literal;
  return glob_match(std::string_view(pattern.text).substr(pattern.literal), key.substr(pattern.literal));
}

// Returns whether the selector allows access to `key` in the way that `use` (key_use bits) describes.
// Commands such as EXISTS and STRLEN neither return nor modify the value, so a matching pattern allows them
// regardless of its read and write permissions.
bool allows_key(const Selector& selector, std::string_view key, std::uint32_t use) {
  if (selector.has_all_keys || (use & key_use::kNotKey) != 0) return true;
  const int needed =
      ((use & key_use::kAccess) != 0 ? key_right::kRead : 0) |
      ((use & (key_use::kInsert | key_use::kUpdate | key_use::kDelete)) != 0 ? key_right::kWrite : 0);
  for (const KeyPattern& pattern : selector.keys) {
    if ((pattern.rights & needed) == needed && matches(pattern, key)) return true;
  }
  return false;
}

// As in Redis, a PSUBSCRIBE pattern is allowed only if it is identical to one of the ACL channel patterns.
bool allows_channel(const Selector& selector, std::string_view channel, bool is_pattern) {
  return selector.has_all_channels || std::ranges::any_of(selector.channels, [&](const std::string& allowed) {
           return is_pattern || channel.empty() ? allowed == channel : glob_match(allowed, channel);
         });
}

bool allows_command(const Selector& selector, const Command& command, CallWords arguments) {
  if (selector.commands[command.index] || command.is(flag::kNoAuth)) return true;
  return arguments.size() > 1 &&
         std::ranges::any_of(selector.first_arguments, [&](const FirstArgument& first) {
           return first.command == command.index && equals_ignore_case(first.word, arguments[1]);
         });
}

Verdict denial(Denied denied, std::size_t position) { return {denied, static_cast<std::uint32_t>(position)}; }

Verdict check_selector(const Selector& selector, const Command& command, CallWords arguments,
                       std::span<const FoundKey> keys, const FoundChannels& channels) {
  if (!allows_command(selector, command, arguments)) return denial(Denied::kCommand, 0);
  for (const FoundKey& key : keys) {
    if (!allows_key(selector, arguments[key.position], key.use)) return denial(Denied::kKey, key.position);
  }
  for (const std::string_view& channel : channels.names) {
    if (!allows_channel(selector, channel, channels.are_patterns))
      return denial(Denied::kChannel, static_cast<std::size_t>(&channel - arguments.data()));
  }
  return {};
}

// Sentinels and stopping primaries send passwords to the addresses in hello messages. Only a user who could
// redirect the server anyway may therefore publish one. Every Sentinel needs that permission for failovers.
bool is_denied_hello(std::span<const Selector> selectors, const Command& command, CallWords arguments) {
  return command.traits.carries_hello && arguments.size() > 1 && arguments[1] == wire_words::kHelloChannel &&
         std::ranges::none_of(selectors, &Selector::may_change_role);
}

// Kept out of line so that the fast path of check_permissions() does not set up this function's stack frame.
[[gnu::noinline]] Verdict check_selectors(std::span<const Selector> selectors, const Command& command,
                                          CallWords arguments) {
  std::vector<FoundKey> keys;
  FoundChannels channels;
  if (command.takes(arguments.size())) {
    // If malformed arguments prevent key extraction, check no keys. The command's handler will reject them.
    if (!find_keys(command, arguments, keys)) keys.clear();
    channels = find_channels(command, arguments);
  } else if (command.first_key_use != 0 && command.first_key < arguments.size()) {
    keys.push_back({command.first_key, command.first_key_use});
  }
  const bool is_forged_hello = is_denied_hello(selectors, command, arguments);
  Verdict farthest;
  for (const Selector& selector : selectors) {
    const Verdict verdict = check_selector(selector, command, arguments, keys, channels);
    if (verdict.allows()) return is_forged_hello ? denial(Denied::kChannel, 1) : verdict;
    if (std::tie(verdict.denied, verdict.position) > std::tie(farthest.denied, farthest.position))
      farthest = verdict;
  }
  return farthest;
}

bool reads_all_keys(const Selector& selector) {
  return selector.has_all_keys || std::ranges::any_of(selector.keys, [](const KeyPattern& pattern) {
           return pattern.text == "*" && (pattern.rights & key_right::kRead) != 0;
         });
}

}  // namespace

Verdict check_permissions(const User& user, const Command& command, CallWords arguments) {
  // Fast path for single-key commands: skip key extraction if the user has every permission that the command
  // could need (for SET, that includes read access for its GET option).
  if (command.single_key && command.first_key < arguments.size() &&
      command.traits.channels == NamedChannels::kNone) {
    for (const Selector& selector : user.selectors) {
      if (selector.commands[command.index] &&
          allows_key(selector, arguments[command.first_key], command.first_key_use))
        return {};
    }
  }
  return check_selectors(user.selectors, command, arguments);
}

bool lacks_right_to_hello(const User& user, const Command& command, CallWords arguments) {
  return is_denied_hello(user.selectors, command, arguments);
}

bool may_read_any_key_in(const User& user, const Command& command, CallWords arguments) {
  return std::ranges::any_of(user.selectors, [&](const Selector& selector) {
    return reads_all_keys(selector) && check_selectors({&selector, 1}, command, arguments).allows();
  });
}

bool may_read_key(const User& user, std::string_view key) {
  return std::ranges::any_of(user.selectors, [&](const Selector& selector) {
    return allows_key(selector, key, key_use::kAccess);
  });
}

bool may_read_all_keys(const User& user) { return std::ranges::any_of(user.selectors, reads_all_keys); }

bool may_subscribe(const User& user, std::string_view channel, bool is_pattern) {
  return std::ranges::any_of(user.selectors, [&](const Selector& selector) {
    return allows_channel(selector, channel, is_pattern);
  });
}

std::string_view object_of(Verdict refusal, const Command& command, CallWords arguments) {
  return refusal.denied == Denied::kCommand ? std::string_view(command.name) : arguments[refusal.position];
}

std::string describe_denial(const DenialTexts& texts, Verdict refusal, const User& user,
                            const Command& command, CallWords arguments) {
  const std::string_view text = refusal.denied == Denied::kCommand ? texts.command
                                : refusal.denied == Denied::kKey   ? texts.key
                                                                   : texts.channel;
  const std::string_view object = object_of(refusal, command, arguments);
  return fmt::format(fmt::runtime(text), user.name, object.substr(0, object.find('\0')));
}

std::string refusal_in_transaction(Verdict refusal) {
  return fmt::format(
      "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command is "
      "no longer allowed for the following reason: no permission to {}",
      refusal.denied == Denied::kCommand ? "execute the command or subcommand"
      : refusal.denied == Denied::kKey   ? "touch the specified keys"
                                         : "access one of the channels used as arguments");
}

}  // namespace skein
