// A user as a value: its passwords, and what it may do.
//
// rules.h changes and describes one, verdict.h judges calls by it, and Access (session/access.h) has those of
// a node.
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
  // Nearly all patterns are a name or a prefix, which need no glob matcher.
  enum class Form : std::uint8_t { kName, kPrefix, kGlob };

  std::string text;
  std::uint32_t literal = 0;  // so many bytes in front stand for themselves
  Form form = Form::kGlob;
  std::uint8_t rights = 0;  // key_right
};

// A command that is allowed only with this word behind its name (+select|0).
struct FirstArgument {
  std::uint16_t command = 0;  // Command::index
  std::string word;
};

// Rights that count together: one selector has to allow a call's command, all of its keys and all of its
// channels.
struct Selector {
  std::bitset<kMostCommands> commands;  // by Command::index
  // The commands that are missing from `commands` only because of command/table/overlaps.h.
  std::bitset<kMostCommands> inherited_denials;
  bool has_all_keys = false;
  bool has_all_channels = false;
  std::vector<KeyPattern> keys;
  std::vector<std::string> channels;
  std::vector<FirstArgument> first_arguments;
  // The rules that have led to `commands`, as they were given, behind +@all or -@all. A list computed from
  // the bits would name commands that another server lacks.
  bool begins_with_all_commands = false;
  std::vector<std::string> command_rules;

  [[nodiscard]] bool allows_everything() const { return has_all_keys && has_all_channels && commands.all(); }
};

struct User {
  // Kept to be shown and saved: payloads are checked whatever a user's rules say.
  enum class Payloads : std::uint8_t { kUnsaid, kSanitized, kSkipped };

  std::vector<Selector> selectors;  // the first holds the rules outside parentheses, and is always there
  std::string name;
  std::vector<std::string> digests;  // SHA-256 of each password
  bool is_on = false;
  bool takes_any_password = false;  // nopass
  Payloads payloads = Payloads::kUnsaid;

  [[nodiscard]] bool may_do_everything() const {
    return std::ranges::any_of(selectors, &Selector::allows_everything);
  }
};

}  // namespace skein
