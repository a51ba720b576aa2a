#include "runs/seed_settings.h"

#include "machines/event_queue.h"

namespace skein::sim {

using namespace std::chrono_literals;

ReplicationSettings draw_replication_settings(Random& random) {
  ReplicationSettings settings;
  // The smallest backlog holds about 16 of the large values.
  settings.backlog = std::size_t{16384} << (3 * random.below(3));
  if (random.one_in(3)) settings.value_size = 1000;
  if (random.one_in(2)) {
    settings.ping_period = 10s;
    settings.timeout = 20s;
  }
  settings.full_sync.diskless = !random.one_in(4);
  constexpr seconds kDelays[] = {0s, 0s, 1s, 5s};
  settings.full_sync.delay = kDelays[random.below(std::size(kDelays))];
  const auto draw_step = [&](nanoseconds longest) {
    return random.one_in(2) ? 0ns : draw_between(random, 0ns, longest);
  };
  settings.transfer_time = draw_step(1s);
  settings.fsync_time = draw_step(300ms);
  settings.load_time = draw_step(2s);
  return settings;
}

void draw_settings(ClusterShape& shape, Random& random) {
  shape.replication = draw_replication_settings(random);
  constexpr int kValidityFactors[] = {10, 10, 10, 1, 0};
  shape.validity_factor = kValidityFactors[random.below(std::size(kValidityFactors))];
  if (random.one_in(6)) shape.persistence = Persistence::kSnapshots;
  if (random.one_in(2)) shape.load_time = shape.replication.load_time;
}

void draw_size(ClusterShape& shape, Random& random) {
  shape.primaries = random.one_in(12) ? static_cast<std::uint32_t>(4 + random.below(2)) : 3;
  shape.replicas_each = random.one_in(4) ? 2 : 1;
  if (random.one_in(50)) shape.primaries = 11;
  shape.has_all_slots = random.one_in(4);
}

}  // namespace skein::sim
