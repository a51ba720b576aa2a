// The node as MemoryLimit sees it: when keys may go, and which memory they must not go for.
#pragma once

#include "node/memory_limit.h"

namespace skein {

class Config;
class Front;
class Gatekeeper;
class LazyFree;
class Loading;
class Replication;
class Role;
class Scripts;

class MemoryOwner final : public MemoryLimit::Owner {
 public:
  struct Parts {
    const Config& config;
    const Role& role;
    Front& front;
    Loading& loading;
    Replication& replication;
    LazyFree& lazy_free;
    Gatekeeper& gatekeeper;
    const Scripts& scripts;
  };
  explicit MemoryOwner(Parts parts) : parts_(parts) {}

  [[nodiscard]] bool may_evict() const override;
  [[nodiscard]] std::size_t uncounted() const override;
  [[nodiscard]] bool frees_pending() const override;
  [[nodiscard]] std::size_t being_freed() const override;
  void on_evicted() override;
  void on_slice(microseconds took) override;
  void on_refusal_changed() override;

 private:
  Parts parts_;
};

}  // namespace skein
