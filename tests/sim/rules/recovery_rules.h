// Checks that a recovery continues from the highest version among the nodes that have been answering it (R5
// in src/replication/README.md#restart-recovery). It looks at the datasets themselves, and not at the nodes'
// reports.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include <skein/base/data_version.h>

#include "machines/event_queue.h"
#include "machines/journal.h"
#include "rules/version_rules.h"

namespace skein::sim {

class Host;

class RecoveryRules {
 public:
  RecoveryRules(const EventQueue& queue, Journal& journal, const VersionRules& versions)
      : queue_(queue), journal_(journal), versions_(versions) {}

  void on_pong(const Host& host, const NodeId& sender);
  // `chooser` has let the shard continue from `chosen`, although `other` belongs to the shard too.
  void check_choice(const Host& chooser, const std::optional<DataVersion>& chosen, const Host& other,
                    Exemption excuse = {}) const;
  // Returns the longest time for which the running process of `host` has had no answer from `other`.
  [[nodiscard]] nanoseconds longest_silence(const Host& host, const Host& other) const;
  [[nodiscard]] bool has_heard(const Host& host, const Host& other) const;

 private:
  struct Contact {
    WorldTime last;
    nanoseconds longest_gap{0};
  };

  [[nodiscard]] Contact contact(const Host& host, const NodeId& other) const;

  const EventQueue& queue_;
  Journal& journal_;
  const VersionRules& versions_;
  std::map<std::pair<const Host*, NodeId>, Contact> contacts_;
};

}  // namespace skein::sim
