// Records what a server has last written, so that the next process can tell its own data files from files
// that an operator has put in place.
//
// A record is an extended attribute of the data directory, so a backup of the files does not contain it. On a
// file system without attributes, it is a hidden file. Errors are ignored, and leave no record.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skein {

// These access the record for the file or directory at `path`, which need not exist. An empty text means that
// there is no record.
[[nodiscard]] std::string read_save_record(const std::string& path);
void write_save_record(const std::string& path, std::string_view text);

enum class DumpOrigin : std::uint8_t {
  kUnknown,  // There is no file or no record.
  kSave,
  kFullSync,
  kOutdatedSync,  // It is from a full sync, and the data of a node without persistence has changed since.
  kPlaced,        // The file differs from the recorded one.
};

// Records that the RDB file at `path` comes from a save or a full sync, or that there is no such file. The
// record identifies the contents, so it stays valid if the whole directory is copied.
void record_dump(const std::string& path, DumpOrigin origin);
[[nodiscard]] DumpOrigin find_dump_origin(const std::string& path);

}  // namespace skein
