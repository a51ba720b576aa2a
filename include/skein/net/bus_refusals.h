// Records which cluster bus addresses reject this node's connections because of TLS or cluster-secret, so
// that CLUSTER DOCTOR can name the cause.
//
// Without this record, a rejected connection would look like a closed port, and the operator would search for
// a network fault.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>

namespace skein {

class BusRefusals {
 public:
  // The table is bounded because gossip from other nodes can name any number of addresses.
  static constexpr std::size_t kMaxAddresses = 1024;
  // A refusal is remembered for this long, because connection attempts stop when a CLUSTER MEET times out and
  // the operator runs CLUSTER DOCTOR later.
  static constexpr seconds kRetention{60};

  // Records that the node at `address` ("host:port") rejected a connection.
  void on_refused(const std::string& address, std::string_view why, MonoTime now);
  void on_answered(const std::string& address) { addresses_.erase(address); }

  struct Refusal {
    std::string address;
    std::string why;
  };
  // Returns the addresses that have recently rejected more than one connection. A single closed connection
  // proves nothing, because a process that exits also closes its connections.
  [[nodiscard]] std::vector<Refusal> repeated(MonoTime now) const;

 private:
  struct Last {
    std::string why;
    MonoTime at{};
    bool is_repeated = false;
  };
  std::map<std::string, Last> addresses_;
};

}  // namespace skein
