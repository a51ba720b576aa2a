#include "discovery_port.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/command/audit.h>
#include <skein/commands/table.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/pubsub/channels.h>
#include <skein/sentinel/group_listing.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/services/sentinel_actions.h>
#include <skein/services/services.h>
#include <skein/session/access.h>

#include "roles/role.h"

namespace skein {

class DiscoveryPort::Responder final : public DiscoveryActions {
 public:
  Responder(const Parts& parts, bool uses_ipv6)
      : role_(parts.role), node_(parts.services), uses_ipv6_(uses_ipv6) {
    services_.discovery = this;
    dispatcher_.set_node(services_);
    commands_.wrap_audited(run_audited);
  }

  void run(Session& session, std::span<const std::string_view> arguments, Now now) {
    facts_.now = now;
    refresh(now.mono);
    Prepared request{.arguments = arguments};
    dispatcher_.prepare(request, 0);
    dispatcher_.begin_batch();
    dispatcher_.dispatch(session, request);
  }

  // Renews the listing and publishes the differences, so that replies never run ahead of events.
  void refresh(MonoTime now) {
    const GroupView view = role_.cluster().node().group.group_view(
        {.uses_tls = node_.settings.tls_replication, .uses_ipv6 = uses_ipv6_}, now);
    sentinel::GroupListing next(node_.settings.group_name, view);
    if (listing_) {
      for (const sentinel::Event& event : next.events_since(*listing_))
        channels_.publish(event.type, event.text);
    }
    listing_ = std::move(next);
    reachable_voters_ = view.reachable_voters;
  }

  [[nodiscard]] Channels& channels() { return channels_; }
  [[nodiscard]] sentinel::Listing& listing() override { return *listing_; }
  [[nodiscard]] std::size_t reachable_voters() const override { return reachable_voters_; }

  Result<void> fail_over(const Session& session) override {
    static constexpr std::string_view kEquivalent[] = {"cluster", "failover"};
    const Command* const command = node_.commands.resolve(kEquivalent);
    if (command == nullptr)
      return Error("ERR SENTINEL FAILOVER is disabled, because CLUSTER has been renamed");
    const Verdict verdict = check_permissions(node_.access.effective_user(session), *command, kEquivalent);
    if (!verdict.allows()) {
      node_.access.note(session, {verdict, *command, kEquivalent}, facts_.now);
      return Error("NOPERM SENTINEL FAILOVER needs a login as a user with +cluster|failover");
    }
    // The effects are carried out at the end of this event loop iteration.
    return role_.cluster().node().group.request_group_failover(facts_.now);
  }

 private:
  const Role& role_;
  Services& node_;
  const bool uses_ipv6_;
  std::optional<sentinel::GroupListing> listing_;
  std::size_t reachable_voters_ = 0;

  CommandTable commands_{all_discovery_specs(), node_.settings.compat()};
  CommandStats stats_{commands_.all().size()};
  Slowlog slowlog_;
  Keyspace keyspace_{1, false, 0};
  NodeFacts facts_;
  CallListeners listeners_;
  Channels channels_{Random::from_system().next()};
  Dispatcher dispatcher_{{commands_, keyspace_, stats_, slowlog_, facts_, listeners_}};
  Services services_{node_,
                     {node_.config, commands_, stats_, slowlog_, node_.sessions, channels_, node_.tracking,
                      node_.monitors, dispatcher_, node_.clients, node_.config_actions, node_.process,
                      node_.replication, node_.snapshots, node_.append_only, node_.migrations,
                      node_.scripts}};
};

DiscoveryPort::DiscoveryPort(Parts parts) : parts_(parts) {}
DiscoveryPort::~DiscoveryPort() = default;

void DiscoveryPort::run(Session& session, std::span<const std::string_view> arguments) {
  update_state();
  if (parts_.facts.discovery != DiscoveryState::kOpen) return session.peer()->close(false);
  auto& responder = responders_[session.uses_ipv6() ? 1 : 0];
  if (responder == nullptr) responder = std::make_unique<Responder>(parts_, session.uses_ipv6());
  responder->run(session, arguments, read_clocks());
}

void DiscoveryPort::update() {
  if (!parts_.services.settings.has_group_name()) return;
  update_state();
  if (parts_.facts.discovery != DiscoveryState::kOpen) return;
  for (const auto& responder : responders_) {
    if (responder != nullptr && responder->channels().has_subscribers())
      responder->refresh(read_boot_clock());
  }
}

void DiscoveryPort::update_state() {
  using enum DiscoveryState;
  const Settings& settings = parts_.services.settings;
  const DiscoveryState state = settings.group_discovery_port == 0 ? kOff
                               : !parts_.role.is_in_cluster()
                                   ? kNoGroup
                                   : parts_.role.cluster().node().group.discovery_state();
  const DiscoveryState before = std::exchange(parts_.facts.discovery, state);
  const bool tls_has_changed = std::exchange(uses_tls_, settings.tls_replication) != settings.tls_replication;
  if (before == kOpen && (state != kOpen || tls_has_changed))
    parts_.turns.close_clients([](const Session& session) { return session.is_discovery(); });
  if (state == before || state == kOff) return;
  parts_.log.notice(
      state == kOpen
          ? fmt::format("Answering Sentinel clients on discovery port {}", settings.group_discovery_port)
          : fmt::format("The discovery port closes all connections until this node {}. Clients will ask "
                        "another node. See CLUSTER DOCTOR on the data port",
                        state == kCutOff ? "reaches a majority of its group"
                                         : "is in a group with a primary"));
}

void DiscoveryPort::on_closed(Session& session) {
  if (const auto& responder = responders_[session.uses_ipv6() ? 1 : 0]) responder->channels().forget(session);
}

}  // namespace skein
