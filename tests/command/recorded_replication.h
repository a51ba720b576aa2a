// Replication and snapshots as handlers see them, without a node: what was asked is kept, and
// answers are what the test has set.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include <skein/services/append_only_actions.h>
#include <skein/services/replication_actions.h>
#include <skein/services/snapshot_actions.h>
#include <skein/session/session.h>

namespace skein {

class RecordedReplication : public ReplicationActions {
 public:
  std::vector<std::string> asked;
  ReplicationFacts facts;
  bool follows_already = false;
  std::uint64_t acknowledged = 0;
  Keepers keepers;
  std::optional<std::string> failover_refusal;
  bool failing_over = false;

  ReplicationFacts replication_facts() override { return facts; }
  [[nodiscard]] bool follows_primary() const override { return facts.primary.has_value(); }
  bool follow(std::string_view host, std::uint16_t port) override {
    asked.push_back(fmt::format("follow {} {}", host, port));
    return !follows_already;
  }
  void hurry_link() override { asked.emplace_back("hurry"); }
  void stop_following() override { asked.emplace_back("stop following"); }
  void serve_replica(Session&, const SyncRequest& request) override {
    asked.push_back(fmt::format("serve {} {} {}{}", request.old_protocol ? "SYNC" : "PSYNC", request.id,
                                request.next_byte, request.takes_over ? " takes over" : ""));
  }
  void on_acknowledged(Session&, ReplOffset offset, std::optional<ReplOffset> aof) override {
    asked.push_back(fmt::format("acknowledged {} {}", offset.value, aof ? aof->value : -1));
  }
  void acknowledge_to_primary() override { asked.emplace_back("acknowledge"); }
  [[nodiscard]] std::uint64_t acknowledged_by(const Session&) override { return acknowledged; }
  [[nodiscard]] Keepers kept_by(const Session&) override { return keepers; }
  void change_id() override { asked.emplace_back("change id"); }
  void ask_for_offsets() override { asked.emplace_back("ask for offsets"); }
  Result<void> begin_failover(const FailoverRequest& request) override {
    asked.push_back(fmt::format("failover {} {} {} {}", request.host, request.port, request.force,
                                request.timeout.count()));
    if (failover_refusal) return Error(*failover_refusal);
    return {};
  }
  Result<void> abort_failover() override {
    asked.emplace_back("abort failover");
    if (failover_refusal) return Error(*failover_refusal);
    return {};
  }
  [[nodiscard]] bool is_failing_over() const override { return failing_over; }
};

class RecordedSnapshots : public SnapshotActions {
 public:
  std::vector<std::string> asked;
  PersistenceFacts facts;
  std::optional<std::string> refusal;
  bool running = false;

  PersistenceFacts persistence_facts() override { return facts; }
  Result<void> save() override { return note("save"); }
  [[nodiscard]] bool is_saving() const override { return facts.saving; }
  [[nodiscard]] bool is_running() const override { return running; }
  Result<void> save_in_background() override { return note("background save"); }
  void schedule_save() override { (void)note("schedule"); }
  Result<void> reload(const Reload& how) override {
    return note(fmt::format("reload save={} flush={} merge={}", how.save, how.flush, how.merge));
  }

 private:
  Result<void> note(std::string what) {
    asked.push_back(std::move(what));
    if (refusal) return Error(*refusal);
    return {};
  }
};

class RecordedAppendOnly : public AppendOnlyActions {
 public:
  AofStatus facts;
  Rewrite outcome = Rewrite::kStarted;
  std::optional<std::string> refusal;
  std::vector<bool> asked_later;

  AofStatus aof_status() override { return facts; }
  Rewrite rewrite(bool later) override {
    asked_later.push_back(later);
    return outcome;
  }
  Result<void> reload_append_only() override {
    return refusal ? Result<void>(Error(*refusal)) : Result<void>{};
  }
};

}  // namespace skein
