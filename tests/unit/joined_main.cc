// The main function of a program that has the unit tests of several folders. The program is started through a
// link such as unit_keyspace_values, and then runs only the tests in tests/unit/keyspace/values.
#include <algorithm>
#include <cstdio>
#include <string>

#include <gtest/gtest.h>

namespace {

std::string link_name_of(const testing::TestInfo& test) {
  std::string name = test.file();
  name.erase(name.rfind('/')).erase(0, name.rfind("unit/"));
  std::ranges::replace(name, '/', '_');
  return name;
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  std::string link_name = argv[0];
  link_name.erase(0, link_name.rfind('/') + 1);

  std::string filter = GTEST_FLAG_GET(filter);
  if (filter.find('-') == std::string::npos) filter += '-';
  bool has_tests = false;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    if (link_name_of(*suite.GetTestInfo(0)) == link_name) {
      has_tests = true;
    } else {
      filter += std::string(":") + suite.name() + ".*";
    }
  }
  if (!has_tests) {
    std::fprintf(stderr, "No tests belong to %s. Start this program through one of its unit_* links.\n",
                 argv[0]);
    return 2;
  }
  GTEST_FLAG_SET(filter, filter);
  return RUN_ALL_TESTS();
}
