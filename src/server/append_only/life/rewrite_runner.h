// Executes the actions that the RewriteMachine requests, and reports back the results of the snapshot,
// the AOF writer and the job thread. All decisions are made in skein/append_only/rewrite_machine.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include <skein/append_only/rewrite_machine.h>
#include <skein/server/append_only/append_only.h>

#include "incr_file.h"

namespace skein {

class AofFiles;

class RewriteRunner {
 public:
  // `changed` is called when an AOF error starts or stops causing writes to be refused.
  RewriteRunner(const AppendOnly::Parts& parts, AofFiles& files, std::function<void()> changed);

  [[nodiscard]] append_only::RewriteMachine& machine() { return machine_; }
  [[nodiscard]] const append_only::RewriteMachine& machine() const { return machine_; }
  [[nodiscard]] append_only::RewriteInputs facts() const;
  append_only::RewriteReply run(append_only::RewritePlan plan);
  // Like `run`, but returns only success or an error.
  [[nodiscard]] Result<void> try_run(append_only::RewritePlan plan);
  // Executes one action of a plan. It is public so that run_plan can call it.
  void carry_out(const append_only::RewriteEffect& effect, append_only::RewriteResults& found);

  // Returns the manifest on disk if an operator has replaced the AOF while the server was writing it, for
  // example with a backup or an edited file. Otherwise returns nullopt.
  [[nodiscard]] std::optional<append_only::Manifest> find_foreign_files() const;
  // Preserves a copy of any files that find_foreign_files reports, before the server replaces them.
  void keep_foreign_files();

 private:
  class Effects;

  AppendOnly::Parts parts_;
  AofFiles& files_;
  std::function<void()> changed_;
  append_only::RewriteMachine machine_;
  // This holds a newly created incremental file until a later action passes it to the AOF writer.
  std::unique_ptr<IncrFile> made_;
  // While the AOF is off, this is the fingerprint of the files as this server last wrote them.
  std::uint64_t own_files_ = 0;
};

}  // namespace skein
