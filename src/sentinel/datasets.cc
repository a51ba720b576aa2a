#include <skein/sentinel/datasets.h>

#include <algorithm>
#include <optional>
#include <vector>

namespace skein::sentinel {

namespace {

using Ancestor = DatasetPosition::Ancestor;

constexpr std::size_t kMaxHistories = 16;
constexpr std::size_t kMaxBranches = 64;
constexpr std::size_t kMaxAncestors = 64;
constexpr seconds kRoundingErrors{2};  // INFO reports times in whole seconds.
constexpr ReplOffset kUnbounded{INT64_MAX};

Ancestor stream_until(const std::string& id, std::uint64_t offset) {
  return {ReplicationId::parse(id).value_or(ReplicationId{}), {static_cast<std::int64_t>(offset)}};
}

// Returns `newest`, followed by every earlier stream that it is known to continue.
std::vector<Ancestor> trace_lineage(const Shard& shard, const Ancestor& newest) {
  std::vector<Ancestor> lineage{newest};
  for (std::size_t next = 0; next < lineage.size(); ++next) {
    const Ancestor child = lineage[next];
    const auto add = [&](Ancestor parent) {
      parent.until = std::min(parent.until, child.until);
      const auto covers = [&](const Ancestor& one) {
        return one.id == parent.id && one.until >= parent.until;
      };
      if (!parent.id.is_none() && lineage.size() < kMaxAncestors && std::ranges::none_of(lineage, covers))
        lineage.push_back(parent);
    };
    const auto learn = [&](const History& history) {
      if (history.id != child.id.view()) return;
      add(stream_until(history.previous_id, history.previous_end));
      add(stream_until(history.origin_id, history.origin_end));
    };
    std::ranges::for_each(shard.branches, learn);
    if (shard.primary->history) learn(*shard.primary->history);
    for (const auto& replica : shard.replicas) {
      if (replica->history) learn(*replica->history);
    }
  }
  return lineage;
}

// The position's ancestors include its own stream.
DatasetPosition position_at(const Shard& shard, const std::string& id, std::uint64_t offset) {
  const Ancestor end = stream_until(id, offset);
  return DatasetPosition::of({end.id, end.until, end.until}, trace_lineage(shard, end));
}

DatasetPosition position_of(const Instance& server) {
  if (!server.history) return {};
  const History& history = *server.history;
  DatasetPosition position = position_at(server.shard, history.id, history.end);
  std::uint64_t last_write = std::min(history.end, history.last_write.value_or(history.end));
  const bool is_primary = server.role == Role::kPrimary;
  if (is_primary && !history.has_grown()) last_write = std::min(last_write, history.previous_end);
  position.last_write = {static_cast<std::int64_t>(last_write)};
  // The writes of a primary without a backlog may not have advanced its offset.
  if (is_primary && history.has_grown() && !history.has_backlog && !history.is_untouched)
    position.last_write = kUnbounded;
  return position;
}

// Returns the offset up to which `server` has the history that leads to the replication ID `id`, or nullopt
// if it is not known to have any of it.
std::optional<ReplOffset> progress_in(const std::string& id, const Instance& server) {
  const DatasetPosition position = position_of(server);
  std::optional<ReplOffset> progress;
  for (const Ancestor& stream : trace_lineage(server.shard, stream_until(id, kUnbounded.value))) {
    for (const Ancestor& held : position.ancestors) {
      if (held.id == stream.id && !held.id.is_none())
        progress = std::max(progress, std::optional(std::min(held.until, stream.until)));
    }
  }
  return progress;
}

// Returns whether the link of `replica` to the primary was up clearly later than that of `other`.
bool has_streamed_later(const Instance& replica, const Instance& other) {
  const auto last_linked = [](const Instance& one) -> std::optional<MonoTime> {
    if (!one.was_linked || !one.info_at || !one.follows(one.shard.primary->address)) return std::nullopt;
    return *one.info_at - one.link_down;
  };
  const auto own = last_linked(replica);
  return own && *own - kRoundingErrors > last_linked(other);
}

}  // namespace

void note_history(Instance& server, bool is_primary) {
  Shard& shard = server.shard;
  const History& history = *server.history;
  const auto is_same_branch = [&](const History& known) {
    return known.id == history.id && known.previous_id == history.previous_id &&
           known.previous_end >= history.previous_end;
  };
  const bool is_branch = !history.previous_id.empty() || !history.origin_id.empty();
  if (is_branch && std::ranges::none_of(shard.branches, is_same_branch)) {
    if (shard.branches.size() >= kMaxBranches) shard.branches.erase(shard.branches.begin());
    shard.branches.push_back(history);
  }
  if (!is_primary) return;
  server.last_primary_id = history.id;
  for (const std::string* id : {&history.origin_id, &history.previous_id, &history.id}) {
    if (id->empty() || is_known_history(shard, *id)) continue;
    if (shard.histories.size() >= kMaxHistories) shard.histories.erase(shard.histories.begin());
    shard.histories.push_back(*id);
  }
}

bool is_known_history(const Shard& shard, const std::string& id) {
  return std::ranges::count(shard.histories, id) > 0;
}

bool continues_known_history(const Shard& shard, const History& history) {
  return std::ranges::any_of(trace_lineage(shard, stream_until(history.id, history.end)),
                             [&](const Ancestor& stream) {
                               return is_known_history(shard, stream.id.str());
                             });
}

bool shares_known_history(const Shard& shard, const History& history) {
  const auto own = trace_lineage(shard, stream_until(history.id, history.end));
  return std::ranges::any_of(shard.histories, [&](const std::string& id) {
    const auto known = trace_lineage(shard, stream_until(id, kUnbounded.value));
    return std::ranges::find_first_of(own, known, {}, &Ancestor::id, &Ancestor::id) != own.end();
  });
}

DatasetOrder compare_servers(const Instance& server, const Instance& other) {
  return compare_datasets(position_of(server), position_of(other));
}

bool has_all_writes(const Instance& server, const Instance& other) {
  return is_contained(compare_servers(other, server));
}

bool began_with_older_data(const Instance& server, const Instance& other) {
  const auto start_of = [](const Instance& one) {
    return position_at(one.shard, one.history->previous_id, one.history->previous_end);
  };
  const DatasetPosition own = start_of(server);
  const DatasetPosition others = start_of(other);
  const DatasetOrder order = compare_datasets(others, own);
  return order == DatasetOrder::kUnrelated ? own.offset < others.offset : is_newer(order);
}

bool was_emptied(const Instance& replica, const Instance& other) {
  if (!replica.shard.primary->is_down || replica.has_keys || !other.has_keys || !other.history) return false;
  if (compare_servers(replica, other) != DatasetOrder::kUnrelated) return false;
  // The primary's dataset may be empty on purpose, so keys of unknown origin do not beat it.
  return !progress_in(replica.shard.primary->last_primary_id, replica) ||
         continues_known_history(other.shard, *other.history);
}

// If neither dataset contains the other, the primary's history decides. The later branch is not always the
// right one, because it may come from a promotion that the Sentinels never adopted, or from the restart of a
// replaced primary.
bool has_better_data(const Instance& replica, const Instance& other) {
  const Instance& primary = *replica.shard.primary;
  if (!replica.history || !other.history) return replica.offset > other.offset;
  const DatasetOrder order = compare_servers(replica, other);
  // A running primary hands over its own data, so writes outside its history are of no use.
  if (primary.is_down && (order == DatasetOrder::kAhead || order == DatasetOrder::kBehind))
    return is_newer(order);
  if (was_emptied(replica, other) || was_emptied(other, replica)) return replica.has_keys;
  // If the primary has lost data, this failover abandons the history that its new process has begun.
  const std::string& newest =
      primary.lost_data && primary.restart ? primary.restart->id_before : primary.last_primary_id;
  const auto own = progress_in(newest, replica);
  const auto others = progress_in(newest, other);
  if (own != others) return own > others;
  if (!own && has_streamed_later(replica, other)) return true;
  if (!own && has_streamed_later(other, replica)) return false;
  if (order != DatasetOrder::kUnrelated && order != DatasetOrder::kSame) return is_newer(order);
  if (replica.role != other.role) return replica.role == Role::kReplica;
  return replica.history->end > other.history->end;
}

bool has_lost_writes(const Instance& replica, bool has_just_started) {
  const Instance& primary = *replica.shard.primary;
  if (replica.role != Role::kReplica || !primary.end_of_data) return false;
  const bool has_higher_offset = replica.offset > *primary.end_of_data;
  if (!replica.history || !primary.history) return has_higher_offset && !primary.aof_enabled;
  const History& own = *replica.history;
  const History& restarted = *primary.history;
  if (own.id == restarted.id || has_all_writes(primary, replica)) return false;
  // An AOF omits pings and hello messages, so only the offset of the replica's last write shows a loss. If
  // the replica is empty, an operator has probably removed a FLUSHALL from the AOF.
  if (primary.aof_enabled && (!own.last_write || !own.has_keys)) return false;
  // Writes outside the history of the previous process were not lost in this restart.
  const bool knows_id = primary.restart && !primary.restart->id_before.empty();
  const bool is_loaded_id = own.id == restarted.previous_id || own.id == restarted.origin_id;
  const std::string& before = knows_id && !is_loaded_id ? primary.restart->id_before : own.id;
  const auto on_replica = progress_in(before, replica);
  const auto on_primary = progress_in(before, primary);
  // An unknown ID may be that of a process which this Sentinel has missed, unless the replica got it later.
  const bool was_cut_off = replica.was_linked && !replica.link_is_up &&
                           replica.info_at <= primary.started + replica.link_down + kRoundingErrors;
  if (!on_replica && !was_cut_off) return false;
  // The AOF can be from a history that had ended before this Sentinel started.
  const bool has_loaded_offset = restarted.previous_end > 0 || restarted.origin_end > 0;
  if (!on_primary && primary.aof_enabled && has_loaded_offset) return *own.last_write > *primary.end_of_data;
  // An AOF that Redis has loaded, or that was edited, restores the data without its offset.
  if (!on_primary) return has_higher_offset && (!primary.aof_enabled || restarted.started_empty());
  if (on_replica <= on_primary) return false;
  // After a mere crash, a replica can have a few writes that had not reached the AOF, and were therefore not
  // acknowledged. They must not cost the writes that the new process has acknowledged.
  if (primary.aof_enabled) return restarted.is_untouched || *own.last_write > *primary.end_of_data;
  return has_just_started || has_higher_offset;
}

}  // namespace skein::sentinel
