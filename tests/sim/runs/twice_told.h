// Stories that are told twice: by a test of the members as they are, and by one that has planted a mistake.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "runs/seed_run.h"

namespace skein::sim {

// Host 2 was replaced by 5 and does not know; 3, which stands for 0's place, does not know either and would
// count its vote, while host 0 goes on with 5's answers alone. Whether 3 was elected.
[[nodiscard]] bool elects_with_the_vote_of_the_replaced(std::uint64_t seed);

// Host 3 has just been elected in the place of 0, and nobody has heard it yet, when the power fails. All
// others are back before it. Whether 0 writes beside its heir.
[[nodiscard]] bool writes_beside_an_unheard_heir(std::uint64_t seed);

// Host 0 comes back without its data, which its replica has; that one reaches no voter, however long it
// takes. Whether host 0 serves.
[[nodiscard]] bool serves_empty_beside_its_data(std::uint64_t seed);

// The network splits around the moment at which a replica wins: its primary and some voters on one side, some
// of which restart, and the replica on the other.
[[nodiscard]] SeedRun split_amid_an_election(std::uint64_t seed, bool fails_test = true);

// What happens to an end of a slot that moves.
enum class EndFault { kKill, kPause, kStop, kFailover };

// Slots move under traffic while one of `faults` meets the source, the target or both; then the
// operator repairs what is left. Returns what happened, with the acknowledged writes that are gone.
[[nodiscard]] Tally move_slots_in_trouble(std::uint64_t seed, std::span<const EndFault> faults,
                                          bool fails_test = true);

}  // namespace skein::sim
