#include <skein/replication/commit/commit_machine.h>

namespace skein {

bool CommitMachine::apply(const CommitState& next, bool is_replicating, bool in_script) {
  const bool ends_term = next.term != state_.term;
  // A new primary may commit its inherited data with too few replicas, in order to serve reads. That must not
  // acknowledge the writes that it has taken in the meantime.
  const bool commits_for_reads = !state_.offset && next.offset && next.lacks_replicas;
  const bool drops_clients = state_.is_on && (ends_term || commits_for_reads);
  // Postpone the change while a script is running. The script has not propagated its writes yet, so
  // drop_all() would miss its client, which must be disconnected too.
  if (drops_clients && in_script) return false;
  if (drops_clients) drop_all();

  const CommitState before = std::exchange(state_, next);
  if (next.is_on != before.is_on || next.lacks_replicas != before.lacks_replicas) on_mode_changed();
  // Forget the tracked key changes while this primary restores its data from a replica, because replication
  // offsets can then start over.
  if (next.is_on && is_replicating) keys_.clear();
  next.is_on ? keys_.commit(next.offset.value_or(kBeforeAllOffsets)) : release(kAllOffsets);
  return ends_term || next.offset.has_value() != before.offset.has_value();
}

void CommitMachine::settle(milliseconds node_timeout, MonoTime now) {
  if (!state_.is_on) return;
  if (state_.offset) release(*state_.offset);
  drop_overdue(now - 2 * node_timeout);
}

bool CommitMachine::refuses_uncommitted_reads() const { return state_.lacks_replicas && !keys_.empty(); }

}  // namespace skein
