#include <skein/command/table/later_commands.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>

namespace skein {

namespace {

constexpr LaterCommand kLater[] = {
    {"vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim",
     "Redis 8's vector sets"},
    {"cluster|migration", "Redis 8.4", "CLUSTER MIGRATESLOTS"},
    {"xcfgset xidmprecord", "Redis 8.6"},
    {"arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring arscan "
     "arseek arset",
     "Redis 8.8's arrays"},
    {"client|import-source", "Valkey 8.1"},
    {"cluster|flushslot", "Valkey 9.0", "CLUSTER GETKEYSINSLOT and UNLINK"},
    {"trimslots", "Redis 8.4", {}, true},
    {"json.", "the JSON module"},
    {"ft.", "the search module"},
    {"ts.", "the time series module"},
    {"bf. cf. cms. tdigest. topk.", "the Bloom module"},
};

constexpr std::string_view kLaterCategories = "array cms cuckoo search tdigest timeseries topk";

bool has_name(std::string_view names, std::string_view wanted) {
  while (!names.empty()) {
    const std::string_view name = names.substr(0, names.find(' '));
    names.remove_prefix(std::min(name.size() + 1, names.size()));
    if (equals_ignore_case(name, name.ends_with('.') ? wanted.substr(0, name.size()) : wanted)) return true;
  }
  return false;
}

}  // namespace

const LaterCommand* find_later_command(std::string_view name) {
  const std::string_view container = name.substr(0, name.find('|'));
  const auto* const found = std::ranges::find_if(kLater, [&](const LaterCommand& later) {
    return has_name(later.names, name) || (container != name && has_name(later.names, container));
  });
  return found == std::end(kLater) ? nullptr : found;
}

bool is_later_category(std::string_view name) { return has_name(kLaterCategories, name); }

std::string describe(const LaterCommand& command) {
  return fmt::format("a command of {} that Skein does not have{}{}", command.provider,
                     command.instead.empty() ? "" : "; instead: ", command.instead);
}

}  // namespace skein
