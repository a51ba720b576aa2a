// The order in which a base that a child has written becomes part of the folder.
//
// A small machine of its own, as the job thread runs it from beginning to end without the node's thread.
// After a kill between any two steps the manifest on the disk names only files that are there.
#pragma once

#include <cstdint>
#include <utility>

#include <skein/append_only/manifest.h>
#include <skein/base/result.h>

namespace skein::append_only {

class BaseInstall {
 public:
  enum class Step : std::uint8_t {
    kRenameBase,           // from the child's path to its name in manifest()
    kWriteManifest,        // the new base counts from here on
    kRemoveUnnamedBase,    // after a failure, unless the manifest on the disk names it after all
    kRemoveHistory,        // of manifest()
    kWriteWithoutHistory,  // a failure does no harm: history need not exist
    kDone,
  };

  BaseInstall(Manifest next, bool keeps_history)
      : manifest_(std::move(next)), keeps_history_(keeps_history) {}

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
