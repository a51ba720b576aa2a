// Carries out the effects of the RewriteMachine, and tells it what the child, the appender and the job thread
// have done. Decides nothing: see skein/append_only/rewrite_machine.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include <skein/append_only/rewrite_machine.h>
#include <skein/server/append_only/append_only.h>

#include "increment.h"

namespace skein {

class LiveFiles;

class Rewriting {
 public:
  // `changed`: writes are refused from now on, or no longer.
  Rewriting(const AppendOnly::Parts& parts, LiveFiles& files, std::function<void()> changed);

  [[nodiscard]] append_only::RewriteMachine& machine() { return machine_; }
  [[nodiscard]] const append_only::RewriteMachine& machine() const { return machine_; }
  [[nodiscard]] append_only::RewriteFacts facts() const;
  append_only::RewriteReply run(append_only::RewritePlan plan);
  // As `run`, for a caller that knows success and failure alone.
  [[nodiscard]] Result<void> try_to(append_only::RewritePlan plan);
  // For run_plan.
  void carry_out(const append_only::RewriteEffect& effect, append_only::RewriteFindings& found);

  // A backup, or an edited file, that somebody has put in the place of the files while they are written.
  [[nodiscard]] std::optional<append_only::Manifest> put_there() const;
  // Keeps a copy of such files, which are about to be replaced.
  void keep_put_there();

 private:
  class Effects;

  AppendOnly::Parts parts_;
  LiveFiles& files_;
  std::function<void()> changed_;
  append_only::RewriteMachine machine_;
  std::unique_ptr<Increment> made_;  // between MakeIncrement and the effect that writes to it
  std::uint64_t own_files_ = 0;      // their fingerprint, when they were written last and the file was off
};

}  // namespace skein
