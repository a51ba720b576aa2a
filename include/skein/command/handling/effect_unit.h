// Several effects of one call, which replicas and the append-only file get together or not at all.
#pragma once

#include <skein/command/call.h>

namespace skein {

// The effects that a call gives while this lives leave together.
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
