// Lets a primary find out whether its replicas could take over. It connects to each replica's client port and
// logs in, as it would have to after a failover, and asks for a SuccessorReport. check_successor() decides.
// The password is sent only after the listener has proved that it is the replica (see prove_listener()).
//
// Only a primary in a cluster, in a group or under Sentinel checks its replicas, and only those that offer
// it.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/base/successor_check.h>
#include <skein/net/resp_client.h>
#include <skein/services/replication_actions.h>

namespace skein {

class Log;
class Replication;
class Role;
class SentinelHandover;
struct InfoFacts;
struct NodeCondition;
struct Settings;

class ReplicaChecks {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    const Role& role;
    Replication& replication;
    SentinelHandover& sentinels;
  };
  explicit ReplicaChecks(Parts parts) : parts_(parts) {}

  // Starts the checks that are due, and tells the cluster node the results. Called on every cron tick.
  void update();
  // Repeats all checks now. `done` is called from the event loop within about 1.5 s. It does not wait for
  // replicas that were found unreachable before, and replaces an earlier callback.
  void check_again(std::function<void()> done = nullptr);

  [[nodiscard]] Obstacle obstacle_of(const ReplicationFacts::Replica& replica) const;
  void fill(InfoFacts& facts) const;
  void fill(NodeCondition& node) const;

 private:
  // The state of one connected replica.
  struct Check final : RespClient::Owner {
    Check(ReplicaChecks& all, const ReplicationFacts::Replica& checked) : checks(all), replica(checked) {}
    ~Check() override;
    Check(const Check&) = delete;
    Check& operator=(const Check&) = delete;

    void on_socket_reply(const Reply& reply) override;
    void on_socket_down(const std::string& why) override;
    void on_proof(const Reply& reply);
    void ask_for_report(bool logs_in);
    void conclude(std::optional<SuccessorFacts::Contact> contact);

    ReplicaChecks& checks;
    ReplicationFacts::Replica replica;
    SuccessorFacts facts;
    Obstacle obstacle = Obstacle::kUnchecked;
    MonoTime due_at{};
    MonoTime started_at{};
    std::shared_ptr<RespClient> client;  // It is set while the check runs.
    std::string nonce;                   // It is set until the listener has answered it.
    bool withholds_password = false;     // The replica cannot give a proof, so the login is not checked.
    // A failure that counts only if the replica turns out to have been running.
    std::optional<SuccessorFacts::Contact> suspicion;
    // A connection to a third node. If that fails too, the fault is on this node's side.
    std::shared_ptr<Dialer> control;
    bool has_reached_third_node = false;
  };

  [[nodiscard]] std::vector<ReplicationFacts::Replica> list_replicas(MonoTime now) const;
  void start(Check& check, MonoTime now) const;
  void start_control(Check& check) const;
  void decide(Check& check) const;
  [[nodiscard]] std::vector<FlawedReplica> flawed_replicas() const;

  Parts parts_;
  std::list<Check> checks_;
  std::function<void()> on_done_;
};

}  // namespace skein
