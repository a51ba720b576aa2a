// A simulated process's shutdown. The product's Ending decides; this class performs its steps, as the
// server's Shutdown, HandoverInCluster and ReplicaWait do.
#pragma once

#include <skein/cluster/node/types/effects.h>
#include <skein/replication/ending.h>

namespace skein::sim {

class Host;

class CleanStop {
 public:
  static constexpr seconds kTimeout{10};  // shutdown-timeout

  explicit CleanStop(Host& host) : host_(host) {}

  void begin();
  // Call this on each tick and each acknowledgement.
  void update();
  void on_handover_ended(const HandoverEnded& outcome);
  // A node that is handing over does not replicate from its successor.
  [[nodiscard]] bool ignores_role_changes() const { return is_handed_over_ || is_handing_over(); }
  [[nodiscard]] bool pauses_writes() const { return pauses_writes_; }

 private:
  [[nodiscard]] bool is_handing_over() const { return ending_.stage() == Ending::Stage::kHandingOver; }
  [[nodiscard]] bool relies_on_rdb() const;
  [[nodiscard]] EndingFacts facts() const;
  void take_step_later(Ending::Step step);
  void take_step(Ending::Step step);
  void begin_handover();
  void begin_wait();

  Host& host_;
  Ending ending_;
  ReplOffset last_offset_;  // What the replicas must acknowledge.
  bool is_handover_begun_ = false;
  bool is_handed_over_ = false;
  bool pauses_writes_ = false;
};

}  // namespace skein::sim
