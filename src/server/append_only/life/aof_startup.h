// Opens the AOF at startup. It loads the data, and then resumes appending to the last incremental file or
// creates the first files. No commands are served yet, so creating the files uses blocking I/O.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include <skein/append_only/manifest.h>
#include <skein/server/append_only/append_only.h>

#include "aof_loader.h"

namespace skein {

class AofFiles;
class RewriteRunner;

class AofStartup {
 public:
  AofStartup(const AppendOnly::Parts& parts, AofFiles& files, RewriteRunner& rewriting);

  // These three functions implement those of the same names in AppendOnly.
  [[nodiscard]] bool recover_enabled_state(bool older_release_has_run);
  void load(bool has_rdb, std::function<void(AppendOnly::Loaded)> done);
  [[nodiscard]] Result<void> begin(const std::string& dump);
  // Implements DEBUG LOADAOF.
  [[nodiscard]] Result<void> reload();

 private:
  void skip_outdated(append_only::Manifest manifest, AofState state, StartupSource source);
  [[nodiscard]] Result<void> keep_originals();
  [[nodiscard]] Result<void> resume(append_only::Manifest next);
  [[nodiscard]] Result<void> create_files(const std::string& dump);

  AppendOnly::Parts parts_;
  AofFiles& files_;
  RewriteRunner& rewriter_;
  AofLoader loading_;
  // This is the manifest found at startup, if its files do not match the dataset and must be replaced.
  std::optional<append_only::Manifest> replaced_;
  std::string secret_;  // This is the token in the checksum records of the last file loaded.
  std::string edit_line_;
};

}  // namespace skein
