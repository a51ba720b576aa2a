#include "record_keeper.h"

#include <algorithm>
#include <filesystem>

#include <fmt/ranges.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/cluster/settings/machine.h>
#include <skein/server/clients/turn.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/cluster/settings_file.h>
#include <skein/server/log/log.h>

namespace skein {

Result<void> RecordKeeper::apply_file() {
  if (!parts_.settings.is_on_bus()) return {};
  const bool takes_part = parts_.settings.cluster_settings;
  const auto state = peek_settings_file(LockedFile::resolve(parts_.settings.cluster_config_file), takes_part);
  if (!state) return takes_part ? state.error() : Result<void>();
  if (state->record) apply(state->record, false);
  if (const settings_record::Retired& retired = state->retired; retired.record && on_retired_)
    on_retired_({.document = retired.record->document, .keeps = retired.keeps, .is_at_startup = true});
  return {};
}

// The file is read again, because an earlier process may have changed it before nodes.conf was locked.
Result<void> RecordKeeper::attach(ClusterRunner& runner) {
  ClusterNode& node = runner.node();
  const bool is_alone = node.topology().node_count() == 1 && node.topology().assigned_slots() == 0;
  auto state = load_settings_file(runner.config_path(), node.id(), node.shared_settings.has_settings_file(),
                                  {parts_.settings.cluster_settings, is_alone});
  if (!state && parts_.settings.cluster_settings) return state.error();
  const std::string path = settings_file_of(runner.config_path());
  std::error_code ignored;
  if (!state || (state->is_empty() && std::filesystem::exists(path, ignored))) {
    parts_.log.warning(fmt::format(
        "Ignoring the cluster-wide settings in {}, because {}. This node uses its own files, so a shared password or "
        "appendonly setting does not apply, and revoked passwords may work here",
        path, state ? "they belong to another node ID" : "they cannot be read and cluster-settings is no"));
    state =
        settings_record::State{.node = node.id(), .has_lost_votes = node.shared_settings.has_settings_file()};
  } else if (state->has_lost_votes) {
    parts_.log.notice(
        "This node has lost its votes on the cluster-wide settings. It votes again once the other "
        "acceptors have completed a round");
  }
  runner_ = &runner;
  node.shared_settings.settings_machine().store().on_applied(id_of(applied_));
  node.shared_settings.settings_machine().store().report(ignored_, failed_);
  node.shared_settings.on_settings_loaded(*state, read_clocks());
  on_cluster_input();
  return {};
}

void RecordKeeper::apply(const settings_record::RecordPtr& record, bool is_late) {
  applied_ = record;
  if (!apply_) return;
  apply_({.version = id_of(record).version,
          .bytes = record ? record->document : std::string_view(),
          .is_at_startup = runner_ == nullptr,
          .is_late = is_late});
}

void RecordKeeper::on_cluster_input() {
  if (runner_ == nullptr) return;
  settings_record::Machine& machine = runner_->node().shared_settings.settings_machine();
  if (const auto state = runner_->node().shared_settings.take_settings_save()) start_save(*state);
  if (retry_save_at_ && read_boot_clock() >= *retry_save_at_) start_save(*machine.store().running_save());
  if (machine.store().needs_apply() || machine.wanted_edit() || machine.requests().has_outcomes())
    run_later();
}

void RecordKeeper::start_save(const settings_record::State& state) {
  retry_save_at_.reset();
  const bool may_retire = !runner_->node().shared_settings.settings_machine().store().saved().record;
  // A record is retired on this thread, so that the file has normally changed when CLUSTER RESET or CONFIG
  // SET replies.
  if (!state.record && state.vote == settings_record::Vote{}) {
    const auto outcome =
        runner_->file()->save_settings(state.is_empty() ? "" : encode_file(state), may_retire);
    asio::post(parts_.loop, [this, outcome] { finish_save(outcome); });
    return;
  }
  if (writer_ == nullptr) writer_ = std::make_unique<JobThread>(parts_.loop);
  const auto outcome = std::make_shared<Result<void>>();
  writer_->submit([outcome, state, may_retire,
                   file =
                       runner_->file()] { *outcome = file->save_settings(encode_file(state), may_retire); },
                  [this, outcome] { finish_save(*outcome); });
}

void RecordKeeper::finish_save(const Result<void>& outcome) {
  const bool was_failing = std::exchange(is_save_failing_, !outcome);
  if (!outcome) {
    retry_save_at_ = read_boot_clock() + milliseconds{500};
    if (!was_failing)
      parts_.log.warning(
          "Cannot save the cluster-wide settings, so this node applies no changes until a retry succeeds: " +
          outcome.error().message());
    return;
  }
  if (was_failing) parts_.log.notice("Saving the cluster-wide settings works again");
  runner_->node().shared_settings.on_settings_saved(read_clocks());
  runner_->carry_out_effects(false);
}

void RecordKeeper::run_later() {
  if (!std::exchange(is_run_posted_, true)) asio::post(parts_.loop, [this] { run_callbacks(); });
}

// While a script runs, the callbacks wait. Each cluster tick posts this function again.
void RecordKeeper::run_callbacks() {
  is_run_posted_ = false;
  if (parts_.turn.is_held()) return;
  settings_record::Machine& machine = runner_->node().shared_settings.settings_machine();
  settings_record::Store& store = machine.store();
  if (store.needs_apply()) {
    if (applied_ && id_of(store.to_apply()).cluster != applied_->id.cluster && on_retired_)
      on_retired_({.document = applied_->document,
                   .keeps = store.state().retired.keeps,
                   .has_left = store.has_left()});
    apply(store.to_apply(), store.is_late());
    store.on_applied(id_of(applied_));
  }
  if (const auto request = machine.wanted_edit()) {
    const settings_record::RecordPtr base = store.to_apply();
    if (auto document = Edit(callbacks_.at(*request).edit)(base ? base->document : std::string_view())) {
      machine.set_document(*request, std::move(*document));
    } else {
      machine.requests().remove(*request);
      answer(*request, document.error());
    }
  }
  runner_->node().shared_settings.advance_settings(read_clocks());
  runner_->carry_out_effects(false);
  for (const auto& outcome : machine.requests().take_outcomes()) answer(outcome.request, describe(outcome));
}

void RecordKeeper::report(std::vector<std::string> ignored, std::vector<std::string> failed) {
  if (ignored == ignored_ && failed == failed_) return;
  ignored_ = std::move(ignored);
  failed_ = std::move(failed);
  if (runner_ == nullptr) return;
  runner_->node().shared_settings.settings_machine().store().report(ignored_, failed_);
  run_later();
}

SettingsRecord::RequestId RecordKeeper::propose(Edit edit, Done done) {
  SKEIN_ASSERT(runner_ != nullptr);
  const RequestId request =
      runner_->node().shared_settings.submit_settings(/*is_takeover=*/!edit, read_clocks());
  callbacks_[request] = {std::move(edit), std::move(done)};
  run_later();
  return request;
}

void RecordKeeper::cancel(RequestId request) {
  if (callbacks_.erase(request) > 0)
    runner_->node().shared_settings.settings_machine().requests().remove(request);
}

void RecordKeeper::answer(RequestId request, const Result<Confirmation>& result) {
  if (const auto entry = callbacks_.extract(request)) entry.mapped().done(result);
}

std::string RecordKeeper::address_of(const NodeId& id) const {
  const Topology& topology = runner_->node().topology();
  const NodeIndex index = topology.find(id);
  if (index.is_none() || (index != kSelf && !topology.node(index).address.is_known())) return id.str();
  return fmt::format("{}:{}", topology.node(index).address.ip, topology.node(index).address.port);
}

Result<SettingsRecord::Confirmation> RecordKeeper::describe(const settings_record::Outcome& outcome) const {
  using enum settings_record::Verdict;
  std::vector<std::string> addresses;
  addresses.reserve(outcome.nodes.size());
  for (const NodeId& id : outcome.nodes) addresses.push_back(address_of(id));
  std::ranges::sort(addresses);
  const std::string list = fmt::format("{}", fmt::join(addresses, ", "));
  const std::string absent = list.empty() ? "" : ". These nodes could not vote: " + list;
  switch (outcome.verdict) {
    case kChosen: break;
    case kNoQuorum:
      return Error(fmt::format("NOQUORUM Nothing was changed, because {} did not agree in time{}",
                               !applied_ ? "the first change needs all nodes, and they"
                                         : "a majority of the acceptors",
                               absent));
    case kUncertain:
      return Error(
          "UNCERTAIN The change was sent but not confirmed, and may still take effect. Check the result, or "
          "repeat the command" +
          absent);
    case kTurnedOff: return Error("ERR This command needs cluster-settings yes");
    case kOthersTurnedOff:
      return Error("ERR The first change needs cluster-settings yes on every node. It is missing on " + list);
    case kNotJoined: return Error("ERR This node has not joined its cluster or group yet");
    case kNeedsTls:
      return Error(
          "ERR This node uses TLS, so it sends the cluster-wide settings only over TLS. Set tls-cluster yes on all nodes");
    case kNoRecord: return Error("ERR This node has no cluster-wide settings to take over");
    case kTooLarge: return Error("ERR The cluster-wide settings would exceed their limit of 1 MiB");
    case kTooMany:
      return Error("TRYAGAIN Too many changes of the cluster-wide settings are waiting on this node");
  }
  return Confirmation{outcome.version, std::move(addresses)};
}

std::vector<SettingsRecord::NodeStatus> RecordKeeper::nodes() const {
  std::vector<NodeStatus> all;
  if (runner_ == nullptr) return all;
  const settings_record::Machine& machine = runner_->node().shared_settings.settings_machine();
  const settings_record::RecordPtr record = machine.store().to_apply();
  const auto& peers = machine.peers().all();
  runner_->node().topology().for_each_node([&](NodeIndex index, const Node& node) {
    if (node.in_handshake()) return;
    const settings_record::Peer peer = peers.contains(node.id) ? peers.at(node.id) : settings_record::Peer{};
    const auto status =
        index == kSelf ? machine.store().status() : peer.status.value_or(settings_record::Status{});
    all.push_back({.id = node.id,
                   .address = address_of(node.id),
                   .takes_part = status.takes_part,
                   .is_reachable = index == kSelf || peer.is_reachable(),
                   .is_acceptor = record && std::ranges::count(record->acceptors, node.id) > 0,
                   .version = status.applied.is_foreign_to(id_of(applied_)) ? 0 : status.applied.version,
                   .ignored = status.ignored,
                   .failed = status.failed});
  });
  return all;
}

}  // namespace skein
