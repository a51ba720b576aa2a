// A spec at run time: what a node derives from it once, and finds by name for each call.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/builtin_modules.h>
#include <skein/base/compat.h>
#include <skein/base/result.h>
#include <skein/command/table/flags.h>

namespace skein {

struct CommandSpec;  // skein/command/table/spec.h

struct Command {
  const CommandSpec* spec = nullptr;
  Handler handler = nullptr;
  DeclaredFlags declared_flags = nullptr;
  std::uint32_t flags = 0;       // as the spec has them
  std::uint32_t categories = 0;  // of ACL, all that it has
  CommandTraits traits{};
  std::string_view unroutable;  // as the spec has it
  int arity = 0;
  std::uint32_t gates = 0;  // skein/command/table/gates.h: those this command has to pass
  std::uint16_t index = 0;  // into statistics, and users' rights
  // Where the first key stands; 0: none, or at no fixed place. A script may have an argument there.
  std::uint16_t first_key = 0;
  std::uint32_t first_key_use = 0;  // the most that a call does with it; 0: it may be no key
  bool single_key = false;          // exactly the one key at first_key
  bool changes_connection = false;
  Command* container = nullptr;
  std::string name;    // lower case, "get" or "config|get": as redis shows it
  std::string called;  // what clients have to type (rename-command), lower case
  std::vector<Command*> subcommands;
  // With `declared_flags`: this command once for each answer of that, with the flags and gates that follow.
  std::vector<Command> forms;
  std::optional<ModuleIndex> module;  // The built-in module that provides the command.

  // The form that a call is judged as.
  [[nodiscard]] const Command& form_of(NodeView& node, std::span<const std::string_view> arguments) const;
  [[nodiscard]] bool is(std::uint32_t any_of) const { return (flags & any_of) != 0; }
  // Whether clients are told that it is there.
  [[nodiscard]] bool is_listed() const { return !traits.hidden && !traits.replication_only; }
  // Returns whether calls are logged with their user. That applies to administrative commands, and to writes
  // without keys, such as FLUSHALL and FUNCTION LOAD.
  [[nodiscard]] bool is_audited() const;
  // Whether a call may have so many arguments, the name included.
  [[nodiscard]] bool takes(std::size_t count) const {
    return arity >= 0 ? count == static_cast<std::size_t>(arity) : count >= static_cast<std::size_t>(-arity);
  }
};

// All commands of a node. Immutable once built, but for rename-command at start and builtin-modules.
class CommandTable {
 public:
  // Every spec must outlive the table.
  explicit CommandTable(std::span<const CommandSpec* const> specs, const Compat& compat = kDefaultCompat);

  // By the name a client typed, any case; containers are found, not their subcommands. Null if unknown.
  [[nodiscard]] const Command* find(std::string_view name) const;
  // The subcommand a container's second argument names, or null.
  [[nodiscard]] static const Command* find_sub(const Command& container, std::string_view name);
  // The command a call means: the subcommand where there is one. Null when there is no such command.
  [[nodiscard]] const Command* resolve(std::span<const std::string_view> arguments) const {
    const Command* const command = find(arguments[0]);
    return command == nullptr || command->subcommands.empty() ? command : within(command, arguments);
  }
  // The same, but that a command which was renamed or removed is also known by its original name, where no
  // other has taken that, and so are the words of primaries. For servers that speak to us; clients are not to
  // find these.
  [[nodiscard]] const Command* resolve_original(std::span<const std::string_view> arguments) const;
  // By the name redis shows, "config|get".
  [[nodiscard]] const Command* find_full(std::string_view full_name) const;

  // Makes `wrapper` the handler of every audited command. It must call the handler of the command's spec.
  void wrap_audited(Handler wrapper);
  // An empty new name removes the command.
  Result<void> rename(std::string_view name, std::string_view to);
  // Hides the commands of all other built-in modules from clients. resolve_original() still finds them. A new
  // table has all modules enabled.
  void enable_modules(ModuleSet modules);
  [[nodiscard]] ModuleSet enabled_modules() const { return enabled_modules_; }
  [[nodiscard]] bool is_enabled(const Command& command) const {
    return !command.module || enabled_modules_.has(*command.module);
  }
  // Returns the command that find() would return if its module were enabled, or null.
  [[nodiscard]] const Command* find_disabled(std::string_view name) const;

  // Containers and plain commands, without subcommands, in a stable order.
  [[nodiscard]] std::span<const Command* const> top_level() const { return top_level_; }
  // The top-level commands that COMMAND shows.
  [[nodiscard]] const std::vector<const Command*>& listed() const { return listed_; }
  // The top-level commands that clients have to call by another name, or cannot call.
  [[nodiscard]] std::span<const Command* const> renamed() const { return renamed_; }
  // Everything that can be executed or counted; `index` points here.
  [[nodiscard]] std::span<const std::unique_ptr<Command>> all() const { return all_; }

 private:
  struct Cell {
    std::uint64_t low = 0;  // the name's first sixteen bytes in lower case
    std::uint64_t high = 0;
    std::uint32_t size = 0;
    bool whole = false;  // the two words say all: up to sixteen letters
    const Command* command = nullptr;
  };
  Command* add(const CommandSpec& spec, Command* container);
  [[nodiscard]] static const Command* within(const Command* command,
                                             std::span<const std::string_view> arguments);
  [[nodiscard]] const Command* find_word_of_primaries(const Command* container, std::string_view name) const;
  void rebuild_index();

  std::vector<std::unique_ptr<Command>> all_;
  std::vector<const Command*> top_level_;
  std::vector<const Command*> listed_;
  std::vector<const Command*> renamed_;
  std::vector<const Command*> words_of_primaries_;  // in no other list but `all_`
  std::vector<Cell> cells_;
  std::uint64_t cell_mask_ = 0;
  ModuleSet enabled_modules_ = ModuleSet::all();
  std::vector<const Command*> disabled_;
};

}  // namespace skein
