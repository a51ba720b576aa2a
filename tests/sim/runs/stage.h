// A cluster with clients that write to the first slot of each shard, for tests that time what these see.
#pragma once

#include "clients.h"
#include "seed_run.h"
#include "sim.h"

namespace skein::sim {

// How many seeds such a test takes.
#ifdef SKEIN_SANITIZED
inline const std::uint64_t kRuns = seeds_up_to(4);
#else
inline const std::uint64_t kRuns = seeds_up_to(16);
#endif

inline constexpr nanoseconds kStep = milliseconds{5};

[[nodiscard]] inline milliseconds timeout_of(std::uint64_t seed) {
  constexpr milliseconds kTimeouts[] = {milliseconds{1000}, milliseconds{2000}, milliseconds{5000},
                                        milliseconds{15000}};
  return kTimeouts[seed % std::size(kTimeouts)];
}

struct Stage {
  Stage(std::uint64_t seed, ClusterShape shape)
      : sim(Seed{seed}), cluster(sim.cluster(shape)), clients(sim, seed + 1, first_slots()) {
    clients.start(8 * shape.primaries, milliseconds{5}, milliseconds{20});
    sim.run_for(draw_between(sim.random(), seconds{1}, seconds{2}));
  }

  [[nodiscard]] Slot slot(std::uint32_t shard) const { return cluster.slots(Shard{shard}).first; }
  // How long until another than `before` has acknowledged a write to the shard.
  bool await_writes_elsewhere(std::uint32_t shard, const Host& before, nanoseconds limit) {
    return sim.run_until(
        [&] {
          const Host* writer = sim.data().last_writer(slot(shard));
          return writer != nullptr && writer != &before;
        },
        limit, kStep);
  }
  // Everything is whole again, and the clients are silent.
  void end() {
    sim.heal();
    sim.await(Agreement::kHealth, seconds{60});
    clients.stop();
    sim.run_for(seconds{2});
    sim.await_data(seconds{30});
  }

  Sim sim;
  Cluster cluster;
  Clients clients;

 private:
  [[nodiscard]] std::vector<Slot> first_slots() const {
    std::vector<Slot> slots;
    for (std::uint32_t shard = 0; shard < cluster.shape().primaries; ++shard) slots.push_back(slot(shard));
    return slots;
  }
};

}  // namespace skein::sim
