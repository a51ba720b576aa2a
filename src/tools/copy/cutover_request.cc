#include "cutover_request.h"

#include <utility>

#include <skein/base/text.h>

namespace skein::copy {

void CutoverRequest::on_signal(MonoTime now) {
  is_forced_ = is_forced_ || made_at_ || is_held_;
  made_at_ = now;
  has_asked_ = false;
}

std::string_view CutoverRequest::on_line(std::string_view line, bool may_have_workers, MonoTime now) {
  const auto words = split_words(line);
  if (words && words->empty() && !has_asked_) return "";
  const std::string word = words && words->size() == 1 ? to_lower(words->front()) : "";
  if (std::exchange(has_asked_, false)) {
    if (word != "yes" && word != "y")
      return "The cutover is not requested. Stop the workers, and then type cutover again";
  } else if (is_pending()) {
    if (word != "force")
      return "The cutover is already requested. Type force to cut over although workers run";
    is_forced_ = true;
  } else if (word != "cutover") {
    return "Type cutover and press Enter to cut over, or press Ctrl-C to stop the copy";
  } else if (may_have_workers) {
    has_asked_ = true;
    return "The source has run pop commands, so it may have job workers. The cutover would lose or repeat their running jobs.\n"
           "Are all workers stopped? Type yes or no";
  }
  made_at_ = now;
  return "";
}

bool CutoverRequest::lapse(MonoTime now) {
  if (is_permanent_ || !made_at_ || now - *made_at_ < kLifetime) return false;
  *this = CutoverRequest(false);
  return true;
}

}  // namespace skein::copy
