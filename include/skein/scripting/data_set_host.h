// The ScriptHost for compiling function libraries that come from an RDB file rather than from FUNCTION LOAD.
#pragma once

#include <cstdint>
#include <string_view>

#include <skein/scripting/engine/script_engine.h>

namespace skein {

// Aborts a library that seems to loop forever while loading. A stored library has already passed FUNCTION
// LOAD's 500 ms timeout, so the limit is about twenty times that much work. The limit counts the engine's
// interrupt checks instead of time, so that all nodes reach the same result.
class DataSetHost final : public ScriptHost {
 public:
  std::string_view interruption() override {
    return ++polls_ > kMaxPolls ? "the library exceeded the instruction limit while loading" : "";
  }
  void log(int, std::string_view) override {}

 private:
  static constexpr std::uint64_t kMaxPolls = 2'000'000;
  std::uint64_t polls_ = 0;
};

}  // namespace skein
