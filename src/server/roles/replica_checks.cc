#include "replica_checks.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/secrets.h>
#include <skein/base/wire_words.h>
#include <skein/doctor/condition.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/services/info_facts.h>

#include "role.h"

namespace skein {

namespace {

using Contact = SuccessorFacts::Contact;

constexpr seconds kReplicaCheckInterval{5};
constexpr seconds kFlawCheckInterval{2};
// This leaves time for one retransmitted SYN, and for one acknowledgement on the replication link.
constexpr milliseconds kReplicaCheckLimit{1500};
// An earlier acknowledgement may have been sent before the replica stopped or stalled.
constexpr milliseconds kSignOfLifeAfter{300};
constexpr std::int64_t kMostSecondsWithoutAck = 3;
// A client with permission for PSYNC can pose as any number of replicas.
constexpr std::size_t kMaxCheckedReplicas = 64;

bool is_same_replica(const ReplicationFacts::Replica& one, const ReplicationFacts::Replica& other) {
  return one.ip == other.ip && one.port == other.port && one.node == other.node;
}

// Other errors, such as the one for maxclients, pass by themselves.
bool is_login_refusal(std::string_view error) {
  return std::ranges::any_of(std::array{"NOAUTH", "WRONGPASS", "NOPERM", "DENIED"},
                             [&](std::string_view code) {
                               return error.find(code) != std::string_view::npos;
                             });
}

}  // namespace

ReplicaChecks::Check::~Check() {
  if (client != nullptr) client->close();
  if (control != nullptr) control->cancel();
}

void ReplicaChecks::Check::ask_for_report(bool logs_in) {
  const Settings& settings = checks.parts_.settings;
  if (logs_in) client->log_in(settings.masteruser, settings.effective_masterauth());
  client->send_command({"REPLCONF", std::string(wire_words::kSuccessorCheck), "1"});
}

void ReplicaChecks::Check::on_proof(const Reply& reply) {
  if (reply.is_text(prove_listener(replica.listener_key, std::exchange(nonce, {}))))
    return ask_for_report(true);
  // The replica itself may give such an error, because of protected mode, maxclients or a renamed HELLO.
  if (reply.kind == Reply::Kind::kError && !reply.text.starts_with("ERR Syntax error"))
    return conclude(reply.text.starts_with("DENIED") ? Contact::kRefused : Contact::kPossible);
  // Another server has the announced address, or the replica has just restarted.
  suspicion = Contact::kNoConnection;
}

void ReplicaChecks::Check::on_socket_reply(const Reply& reply) {
  if (suspicion) return;
  if (!nonce.empty()) return on_proof(reply);
  const bool is_error = reply.kind == Reply::Kind::kError;
  if (!is_error) facts.report = SuccessorReport::parse(reply.text);
  const bool is_refused =
      withholds_password ? reply.text.starts_with("DENIED") : is_login_refusal(reply.text);
  conclude(is_error && is_refused ? Contact::kRefused : Contact::kPossible);
}

void ReplicaChecks::Check::on_socket_down(const std::string& why) {
  using enum RespClient::Failure;
  const RespClient::Failure failure = client->failure().value_or(kRead);
  if (failure == kLogin) return conclude(is_login_refusal(why) ? Contact::kRefused : Contact::kPossible);
  if (suspicion) return;
  suspicion = failure == kResolve || failure == kConnect ? Contact::kNoConnection : Contact::kNoHandshake;
}

// Without a result, the previous one stands.
void ReplicaChecks::Check::conclude(std::optional<Contact> contact) {
  std::exchange(client, nullptr)->close();
  facts.contact = contact.value_or(facts.contact == Contact::kPending ? Contact::kPossible : facts.contact);
  checks.decide(*this);
  if (due_at != MonoTime{})
    due_at = started_at + (is_flaw(obstacle) || !contact ? kFlawCheckInterval : kReplicaCheckInterval);
  if (checks.on_done_) asio::post(checks.parts_.loop, [&all = checks] { all.update(); });
}

std::vector<ReplicationFacts::Replica> ReplicaChecks::list_replicas(MonoTime now) const {
  if (parts_.role.is_replica() || parts_.replication.replicas().count() == 0 ||
      (!parts_.role.is_in_cluster() && parts_.sentinels.watchers().recent(now).empty()))
    return {};
  auto replicas = parts_.replication.replication_facts().replicas;
  std::erase_if(replicas, [&](const ReplicationFacts::Replica& replica) {
    if (!replica.is_checkable || replica.port == 0) return true;
    if (!parts_.role.is_in_cluster()) return false;
    const Topology& topology = parts_.role.cluster().node().topology();
    const NodeIndex index = topology.find(replica.node);
    return index.is_none() || !topology.node(index).address.is_known();
  });
  if (replicas.size() > kMaxCheckedReplicas) replicas.resize(kMaxCheckedReplicas);
  return replicas;
}

void ReplicaChecks::start(Check& check, MonoTime now) const {
  const Settings& settings = parts_.settings;
  std::string host = check.replica.ip;
  std::uint16_t port = check.replica.port;
  if (parts_.role.is_in_cluster()) {
    const ClusterNode& self = parts_.role.cluster().node();
    const NodeAddress& address = self.topology().node(self.topology().find(check.replica.node)).address;
    host = address.ip;
    port = address.port_for(self.settings().replication_port_kind());
  }
  check.started_at = check.due_at = now;
  check.suspicion.reset();
  if (check.control != nullptr) std::exchange(check.control, nullptr)->cancel();
  if (check.client != nullptr) check.client->close();
  check.client = std::make_shared<RespClient>(parts_.loop.get_executor(), &check);
  check.client->read_replies(RespClient::kReadSize, 0);
  const bool has_password = !settings.effective_masterauth().empty();
  const bool asks_for_proof = has_password && !check.replica.listener_key.empty();
  check.nonce = asks_for_proof ? secret_hex(kListenerKeyDigits).value_or("") : "";
  check.withholds_password = has_password && check.nonce.empty();
  if (check.nonce.empty()) {
    check.ask_for_report(false);
  } else {
    check.client->send_command({"HELLO", "2", std::string(wire_words::kListenerProof), check.nonce});
  }
  check.client->connect(host, port,
                        {.source = settings.bind_source_addr, .uses_tls = settings.tls_replication});
}

// Prefers a node on another host, and then one that is not a replica of this node.
void ReplicaChecks::start_control(Check& check) const {
  if (!parts_.role.is_in_cluster()) return;
  const ClusterNode& self = parts_.role.cluster().node();
  const Topology& topology = self.topology();
  const auto merit = [&](const Node& node) {
    return std::pair(node.address.ip != topology.self().address.ip, node.primary != kSelf);
  };
  const Node* third = nullptr;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || node.id == check.replica.node || node.is_flagged() || node.in_handshake() ||
        !node.address.is_known())
      return;
    if (third == nullptr || merit(node) > merit(*third)) third = &node;
  });
  if (third == nullptr) return;
  check.has_reached_third_node = false;
  check.control = std::make_shared<Dialer>(parts_.loop.get_executor(),
                                           DialWay{.source = parts_.settings.bind_source_addr});
  check.control->start(third->address.ip, third->address.port_for(self.settings().replication_port_kind()),
                       [&check](DialEnd end, LoopStream, const std::string&) {
                         check.has_reached_third_node = end == DialEnd::kConnected;
                       });
}

