// Opens the AOF at startup. It loads the data, and then resumes appending to the last incremental file or
// creates the first files. No commands are served yet, so creating the files uses blocking I/O.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include <skein/append_only/manifest.h>
#include <skein/server/append_only/append_only.h>

#include "folder_loading.h"

namespace skein {

class LiveFiles;
class Rewriting;

class Opening {
 public:
  Opening(const AppendOnly::Parts& parts, LiveFiles& files, Rewriting& rewriting);

  // These two functions implement AppendOnly::load and AppendOnly::begin.
  void load(std::function<void(AppendOnly::Loaded)> done);
  [[nodiscard]] Result<void> begin(const std::string& dump);
  // Implements DEBUG LOADAOF.
  [[nodiscard]] Result<void> reload();

 private:
  [[nodiscard]] AppendOnly::Loaded begin_without(append_only::Manifest manifest);
  [[nodiscard]] Result<void> keep_originals();
  [[nodiscard]] Result<void> go_on(append_only::Manifest next);
  [[nodiscard]] Result<void> begin_first(const std::string& dump);

  AppendOnly::Parts parts_;
  LiveFiles& files_;
  Rewriting& rewriting_;
  FolderLoading loading_;
  // This is the manifest found at startup, if its files do not match the dataset and must be replaced.
  std::optional<append_only::Manifest> replaced_;
  std::string secret_;  // This is the token in the checksum records of the last file loaded.
  std::string edit_line_;
};

}  // namespace skein
