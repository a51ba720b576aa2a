#include <skein/session/session.h>

#include <skein/base/memory.h>

namespace skein {

std::size_t OwnedCall::memory() const {
  const std::size_t in_place = std::string().capacity();
  std::size_t sum = arguments.empty() ? 0 : allocation_size(arguments.capacity() * sizeof(std::string));
  for (const std::string& argument : arguments) {
    if (argument.capacity() > in_place) sum += allocation_size(argument.capacity() + 1);
  }
  return sum;
}

void Session::begin_transaction() {
  transaction = std::make_unique<Transaction>();
  shut(gate::kMulti, true);
}

void Session::end_transaction() {
  transaction.reset();
  shut(gate::kMulti, false);
}

void Session::begin_asking() {
  asking = true;
  asked_again = true;
  shut(gate::kOneShot, true);
}

void Session::end_asking() {
  if (asked_again || transaction != nullptr) return;
  asking = false;
  shut(gate::kOneShot, false);
}

Output& Session::begin_push() {
  if (peer_ != nullptr) peer_->expect_push();
  if (pushes_held_ == 0) return output_;
  if (late_pushes_ == nullptr) {
    late_pushes_ = std::make_unique<Output>();
    late_pushes_->set_bound(output_.bound());
  }
  return *late_pushes_;
}

void Session::release_pushes() {
  if (--pushes_held_ != 0 || late_pushes_ == nullptr) return;
  const auto late = std::move(late_pushes_);
  late->for_each_piece(SIZE_MAX, [this](std::string_view piece) { output_.append(piece); });
  if (late->has_passed_bound()) output_.end_at(late->passed_at());
}

void Session::set_reply_mode(ReplyMode mode) {
  reply_mode = mode;
  shut(gate::kReplyMode, mode != ReplyMode::kOn);
  writer_.set_muted(mode == ReplyMode::kOff || mode == ReplyMode::kSkipping);
}

void Session::begin_reply() {
  if (reply_mode == ReplyMode::kSkipNext) set_reply_mode(ReplyMode::kSkipping);
}

void Session::end_reply() {
  if (reply_mode == ReplyMode::kSkipping) set_reply_mode(ReplyMode::kOn);
}

}  // namespace skein
