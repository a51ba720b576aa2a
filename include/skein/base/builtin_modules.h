// The registry of built-in modules. A built-in module is a value type and its commands, which Redis gets from
// a loadable module and Skein implements natively in src/modules/<name>. See
// docs/internals/extending.md#adding-a-value-type.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace skein {

struct CommandSpec;
struct ModuleType;

struct BuiltinModule {
  std::string_view name;            // In `builtin-modules`, in capabilities, and as an ACL category.
  std::string_view listed_name;     // In MODULE LIST, HELLO and INFO.
  std::string_view type_name;       // In TYPE and in RDB files. It has nine characters.
  std::string_view values;          // The values' name in messages, in the plural.
  std::string_view command_prefix;  // In lower case.
  // A read command with required arguments. If another server knows it, that server can load the values.
  std::string_view probe_command;
  // The base names of the libraries that `loadmodule` accepts for this module, separated by spaces.
  std::string_view libraries;
  std::string_view events{};  // The names of the keyspace events, separated by spaces.
};

struct ModuleRegistration {
  BuiltinModule module;
  const ModuleType& (*type)();
  std::span<const CommandSpec* const> (*commands)();
};

const ModuleType& json_module_type();
std::span<const CommandSpec* const> json_commands();
const ModuleType& bloom_module_type();
std::span<const CommandSpec* const> bloom_commands();

// Returns one member of every registration. This runs at compile time, so a layer that reads only the names
// does not link the modules' code.
template <typename Member>
consteval auto registered(Member ModuleRegistration::* member) {
  const std::array registrations{
      ModuleRegistration{
          .module = {.name = "json",
                     .listed_name = "ReJSON",
                     .type_name = "ReJSON-RL",
                     .values = "JSON documents",
                     .command_prefix = "json.",
                     .probe_command = "JSON.GET",
                     .libraries = "rejson librejson redisjson libjson",
                     .events = "json.arrappend json.arrinsert json.arrpop json.arrtrim json.clear json.del "
                               "json.merge json.mset json.numincrby json.nummultby json.numpowby json.set "
                               "json.strappend json.toggle"},
          .type = json_module_type,
          .commands = json_commands,
      },
      ModuleRegistration{
          .module = {.name = "bloom",
                     .listed_name = "bf",
                     .type_name = "MBbloom--",
                     .values = "Bloom filters",
                     .command_prefix = "bf.",
                     .probe_command = "BF.SCANDUMP",
                     .libraries = "redisbloom rebloom libvalkey_bloom"},
          .type = bloom_module_type,
          .commands = bloom_commands,
      },
  };
  std::array<Member, std::tuple_size_v<decltype(registrations)>> members{};
  for (std::size_t i = 0; i < members.size(); ++i) members[i] = registrations[i].*member;
  return members;
}

inline constexpr auto kBuiltinModules = registered(&ModuleRegistration::module);
// The version that the modules report, which is that of Redis 8.8.0.
inline constexpr int kBuiltinModuleVersion = 80800;

// An index into kBuiltinModules. It is never stored or sent.
using ModuleIndex = std::size_t;
// A number of keys for each module.
using ModuleCounts = std::array<std::uint64_t, kBuiltinModules.size()>;

[[nodiscard]] constexpr std::optional<ModuleIndex> find_module(std::string_view BuiltinModule::* member,
                                                               std::string_view value) {
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    if (kBuiltinModules[module].*member == value) return module;
  }
  return std::nullopt;
}
// Returns the module whose prefix the command's name has, in any case.
[[nodiscard]] std::optional<ModuleIndex> module_of_command(std::string_view command);
// Returns the module that replaces the library at `path`.
[[nodiscard]] std::optional<ModuleIndex> module_of_library(std::string_view path);

// Returns the text that follows the "unknown command" error for a command of a disabled module.
[[nodiscard]] std::string disabled_module_hint(ModuleIndex module);

struct ModuleSet {
  std::uint32_t bits = 0;

  [[nodiscard]] static constexpr ModuleSet all() { return {(1U << kBuiltinModules.size()) - 1}; }
  [[nodiscard]] static constexpr ModuleSet only(ModuleIndex module) { return {1U << module}; }
  [[nodiscard]] static ModuleSet with_keys(const ModuleCounts& counts);
  // Parses names that are separated by commas. It ignores unknown names, which may come from later versions.
  [[nodiscard]] static ModuleSet parse(std::string_view names);

  [[nodiscard]] constexpr bool empty() const { return bits == 0; }
  [[nodiscard]] constexpr bool has(ModuleIndex module) const { return (bits >> module & 1) != 0; }
  constexpr void add(ModuleIndex module) { bits |= only(module).bits; }
  [[nodiscard]] std::string names(std::string_view separator = ",") const;
  // Returns a text such as "JSON documents and Bloom filters".
  [[nodiscard]] std::string values() const;

  friend constexpr ModuleSet operator|(ModuleSet a, ModuleSet b) { return {a.bits | b.bits}; }
  friend constexpr ModuleSet operator&(ModuleSet a, ModuleSet b) { return {a.bits & b.bits}; }
  friend constexpr ModuleSet operator-(ModuleSet a, ModuleSet b) { return {a.bits & ~b.bits}; }
  friend bool operator==(ModuleSet, ModuleSet) = default;
};

// Says that no values of `modules` can be created because of `replica`, and how to fix that.
[[nodiscard]] std::string describe_module_refusal(ModuleSet modules, std::string_view replica);

// Calls `visit` with each item of a list.
template <typename Visit>
constexpr void for_each_listed(std::string_view list, char separator, Visit&& visit) {
  for (std::size_t begin = 0, end = 0; begin < list.size(); begin = ++end) {
    while (end < list.size() && list[end] != separator) ++end;
    visit(list.substr(begin, end - begin));
  }
}

}  // namespace skein
