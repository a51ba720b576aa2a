// The names that CLUSTER APPLY shares between nodes: a directive, `user:<name>` or `library:<name>`.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace skein {

struct Settings;

enum class SharedKind { kDirective, kUser, kLibrary };

struct SharedName {
  SharedKind kind = SharedKind::kDirective;
  std::string_view subject;  // The name without its prefix.
};
[[nodiscard]] SharedName split_shared_name(std::string_view name);
[[nodiscard]] std::string shared_user_name(std::string_view user);
[[nodiscard]] std::string shared_library_name(std::string_view library);

// Resolves a directive's alias and case, and turns `requirepass` into `user:default`. Returns nullopt for an
// unknown directive.
[[nodiscard]] std::optional<std::string> canonical_shared_name(std::string_view name);

// Returns whether `cluster-settings-ignore` covers this canonical name.
[[nodiscard]] bool ignores_shared_name(const Settings& settings, std::string_view name);

// Formats names for the log. A long list is truncated.
[[nodiscard]] std::string list_shared_names(std::span<const std::string> names);

}  // namespace skein
