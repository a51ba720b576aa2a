// The state that a Sentinel keeps for each primary, replica and other Sentinel that it connects to.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/sentinel/address.h>
#include <skein/sentinel/conflict_state.h>
#include <skein/sentinel/effects.h>
#include <skein/sentinel/info_report.h>
#include <skein/sentinel/membership.h>

namespace skein::sentinel {

struct Instance;
struct Shard;

enum class ReplyUse : std::uint8_t {
  kNone,
  kPing,
  kInfo,
  kHello,
  kIsDown,
  kLeads,
  kHandover,
  kPause,
  kComparison,
  kSelection,
  kRole,
  kExec
};
struct PendingReply {
  ReplyUse use = ReplyUse::kNone;
  // The instance that the command was sent to. It may be removed before the reply arrives.
  std::weak_ptr<Instance> asker;
  std::string command{};  // The command's name before rename-command is applied.
};

// The connections to one instance. If another Sentinel monitors several of the same primaries, its Instance
// objects share one Link, and so one connection and one PING.
struct Link {
  struct Connection {
    bool is_active = false;  // Also true while the connection is being established.
    MonoTime since{};
    std::deque<PendingReply> pending;
  };
  LinkId id;
  Connection requests;
  Connection messages;  // The Pub/Sub connection, which is opened only to servers.
  bool has_pubsub = false;
  MonoTime last_message{};
  MonoTime last_try{};
  std::optional<MonoTime> ping_since;  // When the oldest unanswered PING was sent.
  std::string refusal;                 // The error code with which the instance rejects PING, or empty.
  MonoTime last_ping{};
  MonoTime last_answer{};  // When any reply to PING last arrived.
  MonoTime last_good{};    // When PING last returned PONG, LOADING or MASTERDOWN.

  [[nodiscard]] bool is_open() const { return requests.is_active && (!has_pubsub || messages.is_active); }
};

struct Instance : std::enable_shared_from_this<Instance> {
  enum class Kind : std::uint8_t { kPrimary, kReplica, kSentinel };

  Instance(Shard& of, Kind what, std::string called, Address where)
      : shard(of), kind(what), name(std::move(called)), address(std::move(where)) {}

  Shard& shard;
  const Kind kind;
  std::string name;
  Address address;
  std::string run_id;  // Empty until the instance has reported its run ID.
  std::shared_ptr<Link> link;
  MonoTime hello_sent{};

  bool is_down = false;  // The instance is subjectively down (SDOWN).
  MonoTime went_down{};  // When the instance last entered SDOWN.
  bool has_killed_script = false;

  // The following fields apply to servers, and are derived from their INFO replies.
  std::string info;
  std::optional<MonoTime> info_at;
  Role role = Role::kPrimary;  // The role that the server reports.
  MonoTime role_since{};
  // When a restart of the primary was detected. The next PONG clears this field.
  std::optional<MonoTime> restarted;
  bool has_keys = false;
  bool awaits_keyspace = false;  // The server has restarted and has not reported its keyspace yet.
  // This Sentinel has seen neither a restart of this server nor a failover to it.
  bool is_first_seen = true;
  std::optional<std::uint64_t> end_of_data;  // A primary's replication offset.
  bool aof_enabled = false;
  bool is_loading = false;
  bool disk_fails = false;
  // A restart of the primary, for as long as this Sentinel compares its data with that of the replicas.
  struct Restart {
    std::string id_before;  // The replication ID of the previous process, or empty if it is unknown.
    bool had_keys = false;
    MonoTime serves_since{};  // The process has accepted no writes before this time.
    MonoTime seen{};          // When it was first seen with its data loaded.
  };
  std::optional<Restart> restart;
  // When the primary was found to have restarted with less data than its replicas.
  std::optional<MonoTime> lost_data;
  // When the replicas lost their link to this primary. This field is set only if the primary restarted empty
  // before this Sentinel first connected to it.
  std::optional<MonoTime> away_since;
  // When the primary announced its shutdown. The primary counts as down while this field is set.
  std::optional<MonoTime> goodbye;
  std::optional<History> history;
  std::string last_primary_id;  // Its last known replication ID as the primary of the shard, or empty.
  MonoTime started{};           // The server's start time, computed from its reported uptime.
  MonoTime last_silent{};  // The last time at which the server had been unresponsive for several seconds.
  milliseconds link_down{0};
  std::string primary_host;
  int primary_port = 0;
  MonoTime primary_since{};
  bool link_is_up = false;
  bool was_linked = false;  // The replication link has been up since the server started.
  // When this Sentinel last saw the server as the primary, or as a replica whose link was up.
  std::optional<MonoTime> in_sync_at;
  Obstacle obstacle = Obstacle::kNone;  // The flaw that the primary has last reported for this replica.
  bool was_in_sync = false;  // The replica has completed a sync, and has not restarted empty since.
  bool lacks_data = false;   // The replica has no complete copy of its primary's dataset.
  MonoTime got_data{};       // When the replica first reported a complete dataset after lacking one.
  int priority = 100;
  std::uint64_t offset = 0;
  bool is_announced = true;
  MonoTime last_listed{};        // When the primary's INFO last listed this replica.
  bool is_newly_listed = false;  // The primary has reported this replica, which has not answered INFO yet.
  Membership membership;

