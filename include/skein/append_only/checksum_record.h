// Checksum records are AOF annotation lines that verify the preceding bytes and store the replication
// position:
//
//   #SKEIN:begin <secret>\r\n                                          starts the checksummed data
//   #SKEIN:<size> <replid> <offset> <synced> <secret> <checksum>\r\n   covers the preceding <size> bytes
//
// `synced` is the length of the file that was known to be fsynced, so damage before that offset cannot be a
// torn write from a power failure. A record with size 0 is written when the file is closed. The secret is a
// random token that clients never see, so a client cannot store a value that would be mistaken for a record.
//
// Redis and redis-check-aof ignore lines between commands that start with `#`. The checksum (CRC-64, as in
// RDB files) covers the block and the record up to that field. Data that redis-server appended, or that Skein
// wrote just before it was killed, is followed by a `begin` record and is loaded without verification.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/ids.h>

namespace skein::append_only {

struct ChecksumRecord {
  std::uint64_t size = 0;  // The length of the block in bytes.
  std::string replid;
  ReplOffset offset{};       // The replication offset at the end of the block.
  std::uint64_t synced = 0;  // The number of bytes of the file that were known to be fsynced.
  std::string secret;

  static constexpr std::string_view kMark = "#SKEIN:";
  static constexpr std::string_view kBegin = "#SKEIN:begin";
  // The maximum length of an annotation line. It is below the 1,023 bytes that Redis can read.
  static constexpr std::size_t kLongestLine = 1000;

  [[nodiscard]] static std::string begin_line(std::string_view secret);
  // Generates a random secret. Each AOF file has its own secret, which all its checksum records contain.
  [[nodiscard]] static std::string make_secret();
  // Encodes this record for a block whose checksum is `sum`.
  [[nodiscard]] std::string line(std::uint64_t sum) const;
  // Parses a record without verifying its checksum. Returns nullopt if the line is malformed.
  [[nodiscard]] static std::optional<ChecksumRecord> read(std::string_view line);
  // Returns whether `line`, which must be a well-formed record, matches a block whose checksum is `sum`.
  [[nodiscard]] static bool fits(std::string_view line, std::uint64_t sum);
  // Returns `line` with its size field replaced by `size`.
  [[nodiscard]] static std::string with_size(std::string_view line, std::uint64_t size);
};

// find_record() calls `visit` for each checksum record with this secret at any position in `bytes`, and
// returns true as soon as `visit` does.
using VisitRecord = std::function<bool(std::size_t at, const ChecksumRecord&)>;
[[nodiscard]] bool find_record(std::string_view bytes, std::string_view secret, const VisitRecord& visit);

// Accumulates the length and checksum of the bytes written since the last checksum record.
class Block {
 public:
  void add(std::string_view bytes);
  [[nodiscard]] std::uint64_t size() const { return size_; }
  // Returns the checksum record for the current block, and starts a new block.
  [[nodiscard]] std::string seal(std::string_view secret, std::string_view replid, ReplOffset offset,
                                 std::uint64_t synced = 0);

 private:
  std::uint64_t size_ = 0;
  std::uint64_t sum_ = 0;
};

}  // namespace skein::append_only
