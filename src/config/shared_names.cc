#include <skein/config/shared_names.h>

#include <algorithm>

#include <skein/base/text.h>
#include <skein/config/directives.h>

namespace skein {

namespace {

constexpr std::string_view kSharedUserPrefix = "user:";
constexpr std::string_view kSharedLibraryPrefix = "library:";

}  // namespace

SharedName split_shared_name(std::string_view name) {
  if (name.starts_with(kSharedUserPrefix)) return {SharedKind::kUser, name.substr(kSharedUserPrefix.size())};
  if (name.starts_with(kSharedLibraryPrefix))
    return {SharedKind::kLibrary, name.substr(kSharedLibraryPrefix.size())};
  return {SharedKind::kDirective, name};
}

std::string shared_user_name(std::string_view user) { return std::string(kSharedUserPrefix).append(user); }

std::string shared_library_name(std::string_view library) {
  return std::string(kSharedLibraryPrefix).append(library);
}

std::optional<std::string> canonical_shared_name(std::string_view name) {
  if (split_shared_name(name).kind != SharedKind::kDirective) return std::string(name);
  const Directive* const row = find_directive(name);
  if (row == nullptr || !row->has_value()) return std::nullopt;
  return row->name == "requirepass" ? shared_user_name("default") : std::string(row->name);
}

bool ignores_shared_name(const Settings& settings, std::string_view name) {
  return std::ranges::any_of(settings.cluster_settings_ignore,
                             [&](const std::string& ignored) { return ignored == "*" || ignored == name; });
}

std::string list_shared_names(std::span<const std::string> names) {
  constexpr std::size_t kMaxListed = 20;
  std::string text;
  for (const std::string& name : names.first(std::min(names.size(), kMaxListed)))
    text.append(text.empty() ? "" : ", ").append(quote(name.substr(0, 128)));
  if (names.size() > kMaxListed)
    text.append(" and ").append(std::to_string(names.size() - kMaxListed)).append(" more");
  return text;
}

}  // namespace skein