void ReplicaChecks::decide(Check& check) const {
  check.facts.is_in_sync = check.replica.has_data_set && check.replica.lag_seconds <= kMostSecondsWithoutAck;
  check.facts.primary_maxmemory = parts_.settings.effective_maxmemory();
  const Obstacle before = std::exchange(check.obstacle, check_successor(check.facts));
  if (before == check.obstacle || (!is_flaw(before) && !is_flaw(check.obstacle))) return;
  const std::string name = fmt::format("{}:{}", check.replica.ip, check.replica.port);
  const ObstacleText text = describe(check.obstacle);
  parts_.log.rate_limited("checks of replicas",
                          is_flaw(check.obstacle) ? LogLevel::kWarning : LogLevel::kNotice,
                          is_flaw(check.obstacle)
                              ? fmt::format("Replica {} is not fit to take over, because {}. Fix: {}", name,
                                            text.cause, text.fix)
                              : fmt::format("Replica {} is fit to take over again", name));
}

void ReplicaChecks::update() {
  const MonoTime now = read_boot_clock();
  const auto replicas = list_replicas(now);
  checks_.remove_if([&](const Check& check) {
    return std::ranges::none_of(replicas, std::bind_front(is_same_replica, std::cref(check.replica)));
  });
  std::vector<std::pair<NodeId, Obstacle>> results;
  for (const ReplicationFacts::Replica& replica : replicas) {
    const auto known = std::ranges::find_if(checks_, [&](const Check& one) {
      return is_same_replica(one.replica, replica);
    });
    Check& check = known != checks_.end() ? *known : checks_.emplace_back(*this, replica);
    // A full sync changes the replica's memory.
    if (!std::exchange(check.replica, replica).has_data_set && replica.has_data_set) check.due_at = {};
    if (check.client != nullptr && check.control == nullptr && !check.client->has_reached_peer() &&
        now - check.started_at >= kSignOfLifeAfter)
      start_control(check);
    if (check.client != nullptr && now - check.started_at >= kReplicaCheckLimit) {
      // A plaintext port does not answer a TLS handshake.
      if (!check.suspicion && !check.client->stream().is_open())
        check.suspicion = check.client->has_reached_peer() ? Contact::kNoHandshake : Contact::kNoConnection;
      if (check.suspicion == Contact::kNoConnection && check.control != nullptr &&
          !check.has_reached_third_node)
        check.suspicion = Contact::kPossible;
      const bool was_running = replica.acknowledged_at > check.started_at + kSignOfLifeAfter;
      check.conclude(was_running ? check.suspicion : std::nullopt);
    }
    if (check.client == nullptr && now >= check.due_at) start(check, now);
    decide(check);
    results.emplace_back(replica.node, check.obstacle);
  }
  if (parts_.role.is_in_cluster()) parts_.role.cluster().node().set_replica_obstacles(results);
  const auto is_awaited = [](const Check& check) {
    return check.client != nullptr && check.obstacle != Obstacle::kClientPort;
  };
  if (on_done_ && std::ranges::none_of(checks_, is_awaited))
    asio::post(parts_.loop, std::exchange(on_done_, nullptr));
}

