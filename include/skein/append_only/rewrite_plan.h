// A plan is RewriteMachine's answer to an event: effects, and the step that goes on from their results.
//
// Steps mean nothing to the machine's owner, which only hands them back. A step travels with its plan, and
// not in the machine, because an effect may cause another event before the plan is over.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <skein/append_only/rewrite_effects.h>

namespace skein::append_only {

// Each step is named after what has just been tried.
namespace rewrite_step {

struct TakenToTurnOn {};
struct EndedToTurnOff {};
struct EndedForNewData {
  NewData by;
};
struct ReplacedNoted {};
struct HistoryForgotten {};
struct CronPrepared {
  MonoTime now;
};

// A first base. `turns_on`: CONFIG SET waits for the try, and a failure turns the file off again.
struct RoomMeasuredForRetry {
  MonoTime now;
};
struct FirstFolderRead {
  bool turns_on;
};
struct FirstManifestWritten {
  bool turns_on;
};
struct FirstIncrementMade {
  bool turns_on;
  Manifest next;
};
struct FirstForked {
  bool turns_on;
};
struct RoomMeasuredAtFailure {
  std::string why;
};
struct StreamTrusted {};

// A rewrite.
struct WrittenOut {};
struct Forked {};

// A rewrite in trouble.
struct Escape {
  ReplOffset from;  // the end of the stream at the fork
  int db;
  bool is_snapshot;
};
struct EscapeForked {};
struct OldFileTried {
  Escape escape;
  std::string base;
};
struct EscapeIncrementMade {
  Escape escape;
  std::string base;
  Manifest next;
};

// A rewrite with the file off.
struct AloneFolderRead {};
struct AloneManifestWritten {};
struct AloneForked {};

using Step = std::variant<TakenToTurnOn, EndedToTurnOff, EndedForNewData, ReplacedNoted, HistoryForgotten,
                          CronPrepared, RoomMeasuredForRetry, FirstFolderRead, FirstManifestWritten,
                          FirstIncrementMade, FirstForked, RoomMeasuredAtFailure, StreamTrusted, WrittenOut,
                          Forked, EscapeForked, OldFileTried, EscapeIncrementMade, AloneFolderRead,
                          AloneManifestWritten, AloneForked>;

}  // namespace rewrite_step

// The reply to the caller of an event: BGREWRITEAOF, or CONFIG SET.
struct RewriteReply {
  enum class Verdict : std::uint8_t { kDone, kScheduled, kUnderWay, kFailed };
  Verdict verdict = Verdict::kDone;
  std::string why;  // with kFailed
};

struct RewritePlan {
  std::vector<RewriteEffect> effects;
  std::optional<rewrite_step::Step> then;
  std::optional<RewriteReply> reply;  // nothing: an earlier plan's stands, or kDone
};

}  // namespace skein::append_only
