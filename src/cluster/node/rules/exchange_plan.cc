#include <skein/cluster/node/rules/exchange_plan.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/topology/placement_rule.h>

namespace skein::replica_exchange {

namespace {

using placement::kOneCopy;
using placement::kOneHost;
using placement::kOneZone;

// Returns the risk that the shard would have without the replica `leaving` and with `joining`. Both may be
// null.
int risk_of(const ShardCopies& shard, const Copy* leaving = nullptr, const Copy* joining = nullptr) {
  const Location& home = shard.primary.location;
  int risk = joining != nullptr ? placement::risk_of_pair(home, joining->location) : kOneCopy;
  for (const Copy& replica : shard.replicas) {
    if (&replica != leaving) risk = std::min(risk, placement::risk_of_pair(home, replica.location));
  }
  return risk;
}

std::ptrdiff_t copies_on(const ShardCopies& shard, const Location& location) {
  const auto is_there = [&](const Copy& copy) { return copy.location.host == location.host; };
  return std::ranges::count_if(shard.replicas, is_there) + (is_there(shard.primary) ? 1 : 0);
}

// A spare, or a replica whose shard has enough others.
struct Surplus {
  const Copy* copy;
  const ShardCopies* shard = nullptr;
  int loss = 0;  // By how much the risk of `shard` rises without it.
};

std::vector<Surplus> find_surplus(const Layout& layout) {
  std::vector<Surplus> found;
  for (const ShardCopies& shard : layout.shards) {
    if (!placement::has_surplus(shard.replicas.size(), shard.min_replicas)) continue;
    for (const Copy& replica : shard.replicas) {
      if (replica.is_movable) found.push_back({&replica, &shard, risk_of(shard, &replica) - risk_of(shard)});
    }
  }
  for (const Copy& spare : layout.spares) found.push_back({&spare});
  return found;
}

// Keeps the first move with the highest positive gain.
struct BestMove {
  void offer(int its_gain, const Copy& copy, const ShardCopies& target) {
    if (its_gain <= gain) return;
    gain = its_gain;
    move = Move{copy.id, target.primary.id};
  }
  int gain = 0;
  std::optional<Move> move;
};

// Finds one move that lowers the total risk. It may put its source on one host only for a shard without
// replicas.
std::optional<Move> find_repair(const Layout& layout, const std::vector<Surplus>& surplus) {
  BestMove best;
  for (const ShardCopies& target : layout.shards) {
    const int risk = risk_of(target);
    if (risk == 0) continue;
    for (const Surplus& one : surplus) {
      if (one.shard == &target || (one.loss > kOneZone && risk != kOneCopy)) continue;
      best.offer(risk - risk_of(target, nullptr, one.copy) - one.loss, *one.copy, target);
    }
  }
  return best.move;
}

// A repair can leave its target with two replicas more than its source. The target then gives up a replica
// that shares a host with another of its copies.
std::optional<Move> find_repayment(const Layout& layout, const std::vector<Surplus>& surplus) {
  BestMove best;
  for (const Surplus& one : surplus) {
    if (one.shard == nullptr || one.loss > 0 || risk_of(*one.shard) >= kOneHost ||
        copies_on(*one.shard, one.copy->location) < 2)
      continue;
    for (const ShardCopies& target : layout.shards) {
      if (target.replicas.size() + 2 <= one.shard->replicas.size())
        best.offer(copies_on(target, one.copy->location) == 0 ? 2 : 1, *one.copy, target);
    }
  }
  return best.move;
}

// Finds a partner shard that can give one of its replicas to `exposed` once a substitute has joined it.
// Returns the move of the substitute.
std::optional<Move> find_substitution(const Layout& layout, const ShardCopies& exposed,
                                      const std::vector<Surplus>& substitutes) {
  const int risk = risk_of(exposed);
  if (risk == 0) return std::nullopt;
  BestMove best;
  for (const ShardCopies& partner : layout.shards) {
    if (&partner == &exposed || partner.replicas.size() < partner.min_replicas) continue;
    for (const Copy& given : partner.replicas) {
      if (!given.is_movable || risk_of(exposed, nullptr, &given) == risk) continue;
      for (const Surplus& one : substitutes) {
        const int partner_risk = risk_of(partner, &given, one.copy);
        if (one.shard == &partner || partner_risk >= kOneHost) continue;
        best.offer(risk - risk_of(exposed, one.copy, &given) + risk_of(partner) - partner_risk, *one.copy,
                   partner);
      }
    }
  }
  return best.move;
}

// Keeps the nodes that their shards do not miss. Two from each location suffice if they are in different
// shards, which bounds the search in a large cluster.
std::vector<Surplus> choose_substitutes(const std::vector<Surplus>& surplus) {
  std::vector<Surplus> chosen;
  for (const Surplus& one : surplus) {
    int alike = 0;
    for (const Surplus& other : chosen) {
      if (other.copy->location == one.copy->location) alike += other.shard == one.shard ? 2 : 1;
    }
    if (one.loss == 0 && alike < 2) chosen.push_back(one);
  }
  return chosen;
}

// As the last resort, the only replica of a shard on one host becomes the substitute. That shard would not
// survive the loss of its host anyway, and the partner keeps all its copies.
Choice lend_last_replica(const Layout& layout) {
  const bool has_single_copy =
      std::ranges::any_of(layout.shards, [](const ShardCopies& shard) { return shard.replicas.empty(); });
  Verdict verdict = Verdict::kBalanced;
  for (const ShardCopies& shard : layout.shards) {
    if (risk_of(shard) != kOneHost) continue;
    const Copy& replica = shard.replicas.front();
    const auto move =
        replica.is_movable ? find_substitution(layout, shard, {{&replica, &shard}}) : std::nullopt;
    if (!move) {
      verdict = std::max(verdict, Verdict::kNoPartner);
    } else if (shard.min_replicas > 0) {
      verdict = Verdict::kReplicaIsNeeded;
    } else {
      return has_single_copy ? Choice{Verdict::kOtherShardHasOneCopy} : Choice{Verdict::kMove, move};
    }
  }
  return {verdict};
}

}  // namespace

Choice choose_move(const Layout& layout) {
  const std::vector<Surplus> surplus = find_surplus(layout);
  if (const auto move = find_repair(layout, surplus)) return {Verdict::kMove, move};
  if (const auto move = find_repayment(layout, surplus)) return {Verdict::kMove, move};
  const std::vector<Surplus> substitutes = choose_substitutes(surplus);
  for (const ShardCopies& shard : layout.shards) {
    if (const auto move = find_substitution(layout, shard, substitutes)) return {Verdict::kMove, move};
  }
  return lend_last_replica(layout);
}

}  // namespace skein::replica_exchange
