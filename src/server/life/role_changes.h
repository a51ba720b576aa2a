// Makes the node act as its role says: follows the primary that the configuration or the cluster names, and
// refuses writes for a while where it may have been replaced.
#pragma once

#include <asio/io_context.hpp>

namespace skein {

class Config;
class Front;
class Gatekeeper;
class Keyspace;
class Loading;
class Log;
class Replication;
class Role;
class SentinelHandover;
struct Departure;

class RoleChanges {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    Front& front;
    Loading& loading;
    Replication& replication;
    SentinelHandover& sentinels;
    Gatekeeper& gatekeeper;
    const Departure& departure;
  };
  explicit RoleChanges(Parts parts) : parts_(parts) {}

  // The data of the start are there.
  void begin();
  // In cluster mode the member says whom to follow; data that are being loaded come first.
  void follow_cluster();
  void on_loading_changed();
  // No client hears the same twice: by this node's own copy of the keys, and from its primary.
  void route_key_notices();

  // A primary that has asked a Sentinel for a failover goes on, or has been started again (resignation.h).
  void serve_resigned();
  void judge_resignation();
  void end_resignation();

 private:
  void hold_back_without_newest_data();

  Parts parts_;
  bool has_begun_ = false;
  bool is_due_ = false;  // whom to follow has changed while data were loaded
};

}  // namespace skein
