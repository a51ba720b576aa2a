// Checks the guarantees of src/cluster/settings/README.md. Only a TAKEOVER may lose a change.
#pragma once

#include <map>
#include <set>

#include <skein/cluster/settings/requests.h>

#include "agreement.h"

namespace skein::sim {

class SettingsRules {
 public:
  SettingsRules(const Hosts& hosts, Journal& journal) : hosts_(hosts), journal_(journal) {}

  [[nodiscard]] static std::string entry(int change) { return '(' + std::to_string(change) + ')'; }
  int add_change(bool is_takeover);
  [[nodiscard]] const std::optional<settings_record::Outcome>& outcome(int change) const {
    return changes_.at(change).outcome;
  }
  [[nodiscard]] std::uint64_t count(settings_record::Verdict verdict) const;

  void on_saved(const Host& host, const settings_record::State& state);
  // An operator has overwritten the file, which may undo revocations on that node.
  void on_file_replaced(const Host& host) { applied_.erase(host.node_id()); }
  void on_sent(const Host& host, const settings_record::Message& message);
  void on_applied(Host& host, const settings_record::RecordPtr& record);
  void on_outcome(Host& host, int change, const settings_record::Outcome& outcome);

  // Returns why the running nodes have not converged, or nullopt if they have.
  [[nodiscard]] std::optional<std::string> find_divergence() const;
  // Checks every reply against the records. The nodes must have converged on `last`.
  void check_replies(const settings_record::RecordPtr& last);

 private:
  struct Change {
    bool is_takeover = false;
    std::optional<settings_record::Outcome> outcome{};
  };
  [[nodiscard]] bool has_takeovers() const;
  // Returns whether the disks of all nodes that saved this record have been replaced.
  [[nodiscard]] bool has_lost_all_copies(const settings_record::Record& record) const;

  const Hosts& hosts_;
  Journal& journal_;
  std::map<int, Change> changes_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, settings_record::RecordPtr>
      records_;                                                                 // By series and number.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::set<NodeId>> savers_;  // With the same keys.
  std::map<NodeId, settings_record::State> saved_;
  std::map<NodeId, settings_record::RecordPtr> applied_;
};

}  // namespace skein::sim
