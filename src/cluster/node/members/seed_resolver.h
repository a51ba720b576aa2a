// Resolves each seed's host to the IP addresses to query, and refreshes the DNS lookups periodically.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include <skein/cluster/forming/survey.h>

#include "state/member_part.h"

namespace skein::member {

class SeedResolver final : public Part {
 public:
  explicit SeedResolver(SharedState& shared) : Part(shared) {}

  // Replaces the seed list and discards all DNS results.
  void reset(std::vector<ServerAddress> seeds);
  // Starts a DNS lookup for each seed name, unless the previous lookup is still running or began less than
  // `interval` ago.
  void refresh(seconds interval, MonoTime now);
  // These two record a DNS result and a successful connection to a seed. They return true if the result of
  // addresses() may have changed.
  bool on_resolved(ResolvedName result);
  bool on_seed_reached(const PacketOrigin& origin);

  [[nodiscard]] const std::vector<ServerAddress>& seeds() const { return seeds_; }
  // Returns the addresses of each seed. An unresolved seed has a single element with `lookup_error` set.
  [[nodiscard]] std::vector<std::vector<forming::SeedView>> addresses() const;
  // Whether every name has been resolved, or has failed to resolve, since `reset`.
  [[nodiscard]] bool is_complete() const;

 private:
  struct Lookup {
    std::optional<ResolvedName> result;
    MonoTime started{};
    bool is_pending = false;
  };
  [[nodiscard]] std::span<const std::string> ips_of(const ServerAddress& seed) const;
  [[nodiscard]] std::string choose_loopback_replacement() const;

  std::vector<ServerAddress> seeds_;
  std::map<std::string, Lookup> lookups_;
  std::string source_ip_;  // The local IP address of a successful connection to a seed on another machine.
};

}  // namespace skein::member
