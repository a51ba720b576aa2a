#include <skein/server/clients/gates/uncommitted_reads.h>

#include <algorithm>

#include <skein/command/call.h>
#include <skein/server/clients/client.h>

namespace skein {

void UncommittedReads::set_tracking(bool on, KeyEvents::Mask events) {
  set_enabled(on);
  on ? keyspace_.context().events.listen(*this, events) : keyspace_.context().events.stop(*this);
  if (on != std::exchange(sees_calls_, on)) on ? calls_.listen(*this) : calls_.stop(*this);
}

void UncommittedReads::on_called(const Call& call) {
  const Command& command = call.command;
  // The function libraries have no key events.
  if ((command.categories & category::kScripting) != 0 && command.is(flag::kWrite) &&
      !command.traits.runs_script)
    mark(kLibraries);
  if (empty() || call.origin == CallOrigin::kPrimary) return;
  record(call.session,
         command.single_key && call.hinted_position != 0 && command.is(flag::kReadOnly | flag::kWrite)
             ? last_change(call.hinted_hash)
             : last_change_for(call.session.db, command, call.arguments));
}

// The declared keys of a script count here, because its redirection depends on whether they exist.
void UncommittedReads::on_revealed(Session& session, const Command& command,
                                   std::span<const std::string_view> arguments) {
  if (!empty()) record(session, last_change_of_keys(session.db, command, arguments));
}

void UncommittedReads::on_watch_broken(Session& session) {
  if (empty()) return;
  for (const WatchedKey& watched : session.watched)
    record(session, last_change(keyspace_.db(watched.db).ref(watched.key).hash));
}

void UncommittedReads::record(Session& session, ReplOffset change) const {
  if (is_uncommitted(change) && session.peer() != nullptr) Client::of(session).holds.on_seen(commit_, change);
}

// Write commands count too, because one that changes nothing, such as a failed SETNX, still reveals data.
ReplOffset UncommittedReads::last_change_for(int db, const Command& command,
                                             std::span<const std::string_view> arguments) {
  if (command.traits.reads_libraries) return last_library_change();
  if (command.traits.reads_by_pattern) return last_change();
  if (command.traits.runs_script || !command.is(flag::kReadOnly | flag::kWrite)) return kBeforeAllOffsets;
  const ReplOffset change = last_change_of_keys(db, command, arguments);
  // A command without keys, such as DBSIZE, can use any key.
  return found_.empty() && !ignores_keyless_ ? last_change() : change;
}

ReplOffset UncommittedReads::last_change_of_keys(int db, const Command& command,
                                                 std::span<const std::string_view> arguments) {
  found_.clear();
  if (!find_keys(command, arguments, found_)) return last_change();
  ReplOffset change = kBeforeAllOffsets;
  for (const FoundKey& key : found_)
    change = std::max(change, last_change(keyspace_.db(db).ref(arguments[key.position]).hash));
  return change;
}

}  // namespace skein
