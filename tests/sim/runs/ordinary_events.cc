#include "runs/ordinary_events.h"

#include <algorithm>
#include <string>

namespace skein::sim {

using namespace std::chrono_literals;

OrdinaryEvents::OrdinaryEvents(Sim& sim, const Cluster& cluster, AvailabilityRule& rule, std::uint64_t seed)
    : sim_(sim), cluster_(cluster), rule_(rule), persistence_(cluster.shape().persistence), random_(seed) {
  for (Host* host : all_nodes()) {
    host->save_snapshot();
    older_files_[host] = host->data().data().to_file();
  }
  sim.run_for(300ms);
}

Shard OrdinaryEvents::any_shard() {
  // One shard gets most events, so that their effects add up.
  return Shard{random_.one_in(2) ? 0 : static_cast<std::uint32_t>(random_.below(cluster_.shape().primaries))};
}

OrdinaryEvents::Group OrdinaryEvents::any_node() {
  const Group& nodes = rule_.nodes(any_shard());
  return {nodes[random_.below(nodes.size())]};
}

OrdinaryEvents::Group OrdinaryEvents::all_nodes() const {
  Group all;
  for (const auto& host : sim_.hosts()) all.push_back(host.get());
  return all;
}

OrdinaryEvents::Group OrdinaryEvents::any_zone() {
  const std::string zone = any_node().front()->settings().availability_zone;
  Group group = all_nodes();
  std::erase_if(group, [&](const Host* host) { return host->settings().availability_zone != zone; });
  return group;
}

OrdinaryEvents::Group OrdinaryEvents::any_group() {
  switch (random_.below(6)) {
    case 0: return any_node();
    case 1: return any_zone();
    case 2: return all_nodes();
    default: return rule_.nodes(any_shard());
  }
}

OrdinaryEvents::Stop OrdinaryEvents::any_stop() { return static_cast<Stop>(random_.below(3)); }

void OrdinaryEvents::run_one() {
  for (const Host* host : all_nodes()) {
    if (host->is_up() && random_.one_in(3)) older_files_[host] = host->data().data().to_file();
  }
  switch (random_.below(16)) {
    case 0: return lose(any_node());
    case 1: return lose(any_zone());
    case 2: return blank_disk(*any_node().front());
    case 3: return isolate(any_zone());
    case 4:
    case 5: return flap(any_zone());
    case 6: return run_slow_command(*any_node().front());
    default: return restart(any_group());
  }
}

void OrdinaryEvents::stop(const Group& group, Stop how) {
  sim_.journal().count(how == Stop::kClean   ? FaultKind::kHandover
                       : how == Stop::kCrash ? FaultKind::kKill
                                             : FaultKind::kPowerLoss);
  const bool hands_over = !random_.one_in(3);
  const nanoseconds longest_gap = random_.one_in(3) ? 500ms : 0ms;
  for (Host* host : group) {
    if (!host->is_up()) continue;
    if (how == Stop::kClean || persistence_ == Persistence::kAofAlways) rule_.on_complete_files(*host);
    switch (how) {
      case Stop::kClean: hands_over ? host->shut_down() : host->stop_cleanly(); break;
      case Stop::kCrash: host->kill(); break;
      case Stop::kPowerCut: host->lose_power(); break;
    }
    sim_.run_for(draw_between(random_, 0ms, longest_gap));
  }
  sim_.run_until([&] { return std::ranges::none_of(group, &Host::is_up); }, 11s, 20ms);
}

void OrdinaryEvents::start(const Group& group, nanoseconds within) {
  nanoseconds last{0};
  for (Host* host : group) {
    if (host->is_up() || host == blanked_ || lost_.contains(host)) continue;
    if (persistence_ == Persistence::kNone || random_.one_in(20)) {
      sim_.journal().count(FaultKind::kEmptyRestart);
      host->lose_data();
      rule_.on_files_lost(*host);
    } else if (random_.one_in(10) && older_files_[host].offset() <= host->data().data().offset()) {
      // After a loss, the saved file can be newer than the node's data. It is not restored then, because the
      // shard may complete a recovery from the node's earlier report before it hears of the file.
      sim_.journal().count(FaultKind::kStaleRestart);
      host->note("gets an older file");
      host->restore_backup(older_files_[host]);
      rule_.on_files_lost(*host);
    }
    const bool is_slow = persistence_ != Persistence::kNone && random_.one_in(6);
    if (is_slow) sim_.journal().count(FaultKind::kSlowLoad);
    host->set_load_time(is_slow ? draw_between(random_, 200ms, random_.one_in(4) ? 25s : 4s) : 0ms);
    const nanoseconds delay = draw_between(random_, 10ms, within);
    sim_.queue().after(delay, [host] { host->start(); });
    last = std::max(last, delay);
  }
  sim_.run_for(last);
}

void OrdinaryEvents::restart(const Group& group) {
  stop(group, any_stop());
  if (group.size() > 1 && random_.one_in(lost_.empty() ? 2 : 8)) {
    sim_.journal().count(FaultKind::kLostNode);
    // Replicas are preferred, because Redis too is down if the primary does not return.
    const Host* lost = group[random_.below(group.size())];
    lost_.insert(lost->followed().is_none() ? group[random_.below(group.size())] : lost);
  }
  start(group, random_.one_in(2) ? 100ms : 2 * cluster_.shape().node_timeout + 1s);
}

void OrdinaryEvents::lose(const Group& group) {
  sim_.journal().count(FaultKind::kLostNode);
  stop(group, any_stop());
  lost_.insert(group.begin(), group.end());
}

void OrdinaryEvents::bring_back() {
  if (!is_partitioned_ && lost_.empty()) return;
  sim_.journal().note("the lost nodes return");
  sim_.network().mend_all();
  is_partitioned_ = false;
  lost_.clear();
  start(all_nodes(), 500ms);
}

void OrdinaryEvents::blank_disk(Host& host) {
  if (blanked_ != nullptr || is_partitioned_) return;
  sim_.journal().count(FaultKind::kBlankDisk);
  stop({&host}, any_stop());
  blanked_ = &host;
  start({&sim_.replace_disk(host.id())}, 2s);
}

void OrdinaryEvents::replace_blank_node() {
  if (blanked_ == nullptr) return;
  const Shard shard{blanked_->id().value % cluster_.shape().primaries};
  Host& blank = sim_.host(blanked_->id());
  Host* survivor = nullptr;
  for (Host* host : rule_.nodes(shard)) {
    if (host != blanked_ &&
        (survivor == nullptr || host->data().total_keys() > survivor->data().total_keys()))
      survivor = host;
  }
  sim_.journal().note("an operator replaces the blank node");
  const auto is_replaced = [&] {
    // The shard record can name the lost node before it has claimed the slots.
    const insync::Record* record = survivor->node().sync.shard_record();
    return &rule_.owner(shard) != blanked_ &&
           (record == nullptr || record->primary().node != blanked_->node_id());
  };
  if (!sim_.run_until(is_replaced, rule_.longest_wait())) survivor->fail_over("takeover");
  sim_.run_for(2s);
  const auto forget = [&] {
    bool is_forgotten = true;
    for (Host* host : all_nodes()) {
      if (host->node().topology().find(blanked_->node_id()).is_none()) continue;
      host->operate(
          [&](ClusterNode& node, Now now) { return node.commands.forget(blanked_->node_id().view(), now); });
      is_forgotten = false;
    }
    return is_forgotten;
  };
  if (!sim_.run_until(forget, 30s))
    return sim_.journal().violation("the old ID of the blank node cannot be forgotten");
  const std::string port = std::to_string(survivor->settings().port);
  const std::string_view address[] = {survivor->ip(), port};
  blank.operate([&](ClusterNode& node, Now now) { return node.commands.meet(address, now); });
  if (!sim_.await(Agreement::kHealth, 60s)) return;
  blank.operate([&](ClusterNode& node, Now now) {
    return node.commands.replicate(rule_.owner(shard).node_id().view(), now);
  });
}

void OrdinaryEvents::isolate(const Group& zone) {
  sim_.journal().count(FaultKind::kCut);
  sim_.network().mend_all();
  std::vector<HostId> ids;
  for (Host* host : zone) {
    host->note("is cut off with its zone");
    ids.push_back(host->id());
  }
  sim_.cut_apart(ids);
  is_partitioned_ = true;
}

void OrdinaryEvents::flap(const Group& zone) {
  for (auto times = 2 + random_.below(2); times > 0; --times) {
    isolate(zone);
    sim_.run_for(draw_between(random_, 100ms, cluster_.shape().node_timeout));
    sim_.journal().note("the partition ends");
    sim_.network().mend_all();
    is_partitioned_ = false;
    sim_.run_for(draw_between(random_, 200ms, times == 1 ? 5s : 2s));
  }
  if (random_.one_in(2)) lose(zone);
}

void OrdinaryEvents::run_slow_command(Host& host) {
  sim_.journal().count(FaultKind::kPause);
  host.pause();
  sim_.run_for(draw_between(random_, 200ms, 2 * cluster_.shape().node_timeout));
  host.resume();
}

}  // namespace skein::sim
