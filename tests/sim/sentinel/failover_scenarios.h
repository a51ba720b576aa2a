// Failovers that meet a fault at one particular step. The seed varies only the timing. Each scenario runs
// against the product, where it must pass, and against a planted bug, where it must fail.
#pragma once

#include <cstdint>

#include "seed_run.h"

namespace skein::sim {

// In a world with two servers, kills the primary and two Sentinels, and promotes the replica manually.
void promote_after_site_loss(SentinelWorld& world);
// Kills the primary, waits for the failover, and then kills all other machines. Returns the replaced primary.
std::size_t fail_over_and_cut_power(SentinelWorld& world);
// Starts the server, writes to it, and starts all other machines after `head_start`.
void boot_first(SentinelWorld& world, std::size_t server, nanoseconds head_start);

// The leader stalls and is partitioned with one replica. The other Sentinels promote the other replica.
[[nodiscard]] SentinelRun run_stalled_leader(std::uint64_t seed);
// The selected replica restarts without its data before the leader has promoted it.
[[nodiscard]] SentinelRun run_selected_replica_restart(std::uint64_t seed);
// A replica misses a failover and syncs from the former primary, which is empty. Then the new primary fails.
[[nodiscard]] SentinelRun run_sync_from_empty_former_primary(std::uint64_t seed);
// The sync from the empty former primary is due between the selection and the promotion of that replica.
[[nodiscard]] SentinelRun run_empty_sync_after_selection(std::uint64_t seed);
// That sync is due around the selection, and the replica's INFO replies are slow.
[[nodiscard]] SentinelRun run_empty_sync_during_selection(std::uint64_t seed);
// A replica that was down returns during TILT, and the primary restarts empty just before TILT ends.
[[nodiscard]] SentinelRun run_empty_restart_during_tilt(std::uint64_t seed);
// The replica with the most data answers INFO slowly.
[[nodiscard]] SentinelRun run_slow_best_replica(std::uint64_t seed);
// A replica that has long been disconnected has more data than a former primary that has restarted empty.
[[nodiscard]] SentinelRun run_disconnected_best_replica(std::uint64_t seed);
// While a leader waits for its replica, a second candidate asks the leader's voter for a vote.
[[nodiscard]] SentinelRun run_second_candidate(std::uint64_t seed);
// As above, but the voter is itself the second candidate.
[[nodiscard]] SentinelRun run_voter_as_candidate(std::uint64_t seed);
// The primary and a Sentinel fail soon after an attempt that promoted no replica.
[[nodiscard]] SentinelRun run_failure_after_aborted_attempt(std::uint64_t seed);
// The leader stalls while it compares the primary with a manually promoted replica, and CLIENT PAUSE expires.
[[nodiscard]] SentinelRun run_stalled_comparison(std::uint64_t seed);
// After a failover, all machines lose power. The replaced primary boots first and accepts a write. It must be
// demoted, and be promoted in the next failover.
[[nodiscard]] SentinelRun run_replaced_primary_boots_first(std::uint64_t seed);
// As above, but the replaced primary has data that only an operator may discard. The seed chooses the reason.
[[nodiscard]] SentinelRun run_replaced_primary_is_needed(std::uint64_t seed);

}  // namespace skein::sim
