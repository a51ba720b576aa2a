// Tracks the keys that have uncommitted changes, so that a reply which shows one of them can be held.
//
// A fixed table maps each hash bucket to the replication offset of its last change. Any number of commits can
// therefore be in progress, and a commit takes constant time. An unchanged key that shares a bucket with a
// changed key also counts as uncommitted, which is safe.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <skein/command/call_listener.h>
#include <skein/command/table/key_finder.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/keyspace/keyspace.h>

namespace skein {

class UncommittedReads final : public KeyListener, public CallListener {
 public:
  explicit UncommittedReads(Keyspace& keyspace) : keyspace_(keyspace) {}

  // Starts or stops tracking the given events. Stopping forgets all changes, and is required before stream
  // offsets restart.
  void set_tracking(bool on, KeyEvents::Mask events);
  // Forgets all changes, but keeps tracking.
  void clear();
  // Declares that the stream up to `end` contains all changes so far. A key changes before its command is
  // propagated, so no commit covers a change until this function has been called.
  void assign_offset(ReplOffset end);
  // With a negative offset, every key counts as uncommitted.
  void commit(ReplOffset offset) { committed_ = offset; }

  [[nodiscard]] bool empty() const { return pending_.empty() && latest_ <= committed_; }
  [[nodiscard]] bool has(std::uint64_t hash) const;
  // Returns whether the reply to `request` may reveal an uncommitted change.
  [[nodiscard]] bool shown_by(const Session& session, const Prepared& request);
  // Returns whether a command may access an uncommitted key. For a command without key arguments, such as
  // DBSIZE, it returns `if_keyless`.
  [[nodiscard]] bool used_by(int db, const Command& command, std::span<const std::string_view> arguments,
                             bool if_keyless = false);

  void on_changed(const KeyChange& change) override { mark(change.key.hash % kBuckets); }
  void on_flushed(int) override { mark(kBuckets); }
  // Tracks the changes that have no key event: those to consumer groups and function libraries.
  void on_called(const Call& call) override;
  // Returns whether the command may show an uncommitted change to the function libraries.
  [[nodiscard]] bool shows_libraries(const Command& command) const;

 private:
  static constexpr std::uint32_t kBuckets = 1U << 16;
  static constexpr std::uint32_t kLibraries = kBuckets + 1;

  void mark(std::uint32_t bucket);

  Keyspace& keyspace_;
  // This table exists while tracking is on. After the buckets it has an entry for flushes, and one for the
  // libraries.
  std::vector<ReplOffset> changed_at_;
  std::vector<std::uint32_t> pending_;  // These buckets have changed since the last assign_offset.
  ReplOffset latest_;                   // This is the highest offset assigned to a bucket.
  ReplOffset committed_;
  std::vector<FoundKey> found_;
};

}  // namespace skein
