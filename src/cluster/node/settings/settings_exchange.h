// Connects the settings record (cluster/settings) to the cluster bus, the topology and nodes.conf.
#pragma once

#include <skein/cluster/settings/machine.h>

#include "state/member_part.h"

namespace skein::member {

class Heartbeats;

class SettingsExchange final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
  };
  SettingsExchange(SharedState& shared, const Uses& uses);

  [[nodiscard]] settings_record::Machine& machine() { return machine_; }
  [[nodiscard]] const settings_record::Machine& machine() const { return machine_; }

  // Whether nodes.conf notes that the settings file exists.
  [[nodiscard]] bool has_file() const { return has_file_; }
  void restore(bool has_file) { has_file_ = has_file; }
  void on_loaded(const settings_record::State& state);
  [[nodiscard]] std::optional<settings_record::State> take_save();
  void on_file_saved();

  settings_record::RequestId submit(bool is_takeover, MonoTime now);
  void on_heartbeat(const Arrival& arrival);
  void on_message(const Arrival& arrival);
  void on_tick(Now now);
  void on_input() { has_input_ = true; }
  // Runs after every input of the node.
  void update(MonoTime now);

  void on_left_cluster() { has_left_cluster_ = true; }

 private:
  [[nodiscard]] bool is_in_use() const {
    return settings_.shares_settings || !machine_.peers().all().empty();
  }
  [[nodiscard]] settings_record::Reach reach_of(NodeIndex index) const;
  [[nodiscard]] std::vector<NodeId> choose_acceptors(const std::vector<NodeId>& current) const;
  [[nodiscard]] bool awaits_first_record() const;
  [[nodiscard]] bool must_retire() const;
  void refresh_peers(MonoTime now);
  void ping_unproven_links(Now now);
  void set_has_file(bool has_file);
  void send_messages(MonoTime now);
  void log_acceptors();

  const Uses uses_;
  bool has_left_cluster_ = false;  // The record has yet to be retired.
  settings_record::Machine machine_;
  bool has_input_ = true;
  bool had_protected_peers_ = false;
  bool knew_slots_ = false;               // Any slot was assigned before the current input.
  std::uint64_t refreshed_revision_ = 0;  // The topology from which the machine has its peers.
  bool has_file_ = false;
  std::uint64_t note_barrier_ = 0;  // The Outbox barrier that saves `has_file_`.
  bool is_file_saved_ = false;      // The machine is told once `note_barrier_` is saved too.
  std::vector<NodeId> logged_acceptors_;
};

}  // namespace skein::member
