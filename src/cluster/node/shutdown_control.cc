#include <skein/cluster/node/interface/shutdown_control.h>

#include "member.h"

namespace skein {

bool ShutdownControl::expects_replica(MonoTime now, bool relies_on_rdb) const {
  return member_->spare_search.expects_replica(now, relies_on_rdb);
}

void ShutdownControl::start_spare_search(Now now, bool relies_on_rdb) {
  member_->spare_search.start(now, relies_on_rdb);
}

void ShutdownControl::stop_spare_search() { member_->spare_search.stop(); }

bool ShutdownControl::awaits_replacement(MonoTime now) const {
  return member_->spare_search.awaits_replacement(now);
}

void ShutdownControl::begin_handover(Now now, std::span<const AcknowledgedOffset> replicas) {
  member_->primary_handover.begin_handover(now, replicas);
  member_->settle_input(now);
}

void ShutdownControl::abandon_handover(Now now) {
  member_->primary_handover.abandon_handover(now);
  member_->settle_input(now);
}

bool ShutdownControl::is_needed_as_acceptor() const {
  return !member_->vote_release.find_dependents().empty();
}

bool ShutdownControl::has_only_closed_successors() const {
  return member_->in_sync.has_only_closed_successors();
}

}  // namespace skein
