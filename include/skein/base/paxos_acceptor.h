// The acceptor's rule of single-decree Paxos, which cluster formation and synchronous replication share.
#pragma once

#include <utility>

namespace skein {

// Applies a prepare request, or an accept request if `has_value` is set, to an acceptor's ballots. If the
// value is newly accepted, `store_value` is called. Returns whether the acceptor's state has changed, in
// which case it must be saved before it is reported.
template <typename Ballot, typename StoreValue>
bool apply_paxos_request(Ballot& promised, Ballot& accepted, const Ballot& ballot, bool has_value,
                         StoreValue&& store_value) {
  if (ballot < promised) return false;
  const bool accepts = has_value && accepted != ballot;
  if (accepts) {
    accepted = ballot;
    store_value();
  }
  return std::exchange(promised, ballot) != ballot || accepts;
}

}  // namespace skein
