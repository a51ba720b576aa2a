// Creates a Lua engine on first use, so that a server that runs no scripts spends no memory on one.
#pragma once

#include <memory>

#include <skein/config/settings.h>
#include <skein/scripting/engine/script_engine.h>

namespace skein {

class LazyEngine {
 public:
  LazyEngine(EngineOptions::Kind kind, const Settings& settings, ScriptChance& chance)
      : kind_(kind), settings_(settings), chance_(chance) {}

  [[nodiscard]] Result<ScriptEngine*> open() {
    if (engine_ == nullptr) {
      engine_ = make_lua_engine({.kind = kind_,
                                 .has_deprecated_api = settings_.lua_enable_deprecated_api,
                                 .memory_limit = settings_.lua_memory_limit,
                                 .chance = chance_,
                                 .compat = &settings_.compat()});
    }
    if (engine_ == nullptr) return Error("Not enough memory for scripts: check 'lua-memory-limit'");
    return engine_.get();
  }
  // Returns the engine. open() must have succeeded first.
  [[nodiscard]] ScriptEngine& engine() const { return *engine_; }
  [[nodiscard]] bool is_at_work() const { return engine_ != nullptr && engine_->is_at_work(); }
  void close() {
    SKEIN_ASSERT(!is_at_work());
    engine_.reset();
  }
  [[nodiscard]] std::size_t memory() const { return engine_ != nullptr ? engine_->memory() : 0; }

 private:
  EngineOptions::Kind kind_;
  const Settings& settings_;
  ScriptChance& chance_;
  std::unique_ptr<ScriptEngine> engine_;
};

}  // namespace skein
