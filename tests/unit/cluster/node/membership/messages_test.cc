// Messages between members whose links are not there yet, or not at the moment.
#include <gtest/gtest.h>

#include "loopback.h"

namespace skein {
namespace {

using std::chrono_literals::operator""ms;

std::vector<std::string> heard(const Loopback& net, std::size_t i) {
  std::vector<std::string> texts;
  for (const auto& message : net.seen<MessageHeard>(i)) texts.push_back(message.text);
  return texts;
}

void publish(Loopback& net, std::size_t from, std::string_view text) {
  net.node(from).pubsub.publish("news", text, Audience::kEverybody);
  net.pump();
}

using Texts = std::vector<std::string>;

TEST(Messages, WaitForALinkThatIsOpenedAgain) {
  Loopback net(3);
  net.form(3);
  publish(net, 0, "first");
  net.host(1).is_hidden = true;
  net.drop_links_to(1);
  for (const char* text : {"second", "third"}) publish(net, 0, text);
  EXPECT_EQ(heard(net, 1), Texts{"first"});
  EXPECT_EQ(heard(net, 2), (Texts{"first", "second", "third"}));
  net.host(1).is_hidden = false;
  net.run_for(200ms);
  publish(net, 0, "fourth");
  net.run_for(200ms);
  EXPECT_EQ(heard(net, 1), (Texts{"first", "second", "third", "fourth"}));
  EXPECT_EQ(net.node(0).pubsub.messages_dropped(), 0u);
}

TEST(Messages, WaitWithinABound) {
  Loopback net(3, milliseconds{15000});
  net.form(3);
  net.host(1).is_hidden = true;
  net.drop_links_to(1);
  publish(net, 0, "old");
  net.run_for(3000ms);
  EXPECT_EQ(net.node(0).pubsub.messages_dropped(), 1u);
  const std::string large(600 * 1024, 'x');
  for (int i = 0; i < 3; ++i) publish(net, 0, large);
  EXPECT_EQ(net.node(0).pubsub.messages_dropped(), 3u);
  net.host(1).is_hidden = false;
  net.run_for(200ms);
  EXPECT_EQ(heard(net, 1), Texts{large});
}

TEST(Messages, OfAClusterThatIsJustBeingMadeReachWhoIsKnown) {
  for (int step = 0; step < 20; ++step) {
    Loopback net(3);
    for (std::size_t i = 0; i < 3; ++i) net.give_slots(i, static_cast<int>(i), static_cast<int>(i));
    net.set_lag(milliseconds{step}, 5ms);
    for (std::size_t i = 1; i < 3; ++i) net.meet(0, i);
    const auto knows = [&](std::size_t i) { return net.node(i).views.info().known_nodes == 3; };
    ASSERT_TRUE(net.run_finely(5000ms, [&] { return knows(1) && knows(2); }));
    publish(net, 1, "x");
    net.run_finely(1500ms);
    EXPECT_EQ(heard(net, 2), Texts{"x"}) << step;
  }
}

// Its first packet comes before this node has heard of it, and the next one may take seconds.
TEST(Messages, TheLinkOfWhoCalledTooEarlyIsTrustedOnceItIsKnown) {
  Loopback net(3);
  for (std::size_t i = 1; i < 3; ++i) net.meet(0, i);
  net.run_finely(3000ms, [&] {
    return net.node(1).views.info().known_nodes == 3 && net.node(2).views.info().known_nodes == 3;
  });
  net.run_for(kClusterTick);
  for (std::size_t i = 0; i < 3; ++i) {
    for (const auto& [link, end] : net.host(i).inbound)
      EXPECT_TRUE(net.trusts(i, link)) << "the link from " << end.first << " to " << i;
  }
}

}  // namespace
}  // namespace skein
