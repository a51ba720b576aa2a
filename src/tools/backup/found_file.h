// One entry in the account of what --restore was given.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "source.h"

namespace skein {

struct FoundFile {
  // How clearly the operator has asked for the file, judging by its name and location.
  enum class Intent : std::uint8_t {
    kNamed,      // It is used unless another file supersedes it.
    kExpected,   // Like kPossible, but the restore is incomplete if it is neither used nor superseded.
    kPossible,   // It is used only if it is provably newer than a used file, or from another shard.
    kRedundant,  // Like kPossible, but it is probably a leftover, so it need not be readable.
    kNone,       // It is only listed.
  };

  std::string path;
  Intent intent = Intent::kNone;
  std::optional<RestoreSource> source{};  // Unset if it has no readable data.
  std::string note{};                     // What the file is, or why it cannot be read.
  ReplayReport omissions{};               // What its manifest shows to be missing.
  std::vector<std::string> parts{};       // The files of a multi-part AOF.
  std::string backup{};                   // The path of the backup manifest that lists it.
  // For the AOF in a server's data directory: the path of the dump beside it, and when the AOF was modified.
  std::string own_dump{};
  UnixMillis modified{};
};

}  // namespace skein
