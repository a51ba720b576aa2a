// The one list of what happens at a turn's beginning and end, whoever's calls it runs.
#pragma once

#include <skein/server/clients/turn.h>

namespace skein {

class AppendOnly;
class Front;
class Keyspace;
class LazyFree;
class LeaseWatch;
class LongCall;
class MemoryLimit;
class Replication;
class Role;

class NodeTurn final : public Turn {
 public:
  struct Parts {
    Keyspace& keyspace;
    const Role& role;
    Front& front;
    Replication& replication;
    AppendOnly& append_only;
    MemoryLimit& memory_limit;
    LeaseWatch& lease;
    LazyFree& lazy_free;
    LongCall& long_call;
  };
  explicit NodeTurn(Parts parts) : parts_(parts) {}

  void begin() override;
  void begin_batch() override;
  void end() override;
  [[nodiscard]] bool may_acknowledge() const override;
  [[nodiscard]] bool is_held() const override;
  void postpone(std::function<void()> again) override;

 private:
  Parts parts_;
};

}  // namespace skein
