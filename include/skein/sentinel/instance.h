// The instances that a Sentinel talks to, as it knows them: servers, and other Sentinels.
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
#include <skein/sentinel/effects.h>
#include <skein/sentinel/info_report.h>
#include <skein/sentinel/membership.h>
#include <skein/sentinel/rival_state.h>

namespace skein::sentinel {

struct Instance;
struct Shard;

enum class AnswerUse : std::uint8_t {
  kNone,
  kPing,
  kInfo,
  kHello,
  kIsDown,
  kLeads,
  kHandover,
  kPause,
  kComparison,
  kRole,
  kExec
};
struct Awaited {
  AnswerUse use = AnswerUse::kNone;
  std::weak_ptr<Instance> asker;  // it may be forgotten before the answer comes
  std::string command{};          // by its original name
};

// Shared by those who stand for the same Sentinel beside several primaries: one connection, one PING.
struct Link {
  struct Connection {
    bool is_there = false;  // or on its way
    MonoTime since{};
    std::deque<Awaited> awaited;
  };
  LinkId id;
  Connection requests;
  Connection messages;  // with servers
  bool listens = false;
  MonoTime last_message{};
  MonoTime last_try{};
  std::optional<MonoTime> ping_since;  // one that has no answer yet
  std::string refusal;                 // the word with which PING is refused; empty: it is not
  MonoTime last_ping{};
  MonoTime last_answer{};  // to a PING, whatever it was
  MonoTime last_good{};    // that says the process can be used

  [[nodiscard]] bool is_whole() const { return requests.is_there && (!listens || messages.is_there); }
};

struct Instance : std::enable_shared_from_this<Instance> {
  enum class Kind : std::uint8_t { kPrimary, kReplica, kSentinel };

  Instance(Shard& of, Kind what, std::string called, Address where)
      : shard(of), kind(what), name(std::move(called)), address(std::move(where)) {}

  Shard& shard;
  const Kind kind;
  std::string name;
  Address address;
  std::string run_id;  // empty: not known yet
  std::shared_ptr<Link> link;
  MonoTime hello_sent{};

  bool is_down = false;  // to us: SDOWN
  MonoTime went_down{};  // the last time
  bool has_killed_script = false;

  // Of servers, by their INFO.
  std::string info;
  std::optional<MonoTime> info_at;
  Role role = Role::kPrimary;  // that it says it has
  MonoTime role_since{};
  std::optional<MonoTime> restarted;  // and not answered since
  bool has_keys = false;
  bool has_come_back = false;  // and has not said yet what data it has
  bool is_first_seen = true;   // this Sentinel knows of no process before it, nor of a failover to it
  std::optional<std::uint64_t> end_of_data;  // of a primary, as InfoReport has it
  bool is_loading = false;
  bool disk_fails = false;
  std::optional<MonoTime> lost_data;   // a primary that came back without what its replicas have
  std::optional<MonoTime> away_since;  // of such a one, as its replicas tell: we did not watch it then
  std::optional<MonoTime> goodbye;     // a primary that has said that it ends: it counts as down
  std::optional<History> history;
  MonoTime started{};      // by its own word
  MonoTime last_silent{};  // it had not answered for some seconds then
  milliseconds link_down{0};
  std::string primary_host;
  int primary_port = 0;
  MonoTime primary_since{};
  bool link_is_up = false;
  bool was_in_sync = false;  // with whatever it has loaded since
  bool lacks_data = false;   // it has never had a whole data set of its primary
  MonoTime got_data{};       // when it said first that it has one
  int priority = 100;
  std::uint64_t offset = 0;
  bool is_announced = true;
  MonoTime last_listed{};        // by the primary, as a replica
  bool is_newly_listed = false;  // The primary has reported this replica, which has not answered INFO yet.
  Membership membership;

  // The last transaction that was to give it its role.
  struct RoleOrder {
    std::vector<std::string> slaveof;  // empty: it has its role
    MonoTime sent{};
    bool is_refused = false;  // SLAVEOF itself
  };
  RoleOrder order;
  bool lacks_exec = false;

  // Of a replica that says it is a primary.
  ReplicaPast past;
  Rivalry rivalry = Rivalry::kNone;

  // Of a replica during a failover.
  enum class Reconfiguration : std::uint8_t { kNone, kSent, kUnderWay, kDone };
  Reconfiguration reconfiguration = Reconfiguration::kNone;
  MonoTime reconfiguration_sent{};
  bool is_promoted = false;

  // Of a Sentinel.
  MonoTime hello_heard{};
  bool says_down = false;  // of the primary
  MonoTime last_word{};    // about it
  std::string vote;        // the run id of whom it wants to lead; empty: nobody
  Epoch vote_epoch;
  // Whether it leads a failover, by its own word.
  enum class Leading : std::uint8_t { kNothing, kToElection, kToPromotion, kPromoted };
  Leading leads = Leading::kNothing;
  MonoTime leads_asked{};
  MonoTime leads_heard{};
  Epoch config_epoch;  // of the last failover that it knew of then

  // As its INFO said.
  [[nodiscard]] bool follows(const Address& other) const {
    return role == Role::kReplica && primary_port == other.port &&
           (primary_host == other.ip || equals_ignore_case(primary_host, other.host));
  }
  // Behind a new connection there may be another process: this one has said who it is.
  [[nodiscard]] bool is_introduced() const { return info_at && *info_at >= link->requests.since; }
  [[nodiscard]] bool is_server() const { return kind != Kind::kSentinel; }
};

}  // namespace skein::sentinel
