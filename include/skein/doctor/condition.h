// The conditions that keep a node from serving its clients, as far as it knows them itself, and their cures.
//
// `server` fills the facts (src/server/reports/condition_source.cc) whenever somebody asks; the examination
// is pure. Faults of the cluster around the node are examined in skein/cluster/node/doctor.h.
//
// A new finding takes a fact here and a line where `server` fills them; in src/doctor/ a function that looks
// at the fact, and its row in the table of that source; and a heading of the row's name in
// docs/reference/doctor.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/time.h>
#include <skein/doctor/finding.h>

namespace skein {

// A node that is well has a condition of this form, as it stands here.
struct NodeCondition {
  std::uint16_t port = 0;
  bool is_replica = false;
  bool in_cluster = false;
  std::size_t replicas = 0;  // connected ones

  // Files.
  std::string folder;                   // `dir`
  std::string append_only_trouble;      // why the append-only file cannot be written
  std::uint64_t append_only_lacks = 0;  // bytes that clients were told of, which a kill would lose
  bool last_snapshot_failed = false;    // rdb_last_bgsave_status
  bool refuses_for_snapshots = false;   // and stop-writes-on-bgsave-error says no to writes for it

  std::vector<std::string> kept_copies;  // of data that has been replaced, each path or its beginning

  // Memory: set while commands that take some are refused.
  struct MemoryShortage {
    std::uint64_t used = 0;
    std::uint64_t limit = 0;  // maxmemory
    std::string policy;       // maxmemory-policy
  };
  std::optional<MemoryShortage> memory_shortage;

  // Clients, and what keeps all of them waiting or away.
  std::optional<int> loading_percent;  // set while data is loaded and clients get LOADING
  struct Pause {
    bool of_all = false;  // reads, too
    milliseconds left{};
  };
  struct Script {
    std::string name;
    std::string client;
    milliseconds runs_for{};
    std::string kill_command;
    bool has_written = false;
    bool refuses = false;  // others get BUSY; before that they wait
  };
  std::optional<Script> script;             // that has the data to itself
  std::optional<Pause> pause;               // CLIENT PAUSE
  bool is_failing_over = false;             // FAILOVER waits for a replica that has everything
  std::size_t max_clients = 0;              // set while there is no room for another connection
  std::uint64_t strangers_refused = 0;      // by protected-mode, while it is on and there is no password
  bool is_requirepass_idle = false;         // it is set, and is not a password of the default user
  std::optional<milliseconds> ends_within;  // a shutdown waits for replicas
  std::optional<milliseconds> end_refused_before;  // a shutdown was refused, so long ago

  // Replicas of this primary.
  std::uint64_t replicas_in_sync = 0;  // with a whole data set, and heard lately
  std::uint64_t replicas_copying = 0;  // whose full sync is under way
  std::uint64_t replicas_wanted =
      0;  // min-replicas-to-write; set while there are fewer and writes are refused

  // Replicas of other versions.
  struct LoweredPeer {
    std::string version;  // oldest-peer
    std::string by;
    bool is_connected = false;  // a replica that needs it
  };
  std::optional<LoweredPeer> lowered_peer;
  struct RefusedReplica {
    std::string address;
    std::string reason;
    std::string cure;
  };
  std::optional<RefusedReplica> refused_replica;

  std::optional<milliseconds> resigned_for;  // it has asked a Sentinel for a failover, and refuses writes

  // The primary of this replica.
  struct LostPrimary {
    std::string address;
    std::int64_t down_seconds = -1;  // -1: it has never had its data
    std::string trouble;             // why full syncs were in vain
    bool is_copying = false;         // a full sync was asked for, or is under way
    bool refuses_reads = false;      // replica-serve-stale-data no
  };
  std::optional<LostPrimary> lost_primary;
  std::uint64_t lacking_writes = 0;  // of the primary's, which have failed here

  // TLS.
  struct Certificate {
    std::string file;
    seconds begins_in{};  // below zero where it has begun
    seconds ends_in{};
  };
  std::vector<Certificate> certificates;
  std::string certificate_not_for_calls;  // its file, where this node calls others with it
  std::string certificate_trouble;        // why the files on the disk are not the ones that serve
  struct PlainBus {
    std::size_t links = 0;
    std::vector<std::string> members_away;
  };
  std::optional<PlainBus> plain_bus;  // set while it is taken in spite of tls-cluster

  // Calls on the bus that end for a reason of TLS or of the secret.
  struct RefusedCall {
    std::string place;
    std::string why;
  };
  std::vector<RefusedCall> refused_calls;
  std::size_t other_members = 0;

  // The secret of the bus. A member that does not sign has neither.
  struct BusSecret {
    struct Member {
      std::string name;
      bool has_first = false;  // of this node's
      bool has_second = false;
      bool signs_with_first = false;
    };
    bool is_required = false;
    bool has_second = false;
    std::vector<Member> members;
  };
  std::optional<BusSecret> bus_secret;

  bool cluster_state_unsaved = false;  // cluster-config-file cannot be written
};

[[nodiscard]] std::vector<ToldFinding> examine(const NodeCondition& node);

// CLUSTER DOCTOR without a cluster, for people.
[[nodiscard]] std::string format_report(const NodeCondition& node);

}  // namespace skein
