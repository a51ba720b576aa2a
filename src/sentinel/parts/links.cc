#include "links.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/resp/login.h>
#include <skein/sentinel/hello.h>

namespace skein::sentinel {

namespace {

// Periodic commands are not sent on a link that has this many pending replies.
constexpr std::size_t kMaxPending = 100;

Link::Connection& connection_of(Link& link, Channel channel) {
  return channel == Channel::kRequests ? link.requests : link.messages;
}

bool awaits(const Instance& instance, ReplyUse use) {
  const auto& pending = instance.link->requests.pending;
  return std::any_of(pending.begin(), pending.end(), [&](const PendingReply& one) {
    return one.use == use && one.asker.lock().get() == &instance;
  });
}

}  // namespace

void Links::attach(Instance& instance) {
  if (instance.kind == Instance::Kind::kSentinel) {
    for (const auto& shard : state_.shards) {
      if (shard.get() == &instance.shard) continue;
      for (const auto& other : shard->sentinels) {
        if (other->run_id == instance.run_id) {
          instance.link = other->link;
          return;
        }
      }
    }
  }
  const MonoTime now = state_.now.mono;
  instance.link = std::make_shared<Link>();
  instance.link->id = {++state_.last_link_id};
  instance.link->has_pubsub = instance.is_server();
  // Act as if a PING were pending, so that an instance that is never reachable is also marked down.
  instance.link->ping_since = now;
  instance.link->last_answer = instance.link->last_good = now;
}

void Links::release(Instance& instance) {
  if (instance.link == nullptr) return;
  if (instance.link.use_count() == 1) close(*instance.link);
  instance.link.reset();
}

void Links::close(Link& link, Channel channel) {
  Link::Connection& connection = connection_of(link, channel);
  if (!connection.is_active) return;
  connection = {};
  state_.effects.emplace_back(Close{link.id, channel});
}

void Links::close(Link& link) {
  close(link, Channel::kRequests);
  close(link, Channel::kMessages);
}

Link* Links::find(LinkId id) {
  for (const auto& shard : state_.shards) {
    if (shard->primary->link->id == id) return shard->primary->link.get();
    for (const auto* members : {&shard->replicas, &shard->sentinels, &shard->aliases}) {
      for (const auto& member : *members) {
        if (member->link->id == id) return member->link.get();
      }
    }
  }
  return nullptr;
}

bool Links::relays_hellos(const Link& link) const {
  for (const auto& shard : state_.shards) {
    for (const auto& replica : shard->replicas) {
      if (replica->link.get() == &link) return may_relay_hellos(*replica);
    }
  }
  return true;
}

void Links::maintain(Instance& instance) {
  Link& link = *instance.link;
  if (!link.is_open() && instance.address.port != 0 && state_.since(link.last_try) >= state_.periods.ping) {
    link.last_try = state_.now.mono;
    if (state_.settings.resolve_hostnames) state_.effects.emplace_back(Resolve{instance.address.host});
    if (!link.requests.is_active) {
      open(instance, Channel::kRequests);
      send_ping(instance);
    }
    if (link.has_pubsub && !link.messages.is_active) {
      open(instance, Channel::kMessages);
      send(instance, Channel::kMessages, ReplyUse::kNone, {"SUBSCRIBE", std::string(kHelloChannel)});
    }
  }
  if (link.is_open()) send_due(instance);
}

void Links::open(Instance& instance, Channel channel) {
  Link::Connection& connection = connection_of(*instance.link, channel);
  connection = {.is_active = true, .since = state_.now.mono, .pending = {}};
  state_.effects.emplace_back(Open{instance.link->id, channel, instance.address});
  send_handshake(instance, channel);
}

void Links::send_handshake(Instance& instance, Channel channel) {
  const bool is_server = instance.is_server();
  const std::string& user = is_server ? instance.shard.settings.user : state_.settings.user;
  const std::string& own =
      state_.settings.password.empty() ? state_.settings.requirepass : state_.settings.password;
  const std::string& auth_pass = instance.shard.settings.password.empty() ? state_.settings.default_auth_pass
                                                                          : instance.shard.settings.password;
  const std::string& password = is_server ? auth_pass : own;
  if (!password.empty()) send(instance, channel, ReplyUse::kNone, auth_command(user, password));
  send(instance, channel, ReplyUse::kNone,
       {"CLIENT", "SETNAME",
        fmt::format("sentinel-{}-{}", state_.run_id.substr(0, 8),
                    channel == Channel::kRequests ? "cmd" : "pubsub")});
}

void Links::send(Instance& instance, Channel channel, ReplyUse use, std::vector<std::string> words) {
  connection_of(*instance.link, channel).pending.push_back({use, instance.weak_from_this(), words[0]});
  if (instance.is_server()) words[0] = instance.shard.renamed(words[0]);
  state_.effects.emplace_back(Send{instance.link->id, channel, std::move(words)});
}

void Links::ask(Instance& instance, ReplyUse use, std::vector<std::string> words) {
  send(instance, Channel::kRequests, use, std::move(words));
}

void Links::send_ping(Instance& instance) {
  Link& link = *instance.link;
  ask(instance, ReplyUse::kPing, {"PING"});
  link.last_ping = state_.now.mono;
  if (!link.ping_since) link.ping_since = link.last_ping;
}

void Links::send_due(Instance& instance) {
  Link& link = *instance.link;
  const Shard& shard = instance.shard;
  if (link.requests.pending.size() >= kMaxPending * static_cast<std::size_t>(instance.link.use_count()))
    return;

  // Poll a replica's INFO every second while it may have to be promoted, or has been promoted externally. Do
  // the same for a loading primary, because its replicas will resync within seconds after the loading ends.
  const bool closely = instance.kind == Instance::Kind::kReplica
                           ? shard.is_objectively_down || shard.in_failover() || shard.primary->restart ||
                                 instance.link_down.count() != 0 || instance.lacks_data ||
                                 instance.membership.is_excluded() || instance.role == Role::kPrimary
                           : instance.is_loading;
  // Poll fastest while the primary runs the FAILOVER command, because clients are directed to the demoted
  // primary until this Sentinel sees the role change.
  // Do the same for a primary with a shortened AOF, because its new writes can call the failover off.
  const bool has_short_aof = instance.lost_data && instance.history && instance.history->has_loaded_aof;
  const milliseconds info_period = shard.is_handed_over || has_short_aof ? milliseconds{100}
                                   : closely                             ? milliseconds{1000}
                                                                         : state_.periods.info;
  const bool is_due = !instance.has_info() || state_.since(*instance.info_at) > info_period;
  if (instance.is_server() && is_due && !awaits(instance, ReplyUse::kInfo))
    ask(instance, ReplyUse::kInfo, {"INFO"});

  const milliseconds ping_period = std::min(shard.settings.down_after, state_.periods.ping);
  if (state_.since(link.last_answer) > ping_period && state_.since(link.last_ping) > ping_period / 2)
    send_ping(instance);

  // Send no hello message during CLIENT PAUSE WRITE, because redis-server would block the PUBLISH and every
  // command after it on this connection.
  const bool is_paused = instance.kind == Instance::Kind::kPrimary && shard.demotion.pauses_writes();
  if (state_.since(instance.hello_sent) > state_.periods.publish && !is_paused &&
      may_relay_hellos(instance) && !awaits(instance, ReplyUse::kHello))
    send_hello(instance);
}

void Links::ask_for_info(Instance& server) {
  if (server.link->is_open() && !awaits(server, ReplyUse::kInfo)) ask(server, ReplyUse::kInfo, {"INFO"});
}

void Links::send_hello(Instance& instance) {
  const Shard& shard = instance.shard;
  const Address& primary = shard.current_address();
  const Settings& settings = state_.settings;
  ask(instance, ReplyUse::kHello,
      {"PUBLISH", std::string(kHelloChannel),
       write_hello({.host = settings.announce_ip.empty() ? kOwnIp : settings.announce_ip,
                    .port = state_.own_port(),
                    .run_id = state_.run_id,
                    .current_epoch = state_.current_epoch,
                    .shard = shard.name,
                    .primary_host = state_.shown(primary),
                    .primary_port = primary.port,
                    .config_epoch = shard.config_epoch})});
}

void Links::schedule_hellos(Shard& shard) {
  shard.primary->hello_sent = {};
  for (const auto* members : {&shard.replicas, &shard.sentinels}) {
    for (const auto& member : *members) member->hello_sent = {};
  }
}

void Links::close_if_silent(Instance& instance) {
  Link& link = *instance.link;
  const Periods& periods = state_.periods;
  const milliseconds timeout = instance.shard.settings.down_after / 2;
  if (link.requests.is_active && state_.since(link.requests.since) > periods.min_reconnect &&
      link.ping_since && state_.since(*link.ping_since) > timeout && state_.since(link.last_answer) > timeout)
    close(link, Channel::kRequests);
  // Close a Pub/Sub connection that has gone silent. If this Sentinel publishes hello messages on the server,
  // a working connection receives at least those messages.
  if (may_relay_hellos(instance) && link.messages.is_active &&
      state_.since(link.messages.since) > periods.min_reconnect &&
      state_.since(link.last_message) > 3 * periods.publish)
    close(link, Channel::kMessages);
}

}  // namespace skein::sentinel
