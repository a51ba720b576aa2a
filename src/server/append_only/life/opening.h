// The append-only folder at the start of a process: its data are loaded, then the stream goes on in its last
// increment, or in first files that are made for it. Nothing is served yet, so every step is waited for.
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

  // As AppendOnly's functions of these names.
  void load(std::function<void(AppendOnly::Loaded)> done);
  [[nodiscard]] Result<void> begin(const std::string& dump);
  // DEBUG LOADAOF.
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
  std::optional<append_only::Manifest> replaced_;  // found at the start; its data are not the node's any more
  std::string secret_;                             // of the file that was loaded last
  std::string edit_line_;
};

}  // namespace skein
