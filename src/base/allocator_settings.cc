#include <skein/base/allocator_settings.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>

#ifndef SKEIN_SANITIZED
#include <jemalloc/jemalloc.h>
#endif

namespace skein {

#ifdef SKEIN_SANITIZED

Result<std::optional<std::int64_t>> allocator_number(const std::string&, std::optional<std::int64_t>) {
  return Error(std::strerror(ENOENT));
}
Result<std::string> allocator_text(const std::string&, const std::optional<std::string>&) {
  return Error(std::strerror(ENOENT));
}
Result<void> run_allocator_action(const std::string&) { return Error(std::strerror(ENOENT)); }

#else

namespace {

// The mallctl names whose values are strings. jemalloc does not report types, and reading a number as a
// string would dereference an invalid pointer.
constexpr std::array kStringSettings{
    std::string_view{"version"},          std::string_view{"config.malloc_conf"},
    std::string_view{"opt.dss"},          std::string_view{"opt.junk"},
    std::string_view{"opt.zero_realloc"}, std::string_view{"opt.percpu_arena"},
    std::string_view{"opt.thp"},          std::string_view{"opt.metadata_thp"},
    std::string_view{"opt.prof_prefix"},  std::string_view{"opt.stats_print_opts"},
};

bool is_text(std::string_view name) {
  return std::find(kStringSettings.begin(), kStringSettings.end(), name) != kStringSettings.end() ||
         (name.starts_with("arena.") && name.ends_with(".dss"));
}

bool exists(const std::string& name) {
  std::array<std::size_t, 16> path;
  std::size_t depth = path.size();
  return mallctlnametomib(name.c_str(), path.data(), &depth) == 0;
}

}  // namespace

Result<std::optional<std::int64_t>> allocator_number(const std::string& name,
                                                     std::optional<std::int64_t> value) {
  // jemalloc does not report the size of a value, so try each width until one is accepted.
  int problem = EINVAL;
  for (const std::size_t width : {sizeof(std::int64_t), sizeof(std::int32_t), sizeof(bool)}) {
    std::int64_t old = 0;
    std::size_t size = width;
    const int unreadable = mallctl(name.c_str(), &old, &size, nullptr, 0);
    if (unreadable == EINVAL) continue;
    if (!value) {
      if (unreadable == 0) return std::optional(old);
      problem = unreadable;
      break;
    }
    std::int64_t fresh = width == sizeof(bool) ? static_cast<std::int64_t>(*value != 0) : *value;
    problem = mallctl(name.c_str(), nullptr, nullptr, &fresh, width);
    if (problem == 0) return unreadable == 0 ? std::optional(old) : std::nullopt;
    if (problem != EINVAL) break;
  }
  return Error(std::strerror(problem));
}

Result<std::string> allocator_text(const std::string& name, const std::optional<std::string>& value) {
  if (!exists(name)) return Error(std::strerror(ENOENT));
  if (!is_text(name)) return Error(std::strerror(EINVAL));
  const char* old = nullptr;
  std::size_t size = sizeof old;
  if (const int problem = mallctl(name.c_str(), static_cast<void*>(&old), &size, nullptr, 0); problem != 0)
    return Error(std::strerror(problem));
  std::string before = old != nullptr ? old : "";
  if (value) {
    const char* fresh = value->c_str();
    const int problem = mallctl(name.c_str(), nullptr, nullptr, static_cast<void*>(&fresh), sizeof fresh);
    if (problem != 0) return Error(std::strerror(problem));
  }
  return before;
}

Result<void> run_allocator_action(const std::string& name) {
  if (const int problem = mallctl(name.c_str(), nullptr, nullptr, nullptr, 0); problem != 0)
    return Error(std::strerror(problem));
  return {};
}

#endif

}  // namespace skein
