// A primary with two replicas and two other Sentinels, all of them well, as a Sentinel knows them.
#pragma once

#include <memory>
#include <string>

#include <skein/sentinel/shard.h>

namespace skein::sentinel {

struct Watched {
  static constexpr MonoTime at(int second) { return MonoTime{seconds{second}}; }

  Watched() {
    shard.settings.failover_timeout = seconds{180};
    shard.primary = add(Instance::Kind::kPrimary, "10.0.0.1");
    shard.replicas = {add(Instance::Kind::kReplica, "10.0.0.2"), add(Instance::Kind::kReplica, "10.0.0.3")};
    shard.sentinels = {add(Instance::Kind::kSentinel, "10.0.1.2"),
                       add(Instance::Kind::kSentinel, "10.0.1.3")};
    shard.sentinels[0]->run_id = one;
    shard.sentinels[1]->run_id = other;
  }

  std::shared_ptr<Instance> add(Instance::Kind kind, const std::string& ip) {
    auto instance = std::make_shared<Instance>(shard, kind, ip, Address{ip, ip, 6379});
    instance->link = std::make_shared<Link>();
    instance->link->requests.is_active = true;
    return instance;
  }

  // Everybody who is not down has answered just now, and no Sentinel leads a failover.
  void hear(MonoTime now) {
    for (const auto& server : {shard.primary, shard.replicas[0], shard.replicas[1]}) {
      if (server->is_down) continue;
      server->link->last_good = now;
      server->info_at = now;
    }
    for (const auto& sentinel : shard.sentinels) {
      if (!sentinel->is_down) sentinel->leads_heard = now;
    }
  }

  const std::string one = std::string(40, 'a');
  const std::string other = std::string(40, 'b');
  Shard shard;
};

}  // namespace skein::sentinel
