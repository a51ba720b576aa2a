// Handles ACL rules that deny a command but not a newer command with similar access. The pairs of commands
// are listed in command/table/overlaps.h.
#include <fmt/format.h>

#include <skein/acl/rules.h>
#include <skein/command/table/command.h>
#include <skein/command/table/overlaps.h>

#include "selector_rules.h"

namespace skein {

namespace {

// Returns the newer command of `overlap` if a user could run it to bypass the denial of the older command.
// That is the case if the selector's rules deny the older command by name, and allow the newer one only
// through a broad rule such as +@all. Otherwise returns null.
const Command* find_bypass(const Selector& selector, const CommandOverlap& overlap,
                           const CommandTable& commands) {
  bool denies_older = false;
  for (const std::string_view rule : selector.command_rules) {
    const std::string_view name = rule.substr(1);
    if (rule[0] == '+' && names_newer_command(overlap, name)) return nullptr;
    if (rule[0] == '-' && (name == overlap.older || name == top_level_name(overlap.older)))
      denies_older = true;
  }
  if (!denies_older) return nullptr;
  const Command* const older = find_by_original_name(commands, overlap.older);
  const Command* const newer = find_by_original_name(commands, overlap.newer);
  if (older == nullptr || newer == nullptr || selector.commands[older->index]) return nullptr;
  return selector.commands[newer->index] || selector.inherited_denials[newer->index] ? newer : nullptr;
}

}  // namespace

void inherit_denials(Selector& selector, const CommandTable& commands) {
  for (const CommandOverlap& overlap : kCommandOverlaps) {
    if (!overlap.inherits) continue;
    if (const Command* newer = find_bypass(selector, overlap, commands))
      selector.inherited_denials.set(newer->index);
  }
  selector.commands &= ~selector.inherited_denials;
}

std::vector<std::string> describe_overlapping_rules(std::span<const User> users,
                                                    const CommandTable& commands) {
  std::vector<std::string> lines;
  for (const CommandOverlap& overlap : kCommandOverlaps) {
    const auto is_affected = [&](const User& user) {
      return std::ranges::any_of(user.selectors, [&](const Selector& selector) {
        return find_bypass(selector, overlap, commands) != nullptr;
      });
    };
    const auto first = std::ranges::find_if(users, is_affected);
    if (first == users.end()) continue;
    const auto others = std::count_if(first + 1, users.end(), is_affected);
    const std::string rules =
        fmt::format("The ACL rules of user '{}'{} deny {}", first->name,
                    others == 0 ? "" : fmt::format(" and {} more", others), overlap.older);
    lines.push_back(
        overlap.inherits
            ? fmt::format("{0}, so {1} is denied too. Add +{1} to allow it", rules, overlap.newer)
            : fmt::format(
                  "{0} but allow {1}, which gives similar access. Add -{1} to deny it, or +{1} to keep it",
                  rules, overlap.newer));
  }
  return lines;
}

}  // namespace skein
