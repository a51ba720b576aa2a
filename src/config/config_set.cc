// CONFIG SET: several at once, all or none.
#include <skein/base/text.h>
#include <skein/config/config.h>
#include <skein/config/shared_document.h>

#include <algorithm>

#include "checks.h"
#include "group_rules.h"

namespace skein {

namespace {

struct Wanted {
  const Directive* row;
  std::string name;  // lower case: two names of one directive count as two
  std::string_view value;
};

SetRefusal invalid(std::string_view name, std::string reason) {
  return {SetRefusal::Kind::kInvalid, std::string(name), std::move(reason)};
}

// Everything that can be said before a value is looked at. The first complaint wins,
// except that a name nobody knows is told before a value of a known one is even read.
std::variant<std::vector<Wanted>, SetRefusal> find_all(const Config& config,
                                                       std::span<const std::string_view> names_and_values,
                                                       const SetContext& context) {
  std::vector<Wanted> wanted;
  for (std::size_t i = 0; i + 1 < names_and_values.size(); i += 2) {
    const std::string_view name = names_and_values[i];
    const Directive* row = find_directive(name);
    if (row == nullptr || !row->has_value()) {
      return SetRefusal{SetRefusal::Kind::kUnknown, std::string(name), {}};
    }
    if (row->change == Change::kAtStartOnly) {
      const bool is_new_name = row->alias.empty() || equals_ignore_case(name, row->alias);
      if (row->is(kAcceptsCurrentValue) && is_new_name && names_and_values[i + 1] == config.text(*row))
        continue;
      return invalid(name, "can't set immutable config");
    }
    if (row->is(kProtected) && !context.may_set_protected) return invalid(name, "can't set protected config");
    if (row->is(kNotWhileLoading) && context.loading) {
      return SetRefusal{SetRefusal::Kind::kLoading, std::string(name), {}};
    }
    std::string lower = to_lower(name);
    const bool twice =
        std::any_of(wanted.begin(), wanted.end(), [&](const Wanted& w) { return w.name == lower; });
    if (twice) return invalid(name, "duplicate parameter");
    wanted.push_back({row, std::move(lower), names_and_values[i + 1]});
  }
  return wanted;
}

}  // namespace

std::string SetRefusal::message() const {
  if (kind == Kind::kUnknown) return "Unknown option or number of arguments for CONFIG SET - '" + name + "'";
  const std::string head = "CONFIG SET failed (possibly related to argument '" + name + "')";
  return reason.empty() ? head : head + " - " + reason;
}

// Without `flatten`, the linker may pick the copy constructor of a unit that is not optimized.
[[gnu::flatten]] SettingsChange::SettingsChange(const Settings& before)
    : before_(std::make_shared<const Settings>(before)) {}

bool SettingsChange::asks_for(SettingAction action) const {
  return std::any_of(changed_.begin(), changed_.end(),
                     [&](const Directive* row) { return row->action == action; });
}

std::variant<SettingsChange, SetRefusal> set_all(Config& config,
                                                 std::span<const std::string_view> names_and_values,
                                                 const SetContext& context) {
  if (names_and_values.size() % 2 != 0) return SetRefusal{SetRefusal::Kind::kSyntax, {}, {}};
  auto found = find_all(config, names_and_values, context);
  if (auto* refusal = std::get_if<SetRefusal>(&found)) return std::move(*refusal);

  SettingsChange change(config.settings());
  const auto refuse = [&](const Wanted& item, std::string reason) {
    undo(config, change);
    return invalid(item.name, std::move(reason));
  };
  for (const auto& item : std::get<std::vector<Wanted>>(found)) {
    const std::string before = config.text(*item.row);
    if (auto result = config.set(*item.row, item.value); !result)
      return refuse(item, result.error().message());
    // In a group, `sync-replication auto` means `yes`, as it does in a file.
    if (config->has_group_name() && config->sync_replication == SyncMode::kAuto)
      (void)config.set("sync-replication", "yes");
    if (item.row->is(kNamesFile) || config.text(*item.row) != before) change.add(item.row);
  }
  // This check comes after all values are set, so that one command can ignore a name and change it.
  for (const auto& item : std::get<std::vector<Wanted>>(found)) {
    const SharedEntry* const shared = enforced_entry(config.settings(), item.row->name);
    if (shared == nullptr || shared->value == item.value || shared->value == config.text(*item.row)) continue;
    if (std::ranges::find(change.changed(), item.row) != change.changed().end())
      return refuse(item, describe_shared_name(item.row->name));
  }
  if (auto contradiction = find_group_contradiction(config)) {
    undo(config, change);
    return invalid(contradiction->directive, std::move(contradiction->reason));
  }
  if (auto result = check_bus_protection(config.settings()); !result) {
    undo(config, change);
    return invalid("cluster-bus-port-protected-mode", result.error().message());
  }
  if (auto result = check_cluster_settings(config.settings()); !result) {
    undo(config, change);
    return invalid("cluster-settings", result.error().message());
  }
  return change;
}

void undo(Config& config, const SettingsChange& change) { config.restore(change.before()); }

SetRefusal failed_to_apply(const Directive& row, std::string reason) {
  return invalid(row.name, std::move(reason));
}

std::vector<std::size_t> sensitive_positions(std::span<const std::string_view> names_and_values) {
  std::vector<std::size_t> positions;
  for (std::size_t i = 0; i < names_and_values.size(); i += 2) {
    const Directive* row = find_directive(names_and_values[i]);
    // The second of two secrets, whose quotes were forgotten.
    if (row == nullptr && i >= 2 && find_directive(names_and_values[i - 2]) == &directive("cluster-secret"))
      positions.push_back(i);
    if (i + 1 == names_and_values.size()) break;
    // A word that is nearly the name of a directive was meant as that directive.
    if (row == nullptr) row = find_directive(nearest_directive(names_and_values[i]));
    if (row != nullptr && row->is(kSensitive)) positions.push_back(i + 1);
  }
  return positions;
}

}  // namespace skein
