// A shard is one named primary, its replicas, and the other Sentinels that monitor it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/sentinel/instance.h>
#include <skein/sentinel/settings.h>

namespace skein::sentinel {

enum class FailoverStep : std::uint8_t {
  kNone,
  kWaitStart,  // This Sentinel is waiting for enough votes.
  kSelectReplica,
  kSendPromotion,
  kWaitPromotion,
  kDemotePrimary,  // The running primary is being demoted in favour of a manually promoted replica.
  kReconfigureReplicas,
  kUpdateConfig,  // This Sentinel is about to monitor the promoted replica as the primary.
};
[[nodiscard]] std::string_view step_name(FailoverStep step);

struct Shard {
  using Members = std::vector<std::shared_ptr<Instance>>;

  std::string name;
  ShardSettings settings;
  std::shared_ptr<Instance> primary;
  Members replicas;
  Members sentinels;
  Members aliases;  // Additional addresses of the primary and the replicas.

  std::vector<std::string> histories;  // The latest replication IDs that the shard's primaries reported.
  std::vector<History> branches;       // The latest reports of any member that link one ID to an earlier one.

  // Describes a command that an instance rejected as unknown or denied by an ACL.
  struct Refusal {
    std::string server;  // The instance's address as host:port.
    std::string sent_as;
    bool is_unknown = false;
    std::string right;  // The missing ACL rule, or empty if the error did not identify it.
    bool is_of_sentinel = false;
  };
  // The rejected commands, keyed by their standard Redis names, before rename-command is applied.
  std::map<std::string, Refusal> refusals;

  bool is_objectively_down = false;  // A quorum of Sentinels considers the primary down (ODOWN).
  MonoTime objectively_down_since{};
  Epoch config_epoch;
  std::string vote;  // The run ID of the leader that this Sentinel voted for.
  Epoch vote_epoch;
  std::optional<MonoTime> voted_at;  // When this Sentinel voted for another one, if that was recently.

  // A restarted Sentinel may have missed a failover. Until this time, or until another Sentinel's hello
  // message, it does not tell clients which server is the primary.
  std::optional<MonoTime> awaits_hello_until;
  bool has_logged_unknown_primary = false;

  FailoverStep step = FailoverStep::kNone;
  Epoch failover_epoch;
  MonoTime step_since{};
  // The start of the last failover attempt that this Sentinel made or voted for.
  std::optional<MonoTime> last_attempt;
  // The value of `last_attempt` when "Next failover delay" was last logged, so that each delay is logged
  // once.
  std::optional<MonoTime> logged_delay;
  // The last data_wait_deadline() that was logged, so that each wait for the primary is logged only once.
  std::optional<MonoTime> logged_deadline;
  bool is_forced = false;
  bool is_handed_over = false;  // The primary was sent FAILOVER and performs the role swap itself.
  std::shared_ptr<Instance> promoted;
  Demotion demotion;

  [[nodiscard]] bool in_failover() const { return step != FailoverStep::kNone; }
  [[nodiscard]] bool awaits_hello(MonoTime now) const { return awaits_hello_until > now; }
  // Returns the primary's address for clients. It changes as soon as the promotion is confirmed.
  [[nodiscard]] const Address& current_address() const {
    return promoted != nullptr && step >= FailoverStep::kReconfigureReplicas ? promoted->address
                                                                             : primary->address;
  }
  // Returns the name under which the shard's servers know `command` (rename-command).
  [[nodiscard]] std::string renamed(const std::string& command) const {
    const auto other = settings.renamed_commands.find(command);
    return other != settings.renamed_commands.end() ? other->second : command;
  }
  [[nodiscard]] std::size_t voters() const { return sentinels.size() + 1; }
  // A leader needs a majority of all known Sentinels, and at least the quorum.
  [[nodiscard]] std::size_t votes_needed() const {
    return std::max<std::size_t>(voters() / 2 + 1, settings.quorum);
  }
};

}  // namespace skein::sentinel
