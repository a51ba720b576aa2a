// Gathers the condition of this node for CLUSTER DOCTOR. The findings are skein/doctor/condition.h's.
#pragma once

#include <skein/doctor/condition.h>

namespace skein {

class AppendOnly;
class Certificates;
class Config;
class Front;
class Loading;
class LongCalls;
class MemoryLimit;
class Replication;
class Role;
class SentinelHandover;
class Snapshots;
struct Departure;

class ConditionSource {
 public:
  struct Parts {
    const Config& config;
    const Role& role;
    Front& front;
    Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    MemoryLimit& memory_limit;
    SentinelHandover& sentinels;
    const Departure& departure;
    LongCalls& long_calls;
    const Certificates& certificates;
  };
  explicit ConditionSource(Parts parts) : parts_(parts) {}

  [[nodiscard]] NodeCondition condition();

 private:
  void note_files(NodeCondition& node);
  void note_clients(NodeCondition& node);
  void note_replication(NodeCondition& node);
  void note_encryption(NodeCondition& node) const;

  Parts parts_;
};

}  // namespace skein
