#include "replicas_state.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/replication/history.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/replication/effect_feed.h>
#include <skein/server/replication/replication_owner.h>

namespace skein {

using Phase = ReplicaSession::Phase;

namespace {

SyncAdmission admission_of(const ReplicaSession& replica, const ReplicationOwner& node) {
  return decide_sync_admission(replica.source, node.sync_source_status(replica.token), replica.node);
}

}  // namespace

std::string real_ip_of(const Session& session) {
  std::string ip = session.address.substr(0, session.address.rfind(':'));
  if (ip.size() > 2 && ip.front() == '[' && ip.back() == ']') ip = ip.substr(1, ip.size() - 2);
  return ip;
}

std::string ip_of_replica(const Session& session) {
  if (session.replica != nullptr && !session.replica->announced_ip.empty())
    return session.replica->announced_ip;
  return real_ip_of(session);
}

std::string origin_of_replica(const Session& session) {
  return fmt::format("{}:{}", real_ip_of(session),
                     session.replica != nullptr ? session.replica->listening_port : 0);
}

std::string name_of_replica(const Session& session) {
  const std::uint16_t port = session.replica != nullptr ? session.replica->listening_port : 0;
  return port != 0 ? fmt::format("{}:{}", ip_of_replica(session), port)
                   : fmt::format("{}:<unknown-replica-port>", ip_of_replica(session));
}

Replicas::Replicas(Parts parts, Owner& owner) : parts_(parts), owner_(owner), held_timer_(parts.loop) {}
Replicas::~Replicas() = default;

void Replicas::serve(Session& session, const SyncRequest& request) {
  if (session.is_primary_link) return;  // our primary's stream is no client
  if (session.replica == nullptr) session.replica = std::make_unique<ReplicaSession>();
  if (session.replica->is_replica()) return;
  ReplyWriter& reply = session.writer();
  // A request can change this node's role or generation, unless it was intended for another node.
  if (admission_of(*session.replica, parts_.node) != SyncAdmission::kWrongNode) {
    if (request.takes_over && !take_over(session, request)) return;
    if (const auto id = ReplicationId::parse(request.id); id && request.next_byte > 0)
      parts_.node.on_sync_request(*id, ReplOffset{request.next_byte - 1});
  }
  if (const auto verdict = admission_of(*session.replica, parts_.node); verdict != SyncAdmission::kAdmit) {
    reply.error(describe_sync_refusal(verdict, session.replica->source));
    return;
  }
  // Replies under way would end up inside the snapshot.
  if (!session.output().empty()) {
    reply.error("ERR SYNC and PSYNC are invalid with pending output");
    return;
  }
  // A filtered snapshot is streamed only.
  if (!(session.replica->wants_keys && session.replica->wants_functions) &&
      !session.replica->capable_of_eof) {
    reply.error("ERR Filtered replica requires EOF capability");
    return;
  }
  notice(fmt::format("Replica {} asks for synchronization", name_of_replica(session)));
  owner_.on_sync_accepted();
  Follower& follower = add(session);
  follower.old_protocol = request.old_protocol;
  follower.hands_over = request.takes_over;
  // A longer one stays too long to be an id.
  follower.asked_id = request.id.substr(0, ReplicationId::kSize + 1);
  follower.asked_byte = request.next_byte;
  follower.facts().phase = Phase::kWaitingForSnapshot;
  identify(follower);
  remove_doomed();
}

// It is known now what the replica can hold.
void Replicas::admit(Follower& follower) {
  if (const auto verdict = admission_of(follower.facts(), parts_.node); verdict != SyncAdmission::kAdmit)
    return turn_away(follower, describe_sync_refusal(verdict, follower.facts().source));
  if (refuse_if_too_old(follower)) return;
  follower.is_admitted = true;
  if (refusal_ && refusal_->replica == name_of_replica(follower.session)) {
    refusal_.reset();
    refusal_log_.reset();
  }
  if (!follower.old_protocol && may_go_on(follower)) {
    go_on(follower, ReplOffset{follower.asked_byte - 1});
  } else {
    begin_full_sync(follower);
  }
  drop_earlier_links(follower);
}

// A synchronous replica has only one link, but a firewall can hide that it has closed the previous one. Call
// this function after the new link has its place in the stream, which may exist only for the previous link.
void Replicas::drop_earlier_links(const Follower& follower) {
  if (follower.doomed || follower.facts().token.empty()) return;
  for (const auto& other : followers_) {
    if (other.get() != &follower && !other->doomed && other->facts().token == follower.facts().token)
      doom(*other);
  }
}

void Replicas::turn_away(Follower& follower, std::string_view error) {
  follower.head += fmt::format("-{}\r\n", error);
  push(follower);
  doom(follower);
}

bool Replicas::may_go_on(Follower& follower) {
  const SyncRequest request{.id = follower.asked_id, .next_byte = follower.asked_byte};
  const SyncVerdict verdict = judge_sync(request.id, request.next_byte, parts_.history, parts_.log);
  if (verdict == SyncVerdict::kContinue) {
    begin_check(follower, ReplOffset{request.next_byte - 1});
    const std::string_view unknown = unknown_in_stream(follower);
    if (unknown.empty()) return true;
    notice(fmt::format(
        "Partial resynchronization not accepted: the backlog has {}, which replica {} does not support",
        unknown, name_of_replica(follower.session)));
    follower.checked.reset();
  }
  tell_refusal(follower.session, request, verdict);
  if (verdict != SyncVerdict::kNoHistory) ++partial_refusals_;
  return false;
}

bool Replicas::take_over(Session& session, const SyncRequest& request) {
  // There the member says whose replica this node is; whoever may speak to the port must not undo it.
  if (parts_.config->bus_decides_role()) {
    session.writer().error("ERR PSYNC FAILOVER not allowed in cluster mode.");
    return false;
  }
  warning(fmt::format("Failover request received for replid {}.", request.id));
  if (!owner_.follows_primary()) {
    session.writer().error("ERR PSYNC FAILOVER can't be sent to a master.");
    return false;
  }
  if (!owner_.hand_over_to(request)) {
    session.writer().error("ERR PSYNC FAILOVER replid must match my replid.");
    return false;
  }
  return true;
}

void Replicas::tell_refusal(const Session& session, const SyncRequest& request, SyncVerdict verdict) {
  const std::string name = name_of_replica(session);
  const History& history = parts_.history;
  switch (verdict) {
    case SyncVerdict::kContinue: return;
    case SyncVerdict::kNoHistory: notice(fmt::format("Full resync requested by replica {}", name)); return;
    case SyncVerdict::kUnknownId:
      notice(fmt::format(
          "Partial resynchronization not accepted: Replication ID mismatch (Replica asked for '{}', my "
          "replication IDs are '{}' and '{}')",
          request.id.substr(0, ReplicationId::kSize), history.id.view(),
          history.former ? history.former->id.view() : ReplicationId{}.view()));
      return;
    case SyncVerdict::kBeyondFormer:
      notice(fmt::format(
          "Partial resynchronization not accepted: Requested offset for second ID was {}, but I can reply "
          "up to {}",
          request.next_byte, history.former->until.value + 1));
      return;
    case SyncVerdict::kNoBacklog:
    case SyncVerdict::kTooOld:
    case SyncVerdict::kAhead:
      notice(fmt::format(
          "Unable to partial resync with replica {} for lack of backlog (Replica request was: {}).", name,
          request.next_byte));
      if (verdict == SyncVerdict::kAhead) {
        warning(
            fmt::format("Warning: replica {} tried to PSYNC with an offset that is greater than the master "
                        "replication offset.",
                        name));
      }
      return;
  }
}

void Replicas::go_on(Follower& follower, ReplOffset at) {
  const Session& session = follower.session;
  if (follower.facts().is_skein) told_oldest_.reset();
  has_new_replica_ = true;
  if (!follower.facts().modules.empty()) has_told_module_peers_ = false;
  follower.caught_up = true;  // it was let in by the backlog, within which its limit never is
  follower.stream.emplace(parts_.log.read_from(at));
  if (!follower.facts().token.empty()) follower.missed = follower.stream->behind();
  session.replica->acknowledged = at;
  session.replica->has_told_place = true;
  follower.head += "+CONTINUE";
  if (session.replica->capable_of_psync2) {
    follower.head += fmt::format(" {}", parts_.history.id.view());
    if (session.replica->wants_id_offset) {
      const auto& former = parts_.history.former;
      follower.head += fmt::format(" {} {}", former ? former->until.value : 0, parts_.node.recovery_points());
      if (former) follower.head += former->id.view();
    }
  }
  follower.head += "\r\n";
  ++partial_syncs_;
  synchronized(fmt::format(
      "Partial resynchronization request from {} accepted. Sending {} bytes of backlog starting from "
      "offset {}.",
      name_of_replica(session), follower.stream->behind(), at.value + 1));
  go_online(follower);
  push(follower);
}

void Replicas::go_online(Follower& follower) {
  follower.facts().phase = Phase::kOnline;
  follower.facts().acknowledged_at = follower.progress_at = read_boot_clock();
  follower.awaits_acknowledgement = false;
  changed_ = true;
}

Follower& Replicas::add(Session& session) {
  auto follower = std::make_unique<Follower>(session, Client::of(session).connection);
  follower->progress_at = read_boot_clock();
  Follower& added = *followers_.emplace_back(std::move(follower));
  without_replicas_since_ = {};
  changed_ = true;
  if (parts_.config->repl_disable_tcp_nodelay && !session.unix_socket)
    added.connection.options().set_no_delay(false);
  return added;
}

Follower* Replicas::find(const Session& session) const {
  for (const auto& follower : followers_) {
    if (&follower->session == &session && !follower->doomed) return follower.get();
  }
  return nullptr;
}

void Replicas::doom(Follower& follower) {
  if (follower.doomed) return;
  follower.doomed = true;
  changed_ = true;
  plan_.on_left(follower.session.id());
  follower.question.reset();
  follower.checked.reset();
  follower.stream.reset();
  follower.payload.reset();
  follower.snapshot.reset();
  follower.spill.reset();
  follower.session.replica->owed = 0;
  follower.session.peer()->close(false);
}

void Replicas::remove_doomed() {
  const std::size_t gone = std::erase_if(followers_, [](const auto& follower) { return follower->doomed; });
  if (gone > 0) resume_stream_later();  // the slowest may have been among them
  const bool reads_files = std::any_of(followers_.begin(), followers_.end(), [](const auto& follower) {
    return follower->spill || (follower->snapshot != nullptr && !follower->payload);
  });
  if (!reads_files) buffer_.reset();
  if (followers_.empty() && without_replicas_since_ == MonoTime{})
    without_replicas_since_ = read_boot_clock();
  abandon_unneeded_snapshot();
  refresh_oldest();
  if (std::exchange(changed_, false)) owner_.on_replicas_changed();
}

void Replicas::on_acknowledged(Session& session, ReplOffset offset, std::optional<ReplOffset> kept,
                               MonoTime now) {
  Follower* follower = find(session);
  if (follower == nullptr) return;
  // Before it has our data its offset is one of another history.
  if (follower->phase() != Phase::kOnline && !follower->awaits_acknowledgement) return;
  ReplicaSession& facts = follower->facts();
  // No replica has bytes that were never written: if believed, such an offset would make WAIT and handovers
  // true for ever.
  if (offset > parts_.log.end()) offset = facts.acknowledged;
  facts.acknowledged = std::max(facts.acknowledged, offset);
  facts.acknowledged_at = now;
  if (kept && *kept <= facts.acknowledged) facts.kept = *kept;
  if (follower->awaits_acknowledgement) {
    go_online(*follower);
    synchronized(fmt::format("Synchronization with replica {} succeeded", name_of_replica(session)));
    push(*follower);
  }
  if (!facts.has_told_place && offset >= follower->snapshot_at) facts.has_told_place = changed_ = true;
  answer_waits(false);
  release_replies();
  remove_doomed();
}

void Replicas::on_closed(Session& session) {
  if (session.replica == nullptr || !session.replica->is_replica()) return;
  Follower* follower = find(session);
  if (follower != nullptr) {
    warning(fmt::format("Connection with replica {} lost.", name_of_replica(session)));
    doom(*follower);
  }
  remove_doomed();
}

void Replicas::disconnect_all(std::string_view why) {
  if (current_ != nullptr) current_->joinable = false;
  for (const auto& follower : followers_) {
    if (follower->doomed) continue;
    send_last(*follower);
    notice(
        fmt::format("Closing the connection with replica {}: {}", name_of_replica(follower->session), why));
    doom(*follower);
  }
  remove_doomed();
}

std::size_t Replicas::count() const {
  return static_cast<std::size_t>(std::count_if(followers_.begin(), followers_.end(),
                                                [](const auto& follower) { return !follower->doomed; }));
}

// A replica whose next full sync is held back has had one in vain.
std::size_t Replicas::copying_count() const {
  return static_cast<std::size_t>(
      std::count_if(followers_.begin(), followers_.end(), [](const auto& follower) {
        return !follower->doomed && !follower->facts().has_data_set() && follower->held_until == MonoTime{};
      }));
}

std::uint64_t Replicas::good_count(Now now) const {
  std::uint64_t good = 0;
  for (const auto& follower : followers_) {
    if (follower->doomed || !follower->facts().has_data_set()) continue;
    const auto lag = std::chrono::duration_cast<seconds>(now.mono - follower->facts().acknowledged_at);
    if (lag <= parts_.config->min_replicas_max_lag) ++good;
  }
  return good;
}

std::uint64_t Replicas::count_in_sync(ReplOffset ReplicaSession::* stands, ReplOffset written) const {
  return static_cast<std::uint64_t>(
      std::count_if(followers_.begin(), followers_.end(), [&](const auto& follower) {
        return !follower->doomed && follower->facts().has_data_set() && follower->facts().*stands >= written;
      }));
}

ReplicationActions::Keepers Replicas::kept_by(ReplOffset written) const {
  return {.has_own_file = file_kept_.has_value(),
          .own = file_kept_ && *file_kept_ >= written,
          .replicas = count_in_sync(&ReplicaSession::kept, written)};
}

void Replicas::on_file_kept(std::optional<ReplOffset> until) {
  file_kept_ = until;
  answer_disk_waits(false);
}

namespace {

// In redis's words: while a stream is being made its readers still wait for the snapshot.
std::string_view state_word(const Follower& follower) {
  switch (follower.phase()) {
    case Phase::kIntroducing:
    case Phase::kWaitingForSnapshot: return "wait_bgsave";
    case Phase::kReceivingSnapshot:
      return follower.snapshot != nullptr && follower.snapshot->kind == FullSyncPlan::Kind::kStream
                 ? "wait_bgsave"
                 : "send_bulk";
    case Phase::kOnline: return "online";
    case Phase::kSnapshotSent: break;
  }
  return "";
}

}  // namespace

void Replicas::fill(ReplicationFacts& facts, Now now) const {
  facts.replicas.clear();
  facts.replicas_memory = 0;
  for (const auto& follower : followers_) {
    if (follower->doomed) continue;
    const ReplicaSession& replica = follower->facts();
    if (replica.phase == Phase::kSnapshotSent) continue;  // a tool that has what it wanted
    const bool online = replica.phase == Phase::kOnline;
    facts.replicas.push_back(
        {.ip = ip_of_replica(follower->session),
         .port = replica.listening_port,
         .state = std::string(state_word(*follower)),
         .offset = replica.acknowledged,
         .lag_seconds = online
                            ? std::chrono::duration_cast<seconds>(now.mono - replica.acknowledged_at).count()
                            : std::int64_t{0},
         .is_online = online,
         .has_data_set = replica.has_data_set(),
         .is_checkable = replica.is_checkable,
         .node = replica.node,
         .acknowledged_at = replica.acknowledged_at,
         .listener_key = replica.listener_key});
    facts.replicas_memory +=
        sizeof(Session) + sizeof(Client) + follower->session.peer()->input_figures().memory;
    if (follower->payload) facts.replicas_memory += follower->payload->behind();
  }
  fill_peers(facts, now.mono);
  facts.good_replicas = good_count(now);
  facts.full_syncs = full_syncs_;
  facts.partial_syncs = partial_syncs_;
  facts.partial_refusals = partial_refusals_;
  facts.net_output_bytes = bytes_sent_;
}

std::vector<std::string> Replicas::recovery_sources() const {
  std::vector<std::string> origins;
  for (const auto& follower : followers_) {
    if (!follower->doomed && follower->facts().has_data_set() && follower->facts().offers_recovery)
      origins.push_back(origin_of_replica(follower->session));
  }
  return origins;
}

void Replicas::for_each_session(const std::function<void(const ReplicaSession&)>& visit) const {
  for (const auto& follower : followers_) {
    if (!follower->doomed && follower->facts().has_data_set()) visit(follower->facts());
  }
}

}  // namespace skein
