// Collects the state of this node for CLUSTER DOCTOR. skein/doctor/condition.h turns that state into
// findings.
#pragma once

#include <skein/doctor/condition.h>

namespace skein {

class Access;
class ActiveDefrag;
class AppendOnly;
class Certificates;
class Config;
class ClientAcceptor;
class GateMask;
class Keyspace;
class Loading;
class LongCalls;
class MemoryLimit;
class Replication;
class Role;
class SentinelHandover;
class Snapshots;
struct ShutdownState;
struct NodeFacts;
struct ProcessInfo;

class ConditionSource {
 public:
  struct Parts {
    const Config& config;
    const Role& role;
    ClientAcceptor& acceptor;
    const NodeFacts& facts;
    const GateMask& gates;
    Access& access;
    Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    MemoryLimit& memory_limit;
    SentinelHandover& sentinels;
    const ShutdownState& stopping;
    LongCalls& long_calls;
    const Certificates& certificates;
    const ActiveDefrag& defrag;
    const ProcessInfo& process;
    const Keyspace& keyspace;
  };
  explicit ConditionSource(Parts parts) : parts_(parts) {}

  [[nodiscard]] NodeCondition condition();

 private:
  void fill_persistence(NodeCondition& node);
  void fill_clients(NodeCondition& node);
  void fill_replication(NodeCondition& node);
  void fill_encryption(NodeCondition& node) const;

  Parts parts_;
};

}  // namespace skein
