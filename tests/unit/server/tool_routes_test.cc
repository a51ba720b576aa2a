// The order in which the tools try a node's addresses.
#include <gtest/gtest.h>

#include "routes.h"

namespace skein {
namespace {

std::string list_routes(const std::vector<Routes>& all) {
  std::string text;
  for (const Routes& routes : all) {
    for (const NodeRoute& route : routes)
      text += route.address.host + ":" + std::to_string(route.address.port) + " ";
    text += "| ";
  }
  return text;
}

TEST(ToolRoutes, AReplicaIsPairedWithItsAnnouncedName) {
  const std::vector<AnnouncedNode> announced{{{"ip1", 1}, "one"}, {{"ip2", 2}, "two"}};
  EXPECT_EQ(list_routes(routes_to_replicas({{"ip2", 2}, {"ip1", 9}}, announced)),
            "two:2 ip2:2 | one:1 ip1:1 ip1:9 | ");
  EXPECT_EQ(list_routes(routes_to_replicas({{"nat1", 9}, {"nat2", 9}}, announced)),
            "one:1 ip1:1 | two:2 ip2:2 | ");
  EXPECT_EQ(list_routes(routes_to_replicas({{"nat1", 9}}, announced)), "nat1:9 | ");
  EXPECT_EQ(list_routes(routes_to_replicas({{"ip1", 9}, {"nat2", 9}}, {{{"ip1", 1}}, {{"ip2", 2}}})),
            "ip1:9 | nat2:9 | ");
}

TEST(ToolRoutes, ANameThatHasFailedIsTriedLast) {
  RouteFinder finder;
  std::string tried;
  const auto reach = [&](const std::string& working) {
    return finder.try_each(routes_to({{"ip", 1}, "name"}), [&](const NodeRoute& route) -> Result<void> {
      tried += route.address.host + " ";
      if (route.address.host == working) return {};
      return Error("refused");
    });
  };
  EXPECT_EQ(reach("neither").error().message(), "refused (at name:1: refused)");
  EXPECT_TRUE(reach("ip") && reach("ip") && reach("name") && reach("name"));
  EXPECT_EQ(tried, "name ip name ip ip ip name name ");
}

}  // namespace
}  // namespace skein
