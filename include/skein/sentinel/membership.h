// Decides whether the server that answers at a known replica's address belongs to the monitored shard.
//
// A Sentinel never forgets an address, but containers and DHCP give addresses to other servers. Making such
// a server a replica would destroy its data, and promoting it would destroy the shard's.
#pragma once

#include <cstdint>
#include <string>

namespace skein::sentinel {

struct InfoReport;
struct Instance;

enum class MembershipVerdict : std::uint8_t {
  kConfirmed,  // The server's INFO shows that it is a member. This holds until its process exits.
  kPresumed,   // The server has no keys to lose, or looks as the member would after a restart.
  kLoading,    // The server's membership cannot be checked until it has loaded its data.
  kUnrelated,
};

// What a Sentinel knows about the last confirmed member at an address.
struct Membership {
  // The verdict on the server that last replied at this address.
  MembershipVerdict verdict = MembershipVerdict::kPresumed;
  std::string run_id;
  std::string replication_id;
  bool was_replica = false;
  bool restart_loses_id = false;
  // The member has probably left this address: a new replica joined in its absence, or an unrelated
  // server has answered here.
  bool is_vacated = false;

  [[nodiscard]] bool is_excluded() const {
    return verdict == MembershipVerdict::kLoading || verdict == MembershipVerdict::kUnrelated;
  }
};

// Decides whether the server at the address of `replica` is a member, given its latest INFO in `report`.
[[nodiscard]] MembershipVerdict check_membership(const Instance& replica, const InfoReport& report);

// Returns whether hello messages may be sent and received through `instance`. Through an unrelated server
// they would merge two sets of Sentinels that use the same primary name.
[[nodiscard]] bool may_relay_hellos(const Instance& instance);

// These functions describe an unrelated server and the fix, for the log and SENTINEL DOCTOR.
[[nodiscard]] std::string describe_unrelated(const Instance& replica);
[[nodiscard]] std::string advice_for_unrelated(const Instance& replica);

}  // namespace skein::sentinel
