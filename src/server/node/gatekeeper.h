// Asks the parts of the node how they are, and sets the causes of the gates (GateMask) and what else follows
// from them: whether keys expire, the role in the log.
#pragma once

namespace skein {

class ActiveExpiry;
class AppendOnly;
class Config;
class Front;
class Keyspace;
class LeaseWatch;
class Loading;
class Log;
class MemoryLimit;
class Migrations;
class ProcessTuning;
class Replication;
class Role;
class SentinelHandover;
class Snapshots;

class Gatekeeper {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    Front& front;
    Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    Migrations& migrations;
    MemoryLimit& memory_limit;
    SentinelHandover& sentinels;
    LeaseWatch& lease;
    ProcessTuning& tuning;
    ActiveExpiry& expiry;
  };
  explicit Gatekeeper(Parts parts) : parts_(parts) {}

  // After any change of a part, and with each round of the cron.
  void refresh();

 private:
  void judge_storage();
  void judge_role();

  Parts parts_;
};

}  // namespace skein
