#include "by_hand_run.h"

#include <set>
#include <vector>

#include "world.h"

namespace skein::sim {

namespace {

using Left = Server::Left;

class Story {
 public:
  Story(std::uint64_t seed, SentinelWorld::Size size)
      : chance_(seed), servers_(size.servers), world_(seed, size), is_cut_(chance_.one_in(3)) {}

  ByHandRun run() {
    world_.set_on_miss(OnMiss::kCount);
    world_.run_for(seconds{20} + span(20));
    save_some();
    lose_site();
    world_.run_for(seconds{5} + span(15));
    promote();
    world_.run_for(span(30));
    restart_some_sentinels();
    return_site();
    world_.run_for(seconds{60});
    if (chance_.one_in(2)) restart_undecided();
    is_undecided_ = world_.decide_what_is_left();
    for (std::size_t i = 0; i < servers_; ++i) world_.server(i).has_clients = true;
    ByHandRun run{summarize(world_, world_.run_until_agreed(seconds{300}))};
    run.is_promoted = is_promoted_;
    run.is_undecided = is_undecided_;
    run.is_kept = is_promoted_ && world_.primary() == promoted_;
    return run;
  }

 private:
  nanoseconds span(std::uint64_t most) { return milliseconds(chance_.below(most * 1000)); }

  void save_some() {
    for (std::size_t i = 0; i < servers_; ++i) {
      if (chance_.one_in(2)) world_.server(i).save();
    }
    world_.run_for(span(3));
  }

  // With the primary and some others, but not with all replicas.
  void lose_site() {
    primary_ = world_.primary();
    promoted_ = (primary_ + 1 + chance_.below(servers_ - 1)) % servers_;
    for (std::size_t i = 0; i < world_.machines(); ++i) {
      if (i == primary_ || (i != promoted_ && chance_.one_in(2))) site_.insert(i);
    }
    if (chance_.one_in(2)) world_.server(primary_).has_clients = false;
    if (!is_cut_) {
      for (const std::size_t lost : site_) world_.kill(lost);
    } else {
      cut(true);
    }
  }

  void cut(bool is_cut) {
    for (const std::size_t lost : site_) {
      for (std::size_t i = 0; i < world_.machines(); ++i) {
        if (!site_.contains(i)) world_.cut(lost, i, is_cut);
      }
    }
  }

  // Unless a Sentinel has done so.
  void promote() {
    for (std::size_t i = 0; i < servers_; ++i) {
      if (!site_.contains(i) && world_.server(i).is_primary()) return;
    }
    is_promoted_ = true;
    world_.promote_by_hand(promoted_);
  }

  void restart_some_sentinels() {
    if (chance_.one_in(2)) return;
    for (std::size_t i = servers_; i < world_.machines(); ++i) {
      if (site_.contains(i) || chance_.one_in(2)) continue;
      world_.kill(i);
      world_.start(i);
    }
  }

  // A person may take days to decide, and who restarts meanwhile has forgotten something.
  void restart_undecided() {
    const std::size_t first = chance_.below(world_.machines());
    std::vector<std::size_t> stays_away;
    for (std::size_t n = 0; n < world_.machines(); ++n) {
      const std::size_t i = (first + n) % world_.machines();
      if (i < servers_ ? !world_.server(i).is_primary() : chance_.one_in(4)) continue;
      if (chance_.one_in(4)) continue;
      world_.kill(i);
      if (i < servers_ && chance_.one_in(2)) {
        stays_away.push_back(i);
        continue;
      }
      world_.run_for(span(3));
      world_.start(i);
      world_.run_for(span(10));
    }
    world_.run_for(span(60));
    for (const std::size_t i : stays_away) world_.start(i);
    world_.run_for(seconds{60});
  }

  void return_site() {
    if (is_cut_) return cut(false);
    for (const std::size_t lost : site_) {
      const Left left = static_cast<Left>(chance_.below(3));
      world_.start(lost, lost < servers_ ? left : Left::kAll);
      if (chance_.one_in(3)) world_.run_for(span(10));
    }
  }

  Random chance_;
  const std::size_t servers_;
  SentinelWorld world_;
  const bool is_cut_;
  std::size_t primary_ = 0;
  std::size_t promoted_ = 0;
  std::set<std::size_t> site_;
  bool is_promoted_ = false;
  bool is_undecided_ = false;
};

}  // namespace

ByHandRun run_promotion_by_hand(std::uint64_t seed) {
  Random chance(seed);
  const std::size_t sentinels = 3 + 2 * chance.below(2);
  return Story(seed, {.servers = 2 + chance.below(3),
                      .sentinels = sentinels,
                      .quorum = static_cast<unsigned>(sentinels / 2 + 1)})
      .run();
}

}  // namespace skein::sim
