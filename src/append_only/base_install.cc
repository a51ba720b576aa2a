#include <skein/append_only/base_install.h>

namespace skein::append_only {

void BaseInstall::on_step_done(const Result<void>& outcome) {
  if (!outcome && (step_ == Step::kRenameBase || step_ == Step::kWriteManifest)) {
    outcome_ = outcome;
    step_ = Step::kRemoveUnlistedBase;
    return;
  }
  if (step_ == Step::kRemoveHistory) manifest_.forget_history();
  step_ = step_after_success();
}

BaseInstall::Step BaseInstall::step_after_success() const {
  switch (step_) {
    case Step::kRenameBase: return Step::kWriteManifest;
    case Step::kWriteManifest:
      return keeps_history_ || manifest_.history().empty() ? Step::kDone : Step::kRemoveHistory;
    case Step::kRemoveHistory: return Step::kWriteWithoutHistory;
    case Step::kRemoveUnlistedBase:
    case Step::kWriteWithoutHistory:
    case Step::kDone: break;
  }
  return Step::kDone;
}

}  // namespace skein::append_only
