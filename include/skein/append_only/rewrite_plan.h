// A plan is RewriteMachine's response to an event: a list of effects, and the step that continues from their
// results. The caller treats the step as opaque and passes it to resume(). The step is stored in the plan
// rather than in the machine, because an effect may trigger another event before the plan has finished.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <skein/append_only/rewrite_effects.h>

namespace skein::append_only {

// A step tells RewriteMachine::resume() where to continue. Each step is named after the action that the
// caller has just attempted.
namespace rewrite_step {

struct LockedToEnable {};
struct ClosedToDisable {};
struct ClosedForSync {
  NewData by;
};
struct OutdatedMarked {};
struct HistoryForgotten {};
struct CronPrepared {
  MonoTime now;
};

// The steps of an initial rewrite. If `turns_on` is set, CONFIG SET appendonly yes is waiting for the attempt
// to start, and a failure disables the AOF again.
struct SpaceReadForRetry {
  MonoTime now;
};
struct FirstDirRead {
  bool turns_on;
};
struct FirstManifestWritten {
  bool turns_on;
};
struct FirstIncrCreated {
  bool turns_on;
  Manifest next;
};
struct FirstBaseStarted {
  bool turns_on;
};
struct SpaceReadAtFailure {
  std::string why;
};
struct StreamTrusted {};

// The steps of a normal rewrite.
struct WrittenOut {};
struct BaseStarted {};

// The steps of a recovery rewrite, which runs while writes to the incremental file are failing.
struct Recovery {
  ReplOffset from;  // The replication offset at the start of the snapshot.
  int db;
  bool is_snapshot;
};
struct RecoveryBaseStarted {};
struct OldFileTried {
  Recovery recovery;
  std::string base;
};
struct RecoveryFileCreated {
  Recovery recovery;
  std::string base;
  Manifest next;
};

// The steps of a one-off rewrite: BGREWRITEAOF with the AOF disabled.
struct OneOffDirRead {};
struct OneOffManifestWritten {};
struct OneOffBaseStarted {};

using Step = std::variant<LockedToEnable, ClosedToDisable, ClosedForSync, OutdatedMarked, HistoryForgotten,
                          CronPrepared, SpaceReadForRetry, FirstDirRead, FirstManifestWritten,
                          FirstIncrCreated, FirstBaseStarted, SpaceReadAtFailure, StreamTrusted, WrittenOut,
                          BaseStarted, RecoveryBaseStarted, OldFileTried, RecoveryFileCreated, OneOffDirRead,
                          OneOffManifestWritten, OneOffBaseStarted>;

}  // namespace rewrite_step

// The result for the command that caused the event, BGREWRITEAOF or CONFIG SET.
struct RewriteReply {
  enum class Verdict : std::uint8_t { kDone, kScheduled, kUnderWay, kFailed };
  Verdict verdict = Verdict::kDone;
  std::string why;  // The error message, if the verdict is kFailed.
};

struct RewritePlan {
  std::vector<RewriteEffect> effects;
  std::optional<rewrite_step::Step> then;
  // If unset, the reply of the preceding plan applies, or kDone if there was none.
  std::optional<RewriteReply> reply;
};

}  // namespace skein::append_only
