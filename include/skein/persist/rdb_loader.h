// Takes an RDB file in, in pieces of any size as they come from a file or a socket, checks
// every byte of it and, unless it only checks, puts its keys into a keyspace.
//
// Reads the versions of Redis (1 to 17) and of Valkey (80, 81). Nothing that comes from outside is trusted:
// lengths, encodings and the checksum are checked always, and no allocation is larger than the bytes that
// came justify. What is damaged ends it with an error that names the offset, and the type and key where there
// are any. What cannot be held is counted up to the end, and is an error there.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/random.h>
#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

class Entry;
class Keyspace;
struct RdbFacts;

struct RdbLoadOptions {
  UnixMillis now{};
  // A primary leaves out what has expired already; a replica waits for its primary's DEL.
  bool drop_expired = true;
  // Replicas may have what is left out: their removals are owed (KeyspaceContext), up to so many bytes of
  // names.
  std::size_t owed_removals = 0;
  bool verify_checksum = true;  // rdbchecksum, for files of our own; data from outside: always
  // Something else follows in the file, as in an append-only file of before redis 7: nobody's fault, and not
  // read. `offset` says where it begins.
  bool may_go_on = false;
  // Bytes behind the end are passed over, as scripts leave them that write down what SYNC sends. Without a
  // checksum only kFewScraps of them: a changed byte may look like the end.
  bool allows_scraps = false;
  static constexpr std::uint64_t kFewScraps = 64;
  // Keys and records that cannot be held are left out, as far as their layout is known.
  bool skips_unsupported = false;
  // How many databases there are, for a dry run or `on_entry`; otherwise the keyspace knows. A cluster's node
  // has one.
  int databases = INT32_MAX;
  // Of the hashes by which a dry run knows a key again. Nobody outside may know it: two keys made for a seed
  // look like one, and the whole set like damage.
  std::uint64_t seed = Random::from_system().next();
  // For who looks into a file: what stands beside the keys, and where the next record begins.
  std::function<void(std::uint64_t offset, std::string_view what)> tell;
  // If this is set, it gets each key instead of the keyspace, which then only supplies the rules for values.
  // Memory use does not grow with the number of keys, and duplicate keys are not detected.
  std::function<void(int db, const Entry&)> on_entry{};
};

// Whether a file begins as a snapshot does, also as one of a version or a server that is not supported.
[[nodiscard]] bool begins_as_snapshot(std::string_view first_bytes);

class RdbLoader {
 public:
  // With no keyspace it decodes everything and keeps nothing: a dry run. A key that is there
  // already, or twice in the file, is damage; a dry run remembers hashes for that, some 20 bytes a key.
  RdbLoader(Keyspace* into, RdbLoadOptions options);
  ~RdbLoader();
  RdbLoader(const RdbLoader&) = delete;
  RdbLoader& operator=(const RdbLoader&) = delete;

  // Takes all of `bytes`. After an error nothing more may be fed, and the keyspace holds what
  // came before it. Bytes behind the end are an error, unless the options say otherwise.
  [[nodiscard]] Result<void> feed(std::string_view bytes);
  // The file is complete and sound. Its checksum has been seen and agrees.
  [[nodiscard]] bool is_complete() const;
  // No more comes: an error unless it is complete.
  [[nodiscard]] Result<void> finish();

  // After an error: what came is sound as far as can be seen, and of a kind that is not held here. Not
  // damage.
  [[nodiscard]] bool cannot_hold() const;
  // After an error: with `skips_unsupported` the rest would have been loaded.
  [[nodiscard]] bool could_skip() const;
  // False where the file's version is known from descriptions alone: what looks like damage may be none.
  [[nodiscard]] bool is_tested() const;
  // What cannot be held, by kinds and with a key of each; empty: nothing.
  [[nodiscard]] std::string skipped() const;
  // For the log: what keys were loaded without, and what else was passed over.
  [[nodiscard]] std::vector<std::string> remarks() const;

  [[nodiscard]] std::uint64_t offset() const;    // bytes taken
  [[nodiscard]] std::uint64_t scraps() const;    // of them, those behind the end
  [[nodiscard]] std::uint64_t loaded() const;    // keys kept (or that would be)
  [[nodiscard]] std::uint64_t expired() const;   // keys left out
  [[nodiscard]] std::uint64_t expiring() const;  // keys with an expiry, those among them
  [[nodiscard]] const RdbFacts& facts() const;   // good once complete

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace skein
