// The bytes of an increment, made block by block without a node.
#pragma once

#include <cstdint>
#include <string>

#include <skein/append_only/checksum_record.h>

#include "files/test_folder.h"

namespace skein::test_files {

class SealedText {
 public:
  static constexpr const char* kSecret = "0123456789abcdef";
  static constexpr const char* kHistory = "2222222222222222222222222222222222222222";

  // `is_synced`: the seal says that all in front of this block was on the disk.
  SealedText& block(const std::string& commands, bool is_synced = false) {
    const std::string written = as_arrays(commands);
    const std::uint64_t synced = is_synced ? bytes_.size() : 0;
    append_only::Block sum;
    sum.add(written);
    offset_ += static_cast<std::int64_t>(written.size());
    bytes_ += written + sum.seal(kSecret, kHistory, ReplOffset{offset_}, synced);
    return *this;
  }
  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  [[nodiscard]] std::size_t size() const { return bytes_.size(); }

  // The file with zeros in the sector of this number, as a disk leaves one that it has not taken.
  [[nodiscard]] std::string without_sector(std::size_t number) const {
    constexpr std::size_t kSector = 512;
    return std::string(bytes_).replace(number * kSector, kSector, kSector, '\0');
  }

 private:
  std::string bytes_ = append_only::ChecksumRecord::begin_line(kSecret);
  std::int64_t offset_ = 0;
};

}  // namespace skein::test_files
