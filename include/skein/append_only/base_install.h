// The steps that install a newly written base file in the AOF directory. This is a separate state machine
// because a background thread runs it to completion without the main thread. If the process is killed between
// any two steps, the manifest on disk lists only files that exist.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include <skein/append_only/manifest.h>
#include <skein/base/result.h>

namespace skein::append_only {

class BaseInstall {
 public:
  enum class Step : std::uint8_t {
    kRenameBase,     // Rename the snapshot's temporary file to its name in manifest().
    kWriteManifest,  // Write the manifest, which commits the new base file.
    // After a failure, delete the new base file unless the manifest on disk lists it.
    kRemoveUnlistedBase,
    kRemoveHistory,  // Delete the obsolete (history) files that manifest() lists.
    // Write the manifest without the history entries. A failure is harmless, because history files need not
    // exist.
    kWriteWithoutHistory,
    kDone,
  };

  BaseInstall(Manifest next, bool keeps_history)
      : manifest_(std::move(next)), keeps_history_(keeps_history) {}

  // Must be called before the first step.
  void set_base_digest(std::optional<FileDigest> digest) { manifest_.set_digest(*manifest_.base(), digest); }

  [[nodiscard]] Step step() const { return step_; }
  void on_step_done(const Result<void>& outcome);

  [[nodiscard]] const Manifest& manifest() const { return manifest_; }
  [[nodiscard]] const Result<void>& outcome() const { return outcome_; }

 private:
  [[nodiscard]] Step step_after_success() const;

  Manifest manifest_;
  bool keeps_history_;
  Step step_ = Step::kRenameBase;
  Result<void> outcome_;
};

}  // namespace skein::append_only
