#include <skein/server/process/cpu_list.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include <skein/base/system_filter.h>
#include <skein/base/text.h>

namespace skein {

namespace {

std::optional<std::int64_t> number_in(std::string_view text, std::int64_t below) {
  const auto number = parse_int64(text);
  return number && *number >= 0 && *number < below ? number : std::nullopt;
}

// Adds one CPU number or range to the set. Returns false if it is invalid.
bool add(std::string_view item, cpu_set_t& to) {
  const std::size_t colon = std::min(item.find(':'), item.size());
  const std::string_view range = item.substr(0, colon);
  const std::size_t dash = std::min(range.find('-'), range.size());
  const auto first = number_in(range.substr(0, dash), CPU_SETSIZE);
  const auto last = dash == range.size() ? first : number_in(range.substr(dash + 1), CPU_SETSIZE);
  const auto step =
      colon == item.size() ? std::optional<std::int64_t>(1) : number_in(item.substr(colon + 1), CPU_SETSIZE);
  if (!first || !last || !step || *step == 0) return false;
  const auto [from, to_incl] = std::minmax(*first, *last);
  for (std::int64_t cpu = from; cpu <= to_incl; cpu += *step) CPU_SET(static_cast<std::size_t>(cpu), &to);
  return true;
}

}  // namespace

std::optional<cpu_set_t> parse_cpu_list(std::string_view list) {
  cpu_set_t set;
  CPU_ZERO(&set);
  for (;;) {
    const std::size_t comma = std::min(list.find(','), list.size());
    if (!add(list.substr(0, comma), set)) return std::nullopt;
    if (comma == list.size()) return set;
    list.remove_prefix(comma + 1);
  }
}

Result<void> set_affinity(std::string_view list, pid_t pid) {
  if (list.empty()) return {};
  const auto set = parse_cpu_list(list);
  if (!set) return Error(fmt::format("'{}' is not a valid CPU list (example: 0-3,8-14:2)", list));
  if (!may_call(RiskyCall::kSetAffinity)) {
    return Error(fmt::format(
        "Cannot set the CPU affinity to {}: the system call filter forbids it. Set CPUAffinity or SystemCallFilter=sched_setaffinity in the systemd unit",
        list));
  }
  if (::sched_setaffinity(pid, sizeof *set, &*set) == 0) return {};
  return Error(fmt::format("Cannot set the CPU affinity to {}: {}", list, std::strerror(errno)));
}

}  // namespace skein
