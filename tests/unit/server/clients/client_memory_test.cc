// Who goes when all clients together hold more than they may.
#include <skein/server/clients/client_memory.h>

#include "clients_fixture.h"

namespace skein {
namespace {

class ClientMemoryTest : public ClientsTest {
 protected:
  Client& connect(std::size_t holding) {
    Client& client = ClientsTest::connect();
    hold(client, holding);
    return client;
  }
  void hold(Client& client, std::size_t bytes) {
    client.connection.set_owner_memory(bytes);
    memory_.count(client);
  }
  static bool is_open(const Client& client) { return client.life == Client::Life::kOpen; }

  static constexpr std::size_t kMegabyte = 1024 * 1024;

  ClientMemory memory_{clients_, [](std::string_view, LogLevel, std::string_view) {}};
};

TEST_F(ClientMemoryTest, TheLargestGoFirstAndNoMoreThanHaveTo) {
  Client& small = connect(kMegabyte);
  Client& largest = connect(4 * kMegabyte);
  Client& large = connect(3 * kMegabyte);
  memory_.set_limit(5 * kMegabyte);
  memory_.enforce();
  EXPECT_TRUE(is_open(small) && is_open(large));
  EXPECT_FALSE(is_open(largest));
  EXPECT_EQ(memory_.evicted(), 1U);
  hold(large, 6 * kMegabyte);
  memory_.enforce();
  EXPECT_FALSE(is_open(large));
  EXPECT_TRUE(is_open(small));
}

TEST_F(ClientMemoryTest, NobodyGoesWhoHoldsLittleOrIsSpared) {
  std::vector<Client*> idle;
  for (int i = 0; i < 100; ++i) idle.push_back(&connect(0));
  Client& spared = connect(8 * kMegabyte);
  spared.session.no_evict = true;
  memory_.set_limit(kMegabyte);
  memory_.enforce();
  EXPECT_TRUE(is_open(spared));
  for (const Client* client : idle) EXPECT_TRUE(is_open(*client));
  // In vain: who grows now is looked at all the same.
  Client& guilty = connect(0);
  hold(guilty, 2 * kMegabyte);
  memory_.enforce();
  EXPECT_FALSE(is_open(guilty));
}

TEST_F(ClientMemoryTest, WithoutALimitNobodyGoes) {
  Client& client = connect(kMegabyte);
  memory_.set_limit(1);
  memory_.set_limit(0);
  memory_.enforce();
  EXPECT_TRUE(is_open(client));
}

TEST(ClientMemoryLimit, IsAShareOfMaxmemoryWherePercentAreGiven) {
  Settings settings;
  settings.maxmemory_clients = 5000;
  EXPECT_EQ(client_memory_limit(settings), 5000U);
  settings.maxmemory_clients = -5;
  EXPECT_EQ(client_memory_limit(settings), 0U);
  settings.maxmemory = 2000;
  EXPECT_EQ(client_memory_limit(settings), 100U);
}

}  // namespace
}  // namespace skein
