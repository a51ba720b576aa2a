// rename-command: new names for commands, over all the lines of a configuration.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/config/parse.h>

namespace skein {

class CommandTable;

// A configuration may be written for a server and read by a Sentinel: names of commands that the table lacks
// are taken, and kept from others, as if their commands were there.
class Renaming {
 public:
  explicit Renaming(CommandTable& commands);

  // An empty `to` removes the command. The error names what is wrong.
  Result<void> rename(std::string_view from, std::string_view to);

 private:
  CommandTable& commands_;
  std::set<std::string> without_command_;  // names in use, lower case
};

// All of them, in order; the error says which line. Also disables the commands that inherit a restriction
// (command/table/overlaps.h), and returns a warning for each newer command that the lines overlook.
Result<std::vector<ConfigNotice>> rename_commands(CommandTable& commands,
                                                  std::span<const RenamedCommand> renamed);

}  // namespace skein