  // The last role change that this Sentinel sent to the server: a transaction that contains SLAVEOF.
  struct RoleChange {
    std::vector<std::string> slaveof;  // Empty if the server has already changed its role by itself.
    MonoTime sent{};
    bool is_refused = false;  // The server rejected SLAVEOF, not just another part of the transaction.
  };
  RoleChange order;
  bool lacks_exec = false;

  // These fields are used to decide whether a replica that reports the primary role was promoted manually.
  RoleHistory past;
  Conflict conflict = Conflict::kNone;

  // These fields track a replica's progress during a failover.
  enum class Reconfiguration : std::uint8_t { kNone, kSent, kUnderWay, kDone };
  Reconfiguration reconfiguration = Reconfiguration::kNone;
  MonoTime reconfiguration_sent{};
  bool is_promoted = false;

  // The remaining fields apply to other Sentinels.
  MonoTime hello_heard{};
  bool says_down = false;      // The other Sentinel reports the primary as down.
  MonoTime last_down_reply{};  // When the other Sentinel last replied to IS-MASTER-DOWN-BY-ADDR.
  std::string vote;            // The run ID of the leader that the other Sentinel voted for, or empty.
  Epoch vote_epoch;
  // The stage of the failover that the other Sentinel is leading, according to its SENTINEL MASTER reply.
  enum class Leading : std::uint8_t { kNothing, kToElection, kToPromotion, kPromoted };
  Leading leads = Leading::kNothing;
  MonoTime leads_asked{};
  MonoTime leads_heard{};
  Epoch config_epoch;  // The config epoch in the other Sentinel's last SENTINEL MASTER reply.

  // Returns whether this server's last INFO showed it as a replica of `other`.
  [[nodiscard]] bool follows(const Address& other) const {
    return role == Role::kReplica && primary_port == other.port &&
           (primary_host == other.ip || equals_ignore_case(primary_host, other.host));
  }
  // Returns whether the server has replied to INFO on the current connection. An older reply may have come
  // from a different process.
  [[nodiscard]] bool has_info() const { return info_at && *info_at >= link->requests.since; }
  void note_if_in_sync(MonoTime now) {
    if (role == Role::kReplica ? link_is_up : kind == Kind::kPrimary) in_sync_at = now;
  }
  // Returns for how long the replica had been without a link at its last INFO. A server that has restarted or
  // was demoted since reports no time, so this Sentinel's own observation counts, if it has one.
  [[nodiscard]] nanoseconds unlinked_for() const {
    return !was_linked && in_sync_at && info_at > in_sync_at ? *info_at - *in_sync_at
                                                             : nanoseconds(link_down);
  }
  [[nodiscard]] bool is_server() const { return kind != Kind::kSentinel; }
};

}  // namespace skein::sentinel