void ReplicaChecks::check_again(std::function<void()> done) {
  for (Check& check : checks_) {
    if (done && check.client != nullptr) std::exchange(check.client, nullptr)->close();
    check.due_at = {};
  }
  if (!done) return;
  on_done_ = std::move(done);
  update();
}

Obstacle ReplicaChecks::obstacle_of(const ReplicationFacts::Replica& replica) const {
  const auto check =
      std::ranges::find_if(checks_, [&](const Check& one) { return is_same_replica(one.replica, replica); });
  return check == checks_.end() ? Obstacle::kNone : check->obstacle;
}

std::vector<FlawedReplica> ReplicaChecks::flawed_replicas() const {
  std::vector<FlawedReplica> flawed;
  for (const Check& check : checks_) {
    if (is_flaw(check.obstacle)) flawed.push_back({check.replica.ip, check.replica.port, check.obstacle});
  }
  return flawed;
}

void ReplicaChecks::fill(InfoFacts& facts) const { facts.flawed_replicas = flawed_replicas(); }

// In a cluster or group, every node reports these findings from the heartbeats.
void ReplicaChecks::fill(NodeCondition& node) const {
  if (parts_.role.is_in_cluster()) return;
  node.flawed_replicas = flawed_replicas();
  const auto promotable = std::ranges::count_if(checks_, [](const Check& check) {
    return check.obstacle != Obstacle::kForbidden;
  });
  node.has_last_promotable_replica = parts_.settings.replica_priority == 0 && promotable == 1;
}

}  // namespace skein
