// The host for compiling libraries that arrive with a dataset and not from a client.
#pragma once

#include <cstdint>
#include <string_view>

#include <skein/scripting/engine/script_engine.h>

namespace skein {

// A library that comes with a data set has been loaded within half a second once. One that takes twenty times
// as many steps is taken for endless; no clock decides, so that all nodes agree.
class DataSetHost final : public ScriptHost {
 public:
  std::string_view interruption() override {
    return ++looks_ > kMostLooks ? "the library exceeded the instruction limit while loading" : "";
  }
  void log(int, std::string_view) override {}

 private:
  static constexpr std::uint64_t kMostLooks = 2'000'000;
  std::uint64_t looks_ = 0;
};

}  // namespace skein
