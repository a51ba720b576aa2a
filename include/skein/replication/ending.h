// How a node comes to its end: from the wish to the moment in which it may save and stop.
//
//   none --begin--> handing over --a replica has taken over--> over
//     |                  | nobody takes over
//     |                  v
//     +--------> waiting for replicas --all have everything, or shutdown-timeout--> over
//     |                  |
//     |                  +-- a replica got its data only now, or a Sentinel can be asked --> handing over
//     |
//     +--> over, when it is to end now or there is nobody to wait for
//
// Decides; Shutdown pauses writers, hands over, asks, saves. Until it is over it can be called off.
#pragma once

#include <cstdint>

#include <skein/base/shutdown_request.h>
#include <skein/base/time.h>

namespace skein {

// The node at the moment.
struct EndingFacts {
  bool can_hand_over = false;  // a primary with slots in a cluster that serves, and a replica in sync
  // Outside a cluster: a Sentinel watches this primary, and each replica that it might choose has everything.
  bool can_ask_sentinel = false;
  bool replicas_lag = false;  // one of them lacks something
  milliseconds timeout{};     // shutdown-timeout; zero: wait for nobody
  // A cluster primary has no replica to hand over to, but a spare or a replica may connect soon.
  bool expects_replica = false;
  // What the node still has to do before its final save.
  enum class Duty : std::uint8_t {
    kNone,
    kVote,          // It is no longer a primary, but a synchronous shard still needs its vote.
    kRemoveMember,  // It must remove a member that would replace it, but that clients cannot reach.
    kFailover,      // It is a Sentinel, and leads a failover.
  };
  Duty duty = Duty::kNone;
};

// Whether the node may end though the disk has not taken all of its data: whoever asked for the end said so,
// or another node has them, a replica that has taken over or the primary.
[[nodiscard]] bool may_end_unsaved(const ShutdownRequest& request, bool is_elsewhere);

class Ending {
 public:
  enum class Stage : std::uint8_t { kNone, kHandingOver, kWaitingForReplicas, kWaitingForDuty };
  enum class Step : std::uint8_t { kNothing, kHandOver, kWait, kEnd };

  // Returns the first step. The stage stays kNone with kEnd.
  [[nodiscard]] Step begin(const ShutdownRequest& request, const EndingFacts& facts, MonoTime now);
  // The handover has come to nothing.
  [[nodiscard]] Step on_not_handed_over(const EndingFacts& facts, MonoTime now);
  // As time goes and replicas tell how far they are. kWait: the handover has come to nothing. kHandOver:
  // there was nobody to hand over to, and now there is.
  [[nodiscard]] Step judge(const EndingFacts& facts, MonoTime now);
  // Returns whether the last step must wait until the node has no duty. judge() ends that wait.
  [[nodiscard]] bool wait_for_duty(const EndingFacts& facts, MonoTime now);
  // The ending is over, or called off.
  void end() { *this = {}; }

  [[nodiscard]] Stage stage() const { return stage_; }
  [[nodiscard]] bool is_under_way() const { return stage_ != Stage::kNone; }
  // Whether the wait for replicas began with EndingFacts::expects_replica.
  [[nodiscard]] bool has_expected_replica() const { return has_expected_replica_; }
  [[nodiscard]] bool has_tried_handover() const { return has_handed_over_; }
  [[nodiscard]] const ShutdownRequest& request() const { return request_; }
  [[nodiscard]] MonoTime deadline() const { return deadline_; }

 private:
  // A manual failover that has not succeeded by then will not; what is left of the time is
  // for replicas to catch up.
  static constexpr milliseconds kHandoverTime{5000};

  // A replica that takes over leaves its primary, and its claim may come later than the end of its link.
  static constexpr milliseconds kClaimTime{500};

  [[nodiscard]] bool may_hand_over() const { return !request_.force || request_.failover; }
  Step hand_over(MonoTime now);
  Step wait_or_end(const EndingFacts& facts, MonoTime now);

  Stage stage_ = Stage::kNone;
  ShutdownRequest request_;
  MonoTime deadline_{};
  MonoTime handover_until_{};
  bool has_handed_over_ = false;  // or tried to
  bool replica_has_left_ = false;
  bool has_expected_replica_ = false;
};

}  // namespace skein
