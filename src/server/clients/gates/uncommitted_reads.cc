#include <skein/server/clients/gates/uncommitted_reads.h>

#include <algorithm>
#include <utility>

#include <skein/command/call.h>
#include <skein/dispatch/transactions.h>
#include <skein/replication/commit/held_replies.h>

namespace skein {

void UncommittedReads::set_tracking(bool on, KeyEvents::Mask events) {
  if (on) {
    changed_at_.resize(kLibraries + 1);
    return keyspace_.context().events.listen(*this, events);
  }
  keyspace_.context().events.stop(*this);
  changed_at_ = std::vector<ReplOffset>();
  pending_.clear();
  latest_ = committed_ = {};
}

void UncommittedReads::clear() {
  if (pending_.empty() && latest_ == ReplOffset{}) return;
  std::ranges::fill(changed_at_, ReplOffset{});
  pending_.clear();
  latest_ = {};
}

void UncommittedReads::mark(std::uint32_t bucket) {
  if (std::exchange(changed_at_[bucket], kPendingOffset) != kPendingOffset) pending_.push_back(bucket);
}

void UncommittedReads::assign_offset(ReplOffset end) {
  // A long-running script that has yielded to the event loop has not propagated its changes yet.
  if (keyspace_.context().rules.is_half_changed) return;
  for (const std::uint32_t bucket : pending_) changed_at_[bucket] = latest_ = end;
  pending_.clear();
}

bool UncommittedReads::shows_libraries(const Command& command) const {
  // SCRIPT KILL and the like are exempt, because they must be answered while a script runs.
  return (command.categories & category::kScripting) != 0 && (command.gates & gate::kBusy) != 0 && !empty() &&
         changed_at_[kLibraries] > committed_;
}

void UncommittedReads::on_called(const Call& call) {
  const Command& command = call.command;
  if ((command.categories & (category::kStream | category::kScripting)) == 0 || !command.is(flag::kWrite) ||
      command.traits.runs_script)
    return;
  if ((command.categories & category::kScripting) != 0) return mark(kLibraries);
  found_.clear();
  if (!find_keys(command, call.arguments, found_)) return;
  for (const FoundKey& key : found_)
    mark(keyspace_.db(call.session.db).ref(call.arguments[key.position]).hash % kBuckets);
}

bool UncommittedReads::has(std::uint64_t hash) const {
  return !empty() && std::max(changed_at_[hash % kBuckets], changed_at_[kBuckets]) > committed_;
}

// Write commands are checked too, because one that changes nothing, such as a failed SETNX, still reveals
// data.
bool UncommittedReads::shown_by(const Session& session, const Prepared& request) {
  if (request.command == nullptr || empty()) return false;
  const Command& command = *request.command;
  // An aborted EXEC reveals that a watched key has changed.
  if (command.traits.executes && session.transaction != nullptr && session.dirty_watch) return true;
  if (request.hinted && command.single_key) return has(request.hash);
  return any_call(session, command, request.arguments, [&](const Command& called, const auto& arguments) {
    return called.traits.runs_script || called.traits.reads_by_pattern || shows_libraries(called) ||
           (called.is(flag::kReadOnly | flag::kWrite) && used_by(session.db, called, arguments, true));
  });
}

bool UncommittedReads::used_by(int db, const Command& command, std::span<const std::string_view> arguments,
                               bool if_keyless) {
  found_.clear();
  if (command.traits.reads_by_pattern || !find_keys(command, arguments, found_)) return true;
  if (found_.empty()) return if_keyless;
  const auto changed = [&](const FoundKey& key) {
    return has(keyspace_.db(db).ref(arguments[key.position]).hash);
  };
  return std::ranges::any_of(found_, changed);
}

}  // namespace skein
