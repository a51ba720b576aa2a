// Decides whether the server that answers at a known replica's address belongs to the monitored shard.
//
// A Sentinel never forgets an address, but containers and DHCP give addresses to other servers. Making such
// an unrelated server a replica would destroy that server's data, and promoting it would destroy the data of
// the monitored primary and its replicas (the shard).
#pragma once

#include <cstdint>
#include <string>

namespace skein::sentinel {

struct InfoReport;
struct Instance;

enum class MembershipVerdict : std::uint8_t {
  kConfirmed,  // INFO shows that the server belongs to the shard. This holds until the server restarts.
  kPresumed,   // The server has no keys to lose, or could be the known server after a restart.
  kLoading,    // The server's membership cannot be checked until it has loaded its data.
  kUnrelated,
};

// What a Sentinel remembers about a replica's address. The fields after `verdict` describe the known server,
// which is the last server at this address that was confirmed to belong to the shard.
struct Membership {
  // The verdict on the server that last replied at this address.
  MembershipVerdict verdict = MembershipVerdict::kPresumed;
  std::string run_id;
  std::string replication_id;
  bool was_replica = false;
  bool restart_loses_id = false;
  // True if the known server has probably moved to another address. Either an unrelated server has answered
  // at this address, or the primary has listed a new replica and no longer lists this address.
  bool is_vacated = false;

  [[nodiscard]] bool is_excluded() const {
    return verdict == MembershipVerdict::kLoading || verdict == MembershipVerdict::kUnrelated;
  }
};

// Decides whether the server at the address of `replica` belongs to the shard, given its latest INFO in
// `report`.
[[nodiscard]] MembershipVerdict check_membership(const Instance& replica, const InfoReport& report);

// Returns whether hello messages may be sent and received through `instance`. Exchanging hello messages
// through a server of another deployment would merge two sets of Sentinels that use the same primary name.
[[nodiscard]] bool may_relay_hellos(const Instance& instance);

// These functions describe an unrelated server and the fix, for the log and SENTINEL DOCTOR.
[[nodiscard]] std::string describe_unrelated(const Instance& replica);
[[nodiscard]] std::string advice_for_unrelated(const Instance& replica);

}  // namespace skein::sentinel
