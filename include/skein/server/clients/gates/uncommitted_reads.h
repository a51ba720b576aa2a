// Tracks uncommitted keys: those with a change that the AOF has not fsynced or the replicas have not
// acknowledged. It records each keyspace change in UncommittedKeys. When a command runs, it records the last
// uncommitted change that the command has seen in the client's HoldState.
#pragma once

#include <skein/command/call_listener.h>
#include <skein/command/table/key_finder.h>
#include <skein/keyspace/keyspace.h>
#include <skein/replication/commit/uncommitted_keys.h>

namespace skein {

class UncommittedReads final : public KeyListener, public CallListener, public UncommittedKeys {
 public:
  UncommittedReads(Commit commit, Keyspace& keyspace, CallListeners& calls)
      : commit_(commit), keyspace_(keyspace), calls_(calls) {}

  // Starts or stops tracking changed keys. `events` selects the keyspace events that count as changes.
  void set_tracking(bool on, KeyEvents::Mask events);
  // While this is set, commands without keys, such as DBSIZE, count as using no key. They then stay available
  // during an AOF error.
  void ignore_keyless_commands(bool on) { ignores_keyless_ = on; }
  // Records that the replication stream up to `end` contains all changes so far. Does nothing while a script
  // that has written is suspended, because the script's writes are not in the stream yet.
  void on_propagated(ReplOffset end) {
    if (!keyspace_.context().rules.has_partial_writes) assign_offset(end);
  }

  // Returns whether the command would reveal an uncommitted change if it ran now.
  [[nodiscard]] bool shown_by(int db, const Command& command, std::span<const std::string_view> arguments) {
    return !empty() && is_uncommitted(last_change_for(db, command, arguments));
  }

  void on_changed(const KeyChange& change) override { add(change.key.hash); }
  void on_flushed(int) override { mark(kAllKeys); }
  void on_databases_swapped() override { mark(kAllKeys); }
  void on_called(const Call& call) override;
  void on_revealed(Session& session, const Command& command,
                   std::span<const std::string_view> arguments) override;
  void on_watch_broken(Session& session) override;

 private:
  // Returns the last change of the data that the command itself uses, apart from the commands that it calls.
  [[nodiscard]] ReplOffset last_change_for(int db, const Command& command,
                                           std::span<const std::string_view> arguments);
  [[nodiscard]] ReplOffset last_change_of_keys(int db, const Command& command,
                                               std::span<const std::string_view> arguments);
  void record(Session& session, ReplOffset change) const;

  Commit commit_;
  Keyspace& keyspace_;
  CallListeners& calls_;
  bool sees_calls_ = false;
  bool ignores_keyless_ = false;
  std::vector<FoundKey> found_;
};

}  // namespace skein
