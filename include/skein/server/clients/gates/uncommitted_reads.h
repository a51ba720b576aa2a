// Tracks uncommitted keys: those with a change that the AOF has not fsynced or the replicas have not
// acknowledged. It records each keyspace change in UncommittedKeys, and determines whether a command could
// reveal such a change.
#pragma once

#include <skein/command/call_listener.h>
#include <skein/command/table/key_finder.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/keyspace/keyspace.h>
#include <skein/replication/commit/uncommitted_keys.h>

namespace skein {

class UncommittedReads final : public KeyListener, public CallListener, public UncommittedKeys {
 public:
  UncommittedReads(Keyspace& keyspace, CallListeners& calls) : keyspace_(keyspace), calls_(calls) {}

  // Starts or stops tracking changed keys. `events` selects the keyspace events that count as changes.
  void set_tracking(bool on, KeyEvents::Mask events);
  // Records that the replication stream up to `end` contains all changes so far. Does nothing while a script
  // that has written is suspended, because the script's writes are not in the stream yet.
  void on_propagated(ReplOffset end) {
    if (!keyspace_.context().rules.has_partial_writes) assign_offset(end);
  }

  // Returns whether the reply to `request` may reveal an uncommitted change. A script must have run, because
  // it is judged by the commands that it has called.
  [[nodiscard]] bool shown_by(const Session& session, const Prepared& request);
  // Returns whether a command may access an uncommitted key. For a command without key arguments, such as
  // DBSIZE, it returns `if_keyless`.
  [[nodiscard]] bool used_by(int db, const Command& command, std::span<const std::string_view> arguments,
                             bool if_keyless = false);

  void on_changed(const KeyChange& change) override { add(change.key.hash); }
  void on_flushed(int) override { mark(kAllKeys); }
  void on_databases_swapped() override { mark(kAllKeys); }
  // Tracks changes to function libraries, which have no key event, and what scripts have seen.
  void on_called(const Call& call) override;
  void on_redirected_in_script(const Session& session) override { seen_by_ = session.id(); }
  // Returns whether the command may show an uncommitted change to the function libraries.
  [[nodiscard]] bool shows_libraries(const Command& command) const;

 private:
  [[nodiscard]] bool reveals(int db, const Command& command, std::span<const std::string_view> arguments);

  Keyspace& keyspace_;
  CallListeners& calls_;
  bool sees_calls_ = false;
  std::uint64_t seen_by_ = 0;  // The script of the client with this ID has seen an uncommitted change.
  std::vector<FoundKey> found_;
};

}  // namespace skein
