#include <skein/server/process/available_cores.h>
#include <skein/server/process/cgroup.h>

#include "files/test_folder.h"

namespace skein {
namespace {

using CgroupQuota = test_files::InFolder;
using test_files::put;

TEST_F(CgroupQuota, IsTheLowestOnThePathRoundedUp) {
  put("proc/self/cgroup", "0::/pods/skein\n");
  put("sys/fs/cgroup/pods/skein/cpu.max", "max 100000\n");
  EXPECT_EQ(cgroup_cpu_quota(folder_), std::nullopt);
  put("sys/fs/cgroup/cpu.max", "800000 100000\n");
  put("sys/fs/cgroup/pods/cpu.max", "250000 100000\n");
  EXPECT_EQ(cgroup_cpu_quota(folder_), 3);
}

TEST_F(CgroupQuota, IsFoundInAContainerWithVersion1) {
  put("proc/self/cgroup", "5:cpuset:/docker/1\n4:cpu,cpuacct:/docker/1\n");
  put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(cgroup_cpu_quota(folder_), std::nullopt);
  put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "50000\n");
  EXPECT_EQ(cgroup_cpu_quota(folder_), 1);
}

TEST_F(CgroupQuota, IsAbsentWithoutTheFilesOrWithNonsense) {
  EXPECT_EQ(cgroup_cpu_quota(folder_), std::nullopt);
  put("proc/self/cgroup", "0::/../..\n");
  put("sys/fs/cgroup/cpu.max", "100 0\n");
  EXPECT_EQ(cgroup_cpu_quota(folder_), std::nullopt);
}

TEST_F(CgroupQuota, OfMemoryIsTheLowestOfBothVersions) {
  put("proc/self/cgroup", "4:memory:/docker/1\n0::/pods/skein\n");
  put("sys/fs/cgroup/pods/skein/memory.max", "max\n");
  put("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  EXPECT_EQ(cgroup_memory_limit(folder_), std::nullopt);
  put("sys/fs/cgroup/pods/memory.max", "8589934592\n");
  EXPECT_EQ(cgroup_memory_limit(folder_), 8589934592U);
  put("sys/fs/cgroup/memory/memory.limit_in_bytes", "4096\n");
  EXPECT_EQ(cgroup_memory_limit(folder_), 4096U);
}

TEST(AvailableCores, FollowServerCpulist) { EXPECT_EQ(available_cores("0"), 1); }

}  // namespace
}  // namespace skein
