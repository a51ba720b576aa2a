#include "selector_rules.h"

#include <utility>

#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/command/table/later_commands.h>
#include <skein/command/table/overlaps.h>
#include <skein/command/table/spec_words.h>

namespace skein {

namespace {

KeyPattern key_pattern(std::string_view text, std::uint8_t rights) {
  const std::size_t literal = std::min(text.find_first_of("*?[\\"), text.size());
  const std::string_view rest = text.substr(literal);
  return {.text = std::string(text),
          .literal = static_cast<std::uint32_t>(literal),
          .form = rest.empty()  ? KeyPattern::Form::kName
                  : rest == "*" ? KeyPattern::Form::kPrefix
                                : KeyPattern::Form::kGlob,
          .rights = rights};
}

// Parses "R", "W", "RW" or "WR", ignoring case, into permission bits. Returns 0 for invalid input.
std::uint8_t parse_key_rights(std::string_view letters) {
  std::uint8_t rights = 0;
  for (const char letter : to_upper(letters)) {
    const int right = letter == 'R' ? key_right::kRead : letter == 'W' ? key_right::kWrite : 0;
    if (right == 0 || (rights & right) != 0) return 0;
    rights = static_cast<std::uint8_t>(rights | right);
  }
  return rights;
}

// Applies a rule of the form ~pattern, %R~pattern, %W~pattern or %RW~pattern.
RuleError add_key_pattern(Selector& selector, std::string_view rule) {
  if (selector.has_all_keys) return RuleError::kKeyAfterAllKeys;
  const std::size_t tilde = std::min(rule.find('~'), rule.size());
  const std::uint8_t rights =
      tilde == 0 ? std::uint8_t{key_right::kBoth} : parse_key_rights(rule.substr(1, tilde - 1));
  const std::string_view text = rule.substr(std::min(tilde + 1, rule.size()));
  if (rights == 0 || !is_one_word(text)) return RuleError::kSyntax;
  const auto known = std::ranges::find(selector.keys, text, &KeyPattern::text);
  if (known == selector.keys.end()) {
    selector.keys.push_back(key_pattern(text, rights));
  } else {
    known->rights |= rights;
  }
  return RuleError::kNone;
}

RuleError add_channel_pattern(Selector& selector, std::string_view text) {
  if (selector.has_all_channels) return RuleError::kChannelAfterAllChannels;
  if (!is_one_word(text)) return RuleError::kSyntax;
  if (std::ranges::find(selector.channels, text) == selector.channels.end())
    selector.channels.emplace_back(text);
  return RuleError::kNone;
}

void set_all_commands(Selector& selector, bool allowed) {
  allowed ? selector.commands.set() : selector.commands.reset();
  selector.may_change_role = allowed;
  selector.inherited_denials.reset();
  selector.first_arguments.clear();
  selector.begins_with_all_commands = allowed;
  selector.command_rules.clear();
}

// Allows or denies a command and all of its subcommands. Returns whether the selector changed.
bool set_command(Selector& selector, const Command& command, bool allowed) {
  bool changed = selector.commands[command.index] != allowed;
  selector.commands[command.index] = allowed;
  changed |= std::erase_if(selector.first_arguments,
                           [&](const FirstArgument& first) { return first.command == command.index; }) != 0;
  for (const Command* sub : command.subcommands) changed |= set_command(selector, *sub, allowed);
  return changed;
}

// Appends a rule to the selector's list, and drops the earlier rules that it supersedes: those for the same
// name or its subcommands.
void note_rule(Selector& selector, bool allowed, const std::string& name) {
  const std::string parts = name + "|";
  std::erase_if(selector.command_rules, [&](std::string_view rule) {
    return equals_ignore_case(rule.substr(1), name) || rule.substr(1).starts_with(parts);
  });
  selector.command_rules.push_back((allowed ? "+" : "-") + name);
}

RuleError set_category(Selector& selector, std::string_view name, bool allowed,
                       const CommandTable& commands) {
  const std::uint32_t category = find_category(name);
  if (category == 0 && !is_later_category(name)) return RuleError::kUnknownName;
  for (const auto& command : commands.all()) {
    if ((command->categories & category) != 0) set_command(selector, *command, allowed);
  }
  note_rule(selector, allowed, "@" + to_lower(name));
  return RuleError::kNone;
}

RuleError allow_first_argument(Selector& selector, const Command& command, std::string_view word,
                               const RuleContext& context) {
  if (command.container != nullptr) return RuleError::kArgumentOfSubcommand;
  if (word.empty()) return RuleError::kSyntax;
  if (!command.subcommands.empty()) return RuleError::kUnknownName;
  if (!is_one_word(word)) return RuleError::kSyntax;
  const bool is_known = std::ranges::any_of(selector.first_arguments, [&](const FirstArgument& first) {
    return first.command == command.index && equals_ignore_case(first.word, word);
  });
  const bool is_redundant = is_known || selector.commands[command.index];
  if (!is_redundant) selector.first_arguments.push_back({command.index, std::string(word)});
  if (context.keeps_redundant_rules) {
    note_rule(selector, true, command.name + "|" + to_lower(word));
  } else if (!is_redundant) {
    note_rule(selector, true, command.name + "|" + std::string(word));
  }
  return RuleError::kNone;
}

// Returns whether `name` is a known Redis, Valkey or module command that Skein lacks. A module command is
// recognized by its prefix alone, so this function also rejects characters that are unsafe in an ACL file.
bool names_later_command(std::string_view name) {
  return find_later_command(name) != nullptr &&
         to_lower(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-|") == std::string::npos;
}

bool has_rule_for_later_subcommand(const Selector& selector, const Command& container) {
  const std::string prefix = container.name + "|";
  return std::ranges::any_of(selector.command_rules, [&](std::string_view rule) {
    return rule.substr(1).starts_with(prefix) && names_later_command(rule.substr(1));
  });
}

// Applies a +name or -name rule. `name` is a category, a command, a subcommand, or a command with its first
// argument.
RuleError set_commands(Selector& selector, std::string_view name, bool allowed, const RuleContext& context) {
  const CommandTable& commands = context.commands;
  if (name.starts_with('@')) return set_category(selector, name.substr(1), allowed, commands);
  if (const Command* command = find_by_original_name(commands, name)) {
    if (set_command(selector, *command, allowed) || context.keeps_redundant_rules ||
        is_overlapping_command(command->name) || command->module ||
        has_rule_for_later_subcommand(selector, *command))
      note_rule(selector, allowed, command->name);
    return RuleError::kNone;
  }
  // A rule for a command that Skein lacks has no effect. Keep it anyway, so that the saved ACL file still
  // means the same to the Redis or Valkey server that it came from.
  if (names_later_command(name)) {
    note_rule(selector, allowed, to_lower(name));
    return RuleError::kNone;
  }
  const std::size_t bar = name.rfind('|');
  if (!allowed || bar == std::string_view::npos) return RuleError::kUnknownName;
  const Command* command = find_by_original_name(commands, name.substr(0, bar));
  return command == nullptr ? RuleError::kUnknownName
                            : allow_first_argument(selector, *command, name.substr(bar + 1), context);
}

bool allows_role_change(const Selector& selector, const CommandTable& commands) {
  const auto allows = [&](std::string_view name) {
    const Command* const command = find_by_original_name(commands, name);
    return command != nullptr && selector.commands[command->index];
  };
  return allows("replicaof") || allows("slaveof");
}

}  // namespace

const Command* find_by_original_name(const CommandTable& commands, std::string_view name) {
  const auto all = commands.all();
  const auto found = std::ranges::find_if(all, [&](const auto& command) {
    return command->is_listed() && equals_ignore_case(command->name, name);
  });
  return found == all.end() ? nullptr : found->get();
}

Selector new_selector(const RuleContext& context) {
  Selector selector;
  selector.has_all_channels = context.grants_channels;
  return selector;
}

RuleError apply_selector_rule(Selector& selector, std::string_view rule, const RuleContext& context) {
  const auto is = [&](std::string_view word) { return equals_ignore_case(rule, word); };
  if (is("allkeys") || is("~*") || is("resetkeys")) {
    selector.has_all_keys = !is("resetkeys");
    selector.keys.clear();
  } else if (is("allchannels") || is("&*") || is("resetchannels")) {
    selector.has_all_channels = !is("resetchannels");
    selector.channels.clear();
  } else if (is("allcommands") || is("+@all")) {
    set_all_commands(selector, true);
  } else if (is("nocommands") || is("-@all")) {
    set_all_commands(selector, false);
  } else if (rule.starts_with('~') || rule.starts_with('%')) {
    return add_key_pattern(selector, rule);
  } else if (rule.starts_with('&')) {
    return add_channel_pattern(selector, rule.substr(1));
  } else if (rule.starts_with('+') || rule.starts_with('-')) {
    selector.commands |= std::exchange(selector.inherited_denials, {});
    const RuleError error = set_commands(selector, rule.substr(1), rule[0] == '+', context);
    inherit_denials(selector, context.commands);
    selector.may_change_role = allows_role_change(selector, context.commands);
    return error;
  } else if (!is("alldbs")) {  // Valkey 9.1 writes `alldbs` for users with access to all databases.
    return RuleError::kSyntax;
  }
  return RuleError::kNone;
}

}  // namespace skein
