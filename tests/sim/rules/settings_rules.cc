#include "settings_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "machines/settings_store.h"

namespace skein::sim {

namespace {

bool has_change(const settings_record::RecordPtr& record, int change) {
  return record && record->document.find(SettingsRules::entry(change)) != std::string::npos;
}

}  // namespace

int SettingsRules::add_change(bool is_takeover) {
  return changes_.emplace(static_cast<int>(changes_.size()) + 1, Change{is_takeover}).first->first;
}

std::uint64_t SettingsRules::count(settings_record::Verdict verdict) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(changes_, [&](const auto& one) {
    return one.second.outcome && one.second.outcome->verdict == verdict;
  }));
}

bool SettingsRules::has_takeovers() const {
  return std::ranges::any_of(changes_, [](const auto& one) { return one.second.is_takeover; });
}

bool SettingsRules::has_lost_all_copies(const settings_record::Record& record) const {
  const std::set<NodeId>& savers = savers_.at({record.id.series, record.id.number});
  return std::ranges::none_of(hosts_, [&](const auto& host) { return savers.contains(host->node_id()); });
}

void SettingsRules::on_saved(const Host& host, const settings_record::State& state) {
  saved_[host.node_id()] = state;
  const settings_record::RecordPtr& record = state.record;
  if (!record) return;
  savers_[{record->id.series, record->id.number}].insert(host.node_id());
  const auto [first, is_new] = records_.try_emplace({record->id.series, record->id.number}, record);
  if (is_new)
    journal_.note(fmt::format("{} saves settings record {}.{} with {} acceptors: {}", host.name(),
                              record->id.takeovers, record->id.number, record->acceptors.size(),
                              record->document));
  const settings_record::Record& other = *first->second;
  if (other.id != record->id || other.acceptors != record->acceptors || other.document != record->document)
    journal_.violation(fmt::format("settings record {} has two values", record->id.number));
  if (record->id.takeovers > 0 && !has_takeovers()) journal_.violation("a series began without a TAKEOVER");
}

void SettingsRules::on_sent(const Host& host, const settings_record::Message& message) {
  const settings_record::State& disk = saved_[host.node_id()];
  if (message.kind == settings_record::Message::Kind::kVote && message.status.saved == id_of(disk.record) &&
      (message.promised > disk.vote.promised || message.accepted > disk.vote.accepted))
    journal_.violation(host.name() + " reports a vote that it has not saved");
}

void SettingsRules::on_applied(Host& host, const settings_record::RecordPtr& record) {
  if (!host.settings().shares_settings) return;
  const settings_record::RecordPtr before = std::exchange(applied_[host.node_id()], record);
  if (!before) return;
  const bool is_overridden = record && std::tie(record->id.takeovers, record->id.series) >
                                           std::tie(before->id.takeovers, before->id.series);
  if (!is_overridden && !(record && record->document.starts_with(before->document)))
    journal_.violation("a revoked password returns on " + host.name());
}

void SettingsRules::on_outcome(Host& host, int change, const settings_record::Outcome& outcome) {
  host.note(fmt::format("answers change {} with verdict {}", change, static_cast<int>(outcome.verdict)));
  changes_.at(change).outcome = outcome;
  if (outcome.verdict != settings_record::Verdict::kChosen || has_takeovers()) return;
  host.node().topology().for_each_node([&](NodeIndex, const Node& node) {
    if (!node.in_handshake() && !has_change(applied_[node.id], change) &&
        std::ranges::count(outcome.nodes, node.id) == 0)
      journal_.violation(fmt::format("a node lacks change {}, but is not pending", change));
  });
}

std::optional<std::string> SettingsRules::find_divergence() const {
  std::optional<settings_record::RecordId> first;
  for (const auto& host : hosts_) {
    if (!host->is_up()) continue;
    const settings_record::Store& store = host->settings_store().machine().store();
    if (!first) first = store.status().saved;
    if (store.status().saved != *first || store.state() != store.saved())
      return host->name() + " has another record";
    if (host->node().shared_settings.is_behind_in_settings()) return host->name() + " is not ready";
    if (store.state().vote.value) return host->name() + " holds an undecided change";
    if (!store.status().can_vote) return host->name() + " does not vote";
  }
  return std::nullopt;
}

void SettingsRules::check_replies(const settings_record::RecordPtr& last) {
  using enum settings_record::Verdict;
  for (const auto& [number, change] : changes_) {
    if (last && last->document.find(entry(number)) != last->document.rfind(entry(number)))
      journal_.violation(fmt::format("change {} was made twice", number));
    if (!change.outcome || change.is_takeover || change.outcome->verdict == kUncertain) continue;
    bool is_recorded = false;
    bool is_in_last_series = false;
    bool is_lost_with_takeover = true;
    for (const auto& [key, record] : records_) {
      if (!has_change(record, number)) continue;
      is_recorded = true;
      is_in_last_series = is_in_last_series || record->id.series == id_of(last).series;
      if (record->id.takeovers == 0 || !has_lost_all_copies(*record)) is_lost_with_takeover = false;
    }
    // A TAKEOVER's series disappears, with its changes, if every node that has it loses its disk.
    if (id_of(last).takeovers == 0 && !(is_recorded && is_lost_with_takeover)) is_in_last_series = true;
    if (change.outcome->verdict != kChosen && is_recorded)
      journal_.violation(fmt::format("change {} was refused, but took effect", number));
    if (change.outcome->verdict == kChosen && is_in_last_series && !has_change(last, number))
      journal_.violation(fmt::format("the confirmed change {} is lost", number));
  }
}

}  // namespace skein::sim
