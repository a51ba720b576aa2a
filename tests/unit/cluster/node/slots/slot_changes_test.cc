// What is noted of a few slots in place of the whole nodes.conf.
#include <skein/cluster/node/types/slot_changes.h>

#include <array>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/cluster/node/types/saved_state.h>

namespace skein {
namespace {

constexpr NodeIndex kOther{1};

UnsavedState two_primaries() {
  auto saved =
      parse_nodes_conf(fmt::format("{} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-8000\n"
                                   "{} 127.0.0.1:7001@17001 master - 0 0 2 disconnected 8001-16383\n"
                                   "vars currentEpoch 2 lastVoteEpoch 0\n",
                                   std::string(40, 'a'), std::string(40, 'b')));
  return {std::move(*saved), {LineFacts{.connected = true}, LineFacts{}}};
}

void change_a_slot(Topology& topology, Random& random) {
  const Slot slot{static_cast<std::uint16_t>(7990 + random.below(20))};
  const bool is_open = random.below(2) == 0;
  topology.set_owner(slot, std::array{kSelf, kOther, NodeIndex{}}[random.below(3)]);
  const bool is_ours = topology.owner(slot) == kSelf;
  topology.set_migrating(slot, is_open && is_ours ? kOther : NodeIndex{});
  topology.set_importing(slot, is_open && !is_ours ? kOther : NodeIndex{});
}

// A kill may find the file as it was, or as a save under way has made it.
TEST(SlotChanges, MakeTheStateOfEitherFile) {
  Random random(41);
  UnsavedState state = two_primaries();
  const auto go_on = [&] {
    for (std::uint64_t left = random.below(5); left > 0; --left) change_a_slot(state.state.topology, random);
    return state;
  };
  for (int round = 0; round < 200; ++round) {
    const UnsavedState saved = go_on();
    const UnsavedState saving = go_on();
    const UnsavedState now = go_on();
    const std::array files{&saved, &saving};
    const std::string changes = encode_slot_changes(now, files).value_or("none");
    for (const UnsavedState* const file : files) {
      const auto applied = apply_slot_changes(file->text(), changes);
      ASSERT_TRUE(applied) << changes;
      ASSERT_EQ(*applied, now.text());
    }
  }
}

TEST(SlotChanges, AreNoneWhereMoreHasChanged) {
  const UnsavedState saved = two_primaries();
  const std::array files{&saved};
  UnsavedState state = saved;
  state.state.topology.edit(kSelf, [](Node& node) { node.config_epoch = {3}; });
  EXPECT_FALSE(encode_slot_changes(state, files));
  state = saved;
  for (std::uint16_t slot = 0; slot < 1000; ++slot) state.state.topology.set_owner({slot}, kOther);
  EXPECT_FALSE(encode_slot_changes(state, files)) << "the whole file is shorter";
}

TEST(SlotChanges, ThatMakeNoSenseAreRefused) {
  const std::string file = two_primaries().text();
  for (const std::string& line :
       {std::string("16384 - - -"), std::string("7 - -"), "7 " + std::string(40, 'c') + " - -"})
    EXPECT_FALSE(apply_slot_changes(file, line + "\n")) << line;
}

}  // namespace
}  // namespace skein
