// An ACL user with its passwords and permissions.
//
// rules.h modifies and formats users, verdict.h checks their permissions, and Access (session/access.h) owns
// the users of a server.
#pragma once

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <string>
#include <vector>

#include <skein/command/table/flags.h>

namespace skein {

namespace key_right {
enum : std::uint8_t { kRead = 1, kWrite = 2, kBoth = kRead | kWrite };
}

struct KeyPattern {
  // The shape of the pattern. An exact key (kName) or a prefix followed by '*' (kPrefix) is matched without
  // the slower glob matcher.
  enum class Form : std::uint8_t { kName, kPrefix, kGlob };

  std::string text;
  std::uint32_t literal = 0;  // The length of the prefix before the first glob metacharacter.
  Form form = Form::kGlob;
  std::uint8_t rights = 0;  // A mask of key_right bits.
};

// Allows a command only with a specific first argument, as in the rule +select|0.
struct FirstArgument {
  std::uint16_t command = 0;  // The command's index in the command table.
  std::string word;
};

// One set of ACL permissions. A command may run only if a single selector allows the command, all of its keys
// and all of its channels.
struct Selector {
  std::bitset<kMaxCommands> commands;  // The allowed commands, indexed by Command::index.
  // Commands that are denied only because an older, equivalent command is denied, as COMMANDLOG is by
  // -slowlog. See command/table/overlaps.h.
  std::bitset<kMaxCommands> inherited_denials;
  bool has_all_keys = false;
  bool has_all_channels = false;
  bool may_change_role = false;  // `commands` includes REPLICAOF or SLAVEOF.
  std::vector<KeyPattern> keys;
  std::vector<std::string> channels;
  std::vector<FirstArgument> first_arguments;
  // The command rules as the operator gave them: an initial +@all or -@all, followed by `command_rules`. ACL
  // LIST and ACL SAVE print these rules. Rules derived from the `commands` bitmap instead could name commands
  // that other servers do not have.
  bool begins_with_all_commands = false;
  std::vector<std::string> command_rules;

  [[nodiscard]] bool allows_everything() const { return has_all_keys && has_all_channels && commands.all(); }
};

struct User {
  // The sanitize-payload flag is only displayed and saved. RESTORE payloads are always validated.
  enum class Payloads : std::uint8_t { kUnspecified, kSanitized, kSkipped };

  // Never empty. The first is the root selector, which holds the rules outside parentheses.
  std::vector<Selector> selectors;
  std::string name;
  std::vector<std::string> digests;  // The SHA-256 hash of each password, in hex.
  bool is_on = false;
  bool takes_any_password = false;  // Set by the `nopass` rule.
  Payloads payloads = Payloads::kUnspecified;

  [[nodiscard]] bool may_do_everything() const {
    return std::ranges::any_of(selectors, &Selector::allows_everything);
  }
};

}  // namespace skein
