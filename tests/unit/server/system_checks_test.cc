#include <skein/server/build_info.h>

#include <gtest/gtest.h>

#include <vector>

#include <skein/config/config.h>
#include <skein/server/process/cpu_list.h>
#include <skein/server/process/memory_test.h>
#include <skein/server/process/system_checks.h>

namespace skein {
namespace {

SystemFacts fine() { return {.somaxconn = 4096, .clock_source = "tsc"}; }

std::vector<std::string> warnings(const SystemFacts& facts, std::string_view name = "port",
                                  std::string_view value = "1") {
  Config config;
  EXPECT_TRUE(config.set(name, value));
  return name == "maxmemory" ? maxmemory_warnings(facts, config.settings())
                             : start_warnings(facts, config.settings());
}

TEST(SystemChecks, NothingIsSaidOfAMachineThatIsFineOrUnknown) {
  EXPECT_TRUE(warnings(fine()).empty());
  EXPECT_TRUE(warnings({}).empty());
}

TEST(SystemChecks, EachTroubleIsNamed) {
  SystemFacts facts = fine();
  facts.clock_source = "hpet";
  EXPECT_EQ(warnings(facts).size(), 1U);
  EXPECT_TRUE(warnings(facts, "ignore-warnings", "THP slow-clocksource").empty());
  EXPECT_EQ(warnings(fine(), "tcp-backlog", "4097").size(), 1U);
  EXPECT_TRUE(warnings(fine(), "tcp-backlog", "4096").empty());
  EXPECT_EQ(warnings(fine(), "maxmemory", "1048575").size(), 1U);
  EXPECT_TRUE(warnings(fine(), "maxmemory", "1048576").empty());
}

TEST(CpuList, IsNumbersRangesAndSteps) {
  const auto cpus = [](std::string_view list) {
    std::vector<int> all;
    const auto set = parse_cpu_list(list);
    for (int i = 0; set && i < CPU_SETSIZE; ++i) {
      if (CPU_ISSET(static_cast<std::size_t>(i), &*set)) all.push_back(i);
    }
    return all;
  };
  EXPECT_EQ(cpus("0"), (std::vector{0}));
  EXPECT_EQ(cpus("0,2-4,10-16:3"), (std::vector{0, 2, 3, 4, 10, 13, 16}));
  EXPECT_EQ(cpus("4-2"), (std::vector{2, 3, 4}));
  for (const std::string_view wrong : {"", "x", "1,", "-1", "1-", "1-2:0", "1024", "1 2"})
    EXPECT_FALSE(parse_cpu_list(wrong)) << wrong;
}

TEST(MemoryTest, SoundMemoryHoldsEveryPattern) {
  std::vector<std::uint64_t> words(1000);
  int steps = 0;
  EXPECT_FALSE(test_memory(std::span<volatile std::uint64_t>(words.data(), words.size()),
                           [&](std::string_view) { ++steps; }));
  EXPECT_EQ(steps, 6);
}

TEST(BuildInfo, BuildsDiffer) {
  const BuildInfo one{"0badcafe", false, "2026-01-01T00:00:00+00:00"};
  BuildInfo other = one;
  other.modified = true;
  EXPECT_NE(build_id(one), build_id(other));
  EXPECT_EQ(build_id(one), build_id({"0badcafe", false, "2026-01-01T00:00:00+00:00"}));
}

}  // namespace
}  // namespace skein
