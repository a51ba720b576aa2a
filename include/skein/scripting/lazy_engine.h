// Creates a Lua engine on first use, so that a server that runs no scripts spends no memory on one.
#pragma once

#include <memory>

#include <skein/config/settings.h>
#include <skein/scripting/engine/script_engine.h>

namespace skein {

class LazyEngine {
 public:
  LazyEngine(EngineOptions::Kind kind, const Settings& settings, ScriptRandom& random)
      : kind_(kind), settings_(settings), random_(random) {}

  [[nodiscard]] Result<ScriptEngine*> open() {
    if (engine_ == nullptr) {
      engine_ = make_lua_engine({.kind = kind_,
                                 .has_deprecated_api = settings_.lua_enable_deprecated_api,
                                 .memory_limit = settings_.lua_memory_limit,
                                 .random = random_,
                                 .compat = &settings_.compat()});
    }
    if (engine_ == nullptr) return Error("Not enough memory for scripts: check 'lua-memory-limit'");
    return engine_.get();
  }
  // Returns the engine. open() must have succeeded first.
  [[nodiscard]] ScriptEngine& engine() const { return *engine_; }
  [[nodiscard]] bool is_running() const { return engine_ != nullptr && engine_->is_running(); }
  // Returns the engine, so that the caller can free it elsewhere.
  std::unique_ptr<ScriptEngine> close() {
    SKEIN_ASSERT(!is_running());
    return std::move(engine_);
  }
  [[nodiscard]] std::size_t memory() const { return engine_ != nullptr ? engine_->memory() : 0; }

 private:
  EngineOptions::Kind kind_;
  const Settings& settings_;
  ScriptRandom& random_;
  std::unique_ptr<ScriptEngine> engine_;
};

}  // namespace skein
