// A primary that is watched under a name, its replicas, and the other Sentinels that watch it.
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
  kWaitStart,  // until enough Sentinels have voted for us
  kSelectReplica,
  kSendPromotion,
  kWaitPromotion,
  kTurnPrimary,  // the living primary is to follow a replica that was promoted by hand
  kReconfigureReplicas,
  kUpdateConfig,  // the promoted replica is to take the primary's place
};
[[nodiscard]] std::string_view step_name(FailoverStep step);

struct Shard {
  using Members = std::vector<std::shared_ptr<Instance>>;

  std::string name;
  ShardSettings settings;
  std::shared_ptr<Instance> primary;
  Members replicas;
  Members sentinels;
  Members aliases;  // other addresses at which the servers above answer

  std::vector<std::string> histories;  // the last ones that its primaries have shown

  // A command that a server does not know by the name it was sent, or does not allow.
  struct Refusal {
    std::string server;  // host and port
    std::string sent_as;
    bool is_unknown = false;
    std::string right;  // the rule that the user lacks; empty: the server has not said which
    bool is_of_sentinel = false;
  };
  std::map<std::string, Refusal> refusals;  // by the command's original name

  bool is_objectively_down = false;  // ODOWN: a quorum says so
  MonoTime objectively_down_since{};
  Epoch config_epoch;
  std::string vote;  // ours: the run id of the Sentinel that is to lead
  Epoch vote_epoch;
  std::optional<MonoTime> voted_at;  // for another

  FailoverStep step = FailoverStep::kNone;
  Epoch failover_epoch;
  MonoTime step_since{};
  std::optional<MonoTime> last_attempt;  // ours, or one we voted for
  std::optional<MonoTime> told_to_wait;  // for which of them that was logged
  std::optional<MonoTime> told_of_lack;  // of data: until when they are awaited
  bool is_forced = false;
  bool is_handed_over = false;  // by the primary itself, which was asked to
  std::shared_ptr<Instance> promoted;
  Handback handback;

  [[nodiscard]] bool fails_over() const { return step != FailoverStep::kNone; }
  // Clients are led to the promoted replica once it has said that it is a primary.
  [[nodiscard]] const Address& current_address() const {
    return promoted != nullptr && step >= FailoverStep::kReconfigureReplicas ? promoted->address
                                                                             : primary->address;
  }
  // What its servers call a command (rename-command).
  [[nodiscard]] std::string name_there(const std::string& command) const {
    const auto other = settings.renamed_commands.find(command);
    return other != settings.renamed_commands.end() ? other->second : command;
  }
  [[nodiscard]] std::size_t voters() const { return sentinels.size() + 1; }
  // Most of all known Sentinels, and a quorum.
  [[nodiscard]] std::size_t votes_needed() const {
    return std::max<std::size_t>(voters() / 2 + 1, settings.quorum);
  }
};

}  // namespace skein::sentinel
