// Classifies the commands that INFO commandstats lists.
#pragma once

#include <map>
#include <string>

namespace skein {
struct Reply;
}

namespace skein::copy {

struct CommandKind {
  bool is_write = true;
  bool is_blocking = false;
  bool has_several_keys = false;
  bool is_foreign = false;  // This program lacks the command.
};

class CommandKinds {
 public:
  // Starts with the commands of this program.
  CommandKinds();

  [[nodiscard]] bool knows(const std::string& name) const { return kinds_.contains(name); }
  // Adds a command from the reply to COMMAND INFO. If the server does not describe it, it counts as a write.
  void learn(const std::string& name, const Reply& reply);
  [[nodiscard]] CommandKind operator[](const std::string& name) const;

 private:
  std::map<std::string, CommandKind> kinds_;
};

}  // namespace skein::copy
