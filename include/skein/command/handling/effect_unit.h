// Lets a command propagate several writes to replicas and the AOF atomically.
#pragma once

#include <skein/command/call.h>

namespace skein {

// A scope guard. All writes propagated during its lifetime form one transaction in the replication stream.
class EffectUnit {
 public:
  explicit EffectUnit(const Call& call) : effects_(call.effects) {
    if (effects_ != nullptr) effects_->begin_unit();
  }
  EffectUnit(const EffectUnit&) = delete;
  EffectUnit& operator=(const EffectUnit&) = delete;
  ~EffectUnit() {
    if (effects_ != nullptr) effects_->end_unit();
  }

 private:
  EffectSink* effects_;
};

}  // namespace skein
