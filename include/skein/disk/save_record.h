// Records what a server has last written, so that the next process can tell its own data files from files
// that an operator has put in place.
//
// A record is an extended attribute of the data directory, so a backup of the files does not contain it. If
// the attribute cannot be set, it is a hidden file. Errors are ignored, and leave no record.
#pragma once

#include <string>
#include <string_view>

namespace skein {

// These access the record for the file or directory at `path`, which need not exist. An empty text means that
// there is no record.
[[nodiscard]] std::string read_save_record(const std::string& path);
void write_save_record(const std::string& path, std::string_view text);

}  // namespace skein
