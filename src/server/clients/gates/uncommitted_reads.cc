#include <skein/server/clients/gates/uncommitted_reads.h>

#include <algorithm>

#include <skein/command/call.h>
#include <skein/dispatch/transactions.h>

namespace skein {

void UncommittedReads::set_tracking(bool on, KeyEvents::Mask events) {
  set_enabled(on);
  on ? keyspace_.context().events.listen(*this, events) : keyspace_.context().events.stop(*this);
  if (on != std::exchange(sees_calls_, on)) on ? calls_.listen(*this) : calls_.stop(*this);
}

bool UncommittedReads::shows_libraries(const Command& command) const {
  // Return false for commands that are allowed during a busy script, such as SCRIPT KILL, because their
  // replies must not wait.
  return (command.categories & category::kScripting) != 0 && (command.gates & gate::kBusy) != 0 && !empty() &&
         is_marked(kLibraries);
}

void UncommittedReads::on_called(const Call& call) {
  const Command& command = call.command;
  if ((command.categories & category::kScripting) != 0 && command.is(flag::kWrite) &&
      !command.traits.runs_script)
    mark(kLibraries);
  if (!call.is_of_script() || empty() || seen_by_ == call.session.id()) return;
  if (reveals(call.session.db, command, call.arguments)) seen_by_ = call.session.id();
}

// Write commands are checked too, because one that changes nothing, such as a failed SETNX, still reveals
// data. The declared keys of a script count, because its routing depends on whether they exist.
bool UncommittedReads::reveals(int db, const Command& command, std::span<const std::string_view> arguments) {
  if (shows_libraries(command)) return true;
  if (command.traits.runs_script) return used_by(db, command, arguments);
  return command.traits.reads_by_pattern ||
         (command.is(flag::kReadOnly | flag::kWrite) && used_by(db, command, arguments, true));
}

bool UncommittedReads::shown_by(const Session& session, const Prepared& request) {
  if (request.command == nullptr || empty()) return false;
  const Command& command = *request.command;
  if (request.hinted && command.single_key) return has(request.hash);
  if (seen_by_ == session.id() && (command.traits.runs_script || command.traits.executes)) {
    seen_by_ = 0;
    return true;
  }
  // An aborted EXEC reveals that a watched key has changed.
  if (command.traits.executes && session.transaction != nullptr && session.dirty_watch) return true;
  return any_call(session, command, request.arguments, [&](const Command& called, const auto& arguments) {
    return reveals(session.db, called, arguments);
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
