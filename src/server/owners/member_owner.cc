#include "member_owner.h"

#include <fmt/format.h>

#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>
#include <skein/server/replication/takeover_request.h>
#include <skein/server/snapshots/loading.h>

#include "front.h"
#include "life/role_changes.h"
#include "life/shutdown.h"
#include "node/gatekeeper.h"
#include "node/lease_watch.h"
#include "node/role.h"
#include "node/writer_holds.h"

namespace skein {

namespace {

LogLevel log_level(EventLevel level) {
  switch (level) {
    case EventLevel::kDebug: return LogLevel::kDebug;
    case EventLevel::kVerbose: return LogLevel::kVerbose;
    case EventLevel::kNotice: return LogLevel::kNotice;
    case EventLevel::kWarning: break;
  }
  return LogLevel::kWarning;
}

// Lines that follow each other in a cluster that is well.
constexpr std::string_view kBusDetails = "details of the cluster bus";
constexpr int kBusBurst = 200;
}  // namespace

void MemberOwner::log(EventLevel level, std::string_view text) {
  switch (level) {
    // Among these is what strangers on the bus port bring about.
    case EventLevel::kDebug:
    case EventLevel::kVerbose: parts_.log.outsider(kBusDetails, log_level(level), text, kBusBurst); break;
    case EventLevel::kNotice: parts_.log.notice(text); break;
    case EventLevel::kWarning: parts_.log.warning(text); break;
  }
}

void MemberOwner::log_outsider(std::string_view cause, EventLevel level, std::string_view text) {
  parts_.log.outsider(cause, log_level(level), text);
}

void MemberOwner::on_cluster_changed() {
  parts_.shutdown.on_cluster_changed();
  parts_.gatekeeper.refresh();
  if (parts_.role.is_in_cluster()) {
    const auto left = parts_.role.cluster().router().take_left_slots();
    if (!left.empty()) parts_.front.watch.on_slots_left(left);
    const auto moved = parts_.role.cluster().router().take_moved_slots();
    if (!moved.empty()) parts_.front.channels.on_slots_moved(moved);
    // A client that waits for a key in one of them is sent where it is; and nobody waits in a cluster that is
    // down.
    const bool is_in_vain = !left.empty() || parts_.role.cluster().node().state() != ClusterState::kOk;
    if (is_in_vain && parts_.front.waiting.has(SuspendReason::kKeys))
      parts_.front.resume_later(SuspendReason::kKeys);
    function_copy_.on_cluster_changed();
  }
  parts_.lease.follow();
  parts_.role_changes.route_key_notices();
}

void MemberOwner::on_source_changed() { parts_.role_changes.follow_cluster(); }

DataFacts MemberOwner::data_facts() const {
  DataFacts facts{.offset = parts_.replication.offset(),
                  .primary_link_up = parts_.replication.is_link_up(),
                  .primary_silence = parts_.replication.primary_silence(),
                  .is_awaiting_copy = parts_.replication.is_awaiting_data(),
                  .sync_trouble = parts_.replication.sync_trouble(),
                  .is_whole = !parts_.loading.shuts_gate() && !parts_.replication.is_data_lost(),
                  .replicas_in_sync = parts_.replication.replicas_in_sync(parts_.front.facts.now),
                  .replicas_copying = parts_.replication.replicas_copying(),
                  .disk_fails = parts_.front.gates.shuts(gate::kDisk),
                  .lacks_writes = parts_.replication.lacks_writes(),
                  .last_write = parts_.replication.last_write(),
                  .has_functions = !parts_.keyspace.libraries().all().empty()};
  // Data without a place in a history (still being loaded, or from a dump that names none) is more
  // than no data: a primary that has lost its own must not take this replica for an empty one.
  const bool has_place = facts.offset != ReplOffset{} || facts.primary_link_up;
  if (parts_.role.is_replica() &&
      (parts_.loading.shuts_gate() ||
       (!has_place && (parts_.loading.is_loading() || parts_.keyspace.total_keys() > 0))))
    facts.offset = DataFacts::kPlaceless;
  return facts;
}

bool MemberOwner::goes_on_after(const DataPlace& place) const {
  return parts_.replication.last_write() > place.offset &&
         parts_.replication.history().includes(place.history, place.offset);
}

void MemberOwner::on_losing(Slot slot) { parts_.replication.tell_removal_of(slot); }

void MemberOwner::discard_data() { parts_.replication.discard_data(); }

void MemberOwner::pause_writers(MonoTime until) { parts_.writers.hold_for_takeover(until); }

void MemberOwner::resume_writers() { parts_.writers.hold(WriterHolds::kTakeover, false); }

void MemberOwner::on_handover_ended(const HandoverEnded& outcome) {
  parts_.shutdown.on_handover_ended(outcome);
}

void MemberOwner::ask_to_take_over(const AskToTakeOver& whom) {
  const std::string name = fmt::format("{}:{}", whom.ip, whom.port);
  parts_.log.notice(fmt::format("Asking {} to take over, which has the data that this node has lost", name));
  place_offer_ =
      TakeoverRequest::send(parts_.loop,
                            {.host = whom.ip,
                             .port = whom.port,
                             .way = {.source = parts_.config->bind_source_addr,
                                     .uses_tls = parts_.config->tls_replication},
                             .user = parts_.config->masteruser,
                             .password = parts_.config->masterauth,
                             .without_primary = true},
                            [this, name](const std::string& why) {
                              parts_.log.warning(fmt::format("{} does not take over: {}", name, why));
                            });
}

void MemberOwner::on_heard(const MessageHeard& message) {
  message.to_shard ? parts_.front.channels.publish_to_shard(message.channel, message.text)
                   : parts_.front.channels.publish(message.channel, message.text);
}

bool MemberOwner::hears_key_events() const { return parts_.front.channels.has_key_event_listeners(); }

}  // namespace skein
