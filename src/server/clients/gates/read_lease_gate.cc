#include <skein/server/clients/gates/read_lease_gate.h>

#include <algorithm>
#include <utility>

#include <skein/base/clock.h>
#include <skein/cluster/node/node.h>
#include <skein/config/config.h>
#include <skein/resp/reply_errors.h>
#include <skein/server/clients/client_turns.h>
#include <skein/services/info_facts.h>

namespace skein {

namespace {

// Returns a position in the client's input that is at or after the end of its current command.
std::uint64_t end_of_current_command(const Client& client) {
  const ClientConnection& connection = client.connection;
  if (client.batch.parsed == 0) return connection.consumed();
  return connection.consumed() + connection.unread() - (connection.input().size() - client.batch.parsed);
}

}  // namespace

void ReadLeaseGate::set_cluster(ClusterNode& node) {
  node_ = &node;
  on_cluster_input();
}

// With cluster-allow-reads-when-down, the operator has chosen stale reads over errors while the cluster is
// down.
ReadLeaseStatus ReadLeaseGate::status() const {
  if (node_ == nullptr || (parts_.config->cluster_allow_reads_when_down &&
                           node_->state() != ClusterState::kOk && !node_->recovery.is_holding_back()))
    return {};
  return node_->sync.read_lease();
}

void ReadLeaseGate::open_until(MonoTime time) {
  open_until_ = time;
  parts_.gates.set(GateCause::kReadLeaseUnchecked, parts_.facts.now.mono >= time);
}

void ReadLeaseGate::on_cluster_input() {
  const ReadLeaseStatus lease = status();
  if (lease.end == MonoTime::max() || lease.end < open_until_) open_until(lease.end);
  if (std::exchange(seen_, lease) != lease) on_cluster_changed();
  // As in WaitClock, no wait ends during a script.
  if (delayed_timeout_ && !parts_.gates.holds(GateCause::kLongCall)) end_delayed_timeouts();
}

void ReadLeaseGate::on_cluster_changed() {
  if (parts_.waiting.has(SuspendReason::kReadLease)) parts_.turns.resume_later(SuspendReason::kReadLease);
}

ReadVerdict ReadLeaseGate::admit_arrival(MonoTime arrived) {
  return status().end == MonoTime::max() ? ReadVerdict::kRun
                                         : node_->sync.admit_command(arrived, read_clocks());
}

ReadVerdict ReadLeaseGate::admit(Session& session) {
  Client& client = Client::of(session);
  const MonoTime now = parts_.facts.now.mono;
  // All buffered commands share one arrival time. Otherwise each command of a pipeline would wait for its own
  // round trip when the network is too slow for a lease.
  const bool is_new = end_of_current_command(client) > client.received.bytes;
  if (is_new) client.received = {client.connection.consumed() + client.connection.unread(), now};
  const ReadVerdict verdict = admit_arrival(client.received.by);
  if (is_new && verdict == ReadVerdict::kWait) ++waits_;
  open_until(std::min(status().end, now + kClusterTick));
  return verdict;
}

bool ReadLeaseGate::admit_timeout(const SuspendedCall& wait) {
  if (wait.reason != SuspendReason::kKeys || admit_arrival(wait.until) == ReadVerdict::kRun) return true;
  // Start an event loop iteration, at the end of which the request for a lease is sent.
  if (!delayed_timeout_) parts_.turns.resume_later(SuspendReason::kReadLease);
  delayed_timeout_ = std::max(delayed_timeout_.value_or(wait.until), wait.until);
  return false;
}

void ReadLeaseGate::end_delayed_timeouts() {
  // A demoted node may have missed a write. Its role change redirects the blocked clients instead.
  if (!node_->topology().self().is_primary()) return delayed_timeout_.reset();
  const MonoTime latest = *delayed_timeout_;
  if (latest < seen_.end || seen_.refuses) delayed_timeout_.reset();
  parts_.waiting.each(SuspendReason::kKeys, [&](SuspendedCall& wait) {
    if (wait.until == MonoTime{} || wait.until > latest) return;
    if (wait.until < seen_.end) {
      WaitingRoom::give_up(wait);
    } else if (seen_.refuses) {
      const auto error = parts_.config->has_group_name() ? errors::kGroupFenced : errors::kNoReadLease;
      WaitingRoom::answer(wait, [error](ReplyWriter& reply) { reply.error(error); });
    }
  });
}

void ReadLeaseGate::fill(CommitFigures& figures) const {
  figures.lease_waits = waits_;
  parts_.waiting.each(SuspendReason::kReadLease,
                      [&](const SuspendedCall&) { ++figures.lease_waiting_clients; });
}

}  // namespace skein
