// An entry must keep its key, value and expiry while its layout changes.
#include <skein/keyspace/entry.h>

#include <string>

#include <gtest/gtest.h>

#include <skein/base/memory.h>
#include <skein/base/random.h>

namespace skein {
namespace {

// Returns a size near a limit of the layout or near a size class.
std::size_t size_near_a_limit(Random& random) {
  constexpr std::size_t kLimits[] = {20, 256, 512, 1024, Entry::kMaxEmbedded, 4096};
  const std::size_t limit = kLimits[random.below(std::size(kLimits))];
  return random.one_in(4) ? random.below(limit) : limit - 20 + random.below(30);
}

std::string bytes_near_a_limit(Random& random) {
  std::string bytes(size_near_a_limit(random), '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.next());
  return bytes;
}

TEST(EntryLayout, KeepsKeyValueAndExpiry) {
  Random random(1);
  std::string key = "key";
  std::string value;
  std::optional<UnixMillis> expiry;
  Entry* entry = Entry::create(key, Encoding::kRaw, value, expiry);
  entry->set_access_clock({12345, true});
  for (int step = 0; step < 30'000 && !HasFailure(); ++step) {
    const bool keeps_expiry = random.one_in(2);
    const std::uint64_t action = random.below(5);
    if (action < 2 && !keeps_expiry) expiry.reset();
    if (action == 0) {
      value = bytes_near_a_limit(random);
      entry = Entry::assign(entry, Encoding::kRaw, value, keeps_expiry);
    } else if (action == 1) {
      const std::int64_t edge = (INT64_MIN >> random.below(64)) ^ (random.one_in(2) ? 0 : -1);
      value = std::to_string(edge);
      entry = Entry::assign_integer(entry, edge, keeps_expiry);
    } else if (action == 2) {
      value.resize(size_near_a_limit(random));
      entry = Entry::resize(entry, Encoding::kRaw, value.size(),
                            random.one_in(2) ? Entry::Room::kAhead : Entry::Room::kTight);
    } else if (action == 3) {
      expiry = keeps_expiry ? std::optional(UnixMillis{step}) : std::nullopt;
      entry = Entry::set_expiry(entry, expiry);
    } else {
      key = random.one_in(3) ? bytes_near_a_limit(random) : std::string(random.below(40), 'k');
      entry = Entry::with_key(entry, key);
    }
    Entry::Scratch scratch;
    EXPECT_TRUE(entry->key() == key && entry->bytes(scratch) == value) << "step " << step;
    EXPECT_EQ(entry->expiry(), expiry.value_or(UnixMillis{INT64_MAX}));
    EXPECT_EQ(entry->access_clock().value, 12345U);
  }
  Entry::destroy(entry);
}

TEST(EntryLayout, StoresAnIntegerInAsFewBytesAsItNeeds) {
  const std::string key(21, 'k');
  for (const std::int64_t small : {0, -1, (1 << 23) - 1, -(1 << 23)})
    EXPECT_EQ(OwnedEntry(Entry::create_integer(key, small, std::nullopt))->memory(), 32U);
  EXPECT_EQ(OwnedEntry(Entry::create_integer(key, 1 << 23, std::nullopt))->memory(), 48U);
}

TEST(EntryLayout, EmbedsAValueOnlyIfThatSavesMemory) {
  const std::string key(20, 'k');
  for (std::size_t size = 256; size <= Entry::kMaxEmbedded; ++size) {
    const OwnedEntry entry(Entry::create(key, Encoding::kRaw, std::string(size, 'v'), std::nullopt));
    ASSERT_EQ(entry->memory(), std::min(allocation_size(29 + size), 64 + allocation_size(size))) << size;
  }
}

}  // namespace
}  // namespace skein
