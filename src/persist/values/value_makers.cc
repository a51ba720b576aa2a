#include "value_makers.h"

#include <pthread.h>

#include <algorithm>

#include <skein/base/quiet_thread.h>

namespace skein::rdb {

namespace {

// A smaller batch would probably be finished before the helper thread wakes up.
constexpr std::size_t kWorthHelp = 64;
// A thread claims this many records at a time, to reduce contention.
constexpr std::size_t kShare = 16;

}  // namespace

void ValueMaker::begin(const TypeRow& type, const ValueTarget& target) {
  if (type.from_string != nullptr) return value_.begin(type.from_string, target);
  auto& builder = builders_[type.type];
  if (builder == nullptr) builder = type.make_builder();
  value_.begin(type.shape, *builder, target);
}

void ValueMaker::make(KeyRecord& record) {
  if (record.is_made) return;
  record.is_made = true;
  begin(*record.type, record.target);
  if (value_.go_on(record.bytes, true) != ValueReader::Look::kWhole) {
    record.problem = value_.problem();
    return;
  }
  record.is_empty = value_.is_empty();
  record.losses.add(value_.losses());
  if (record.target.keep && !record.is_empty) record.entry = value_.finish();
}

ValueMakers::~ValueMakers() {
  if (!helper_.joinable()) return;
  state_.store(kEnding);
  state_.notify_one();
  helper_.join();
}

void ValueMakers::begin(std::vector<KeyRecord>& records) {
  records_ = &records;
  next_.store(0, std::memory_order_relaxed);
  has_help_ = may_have_help_ && records.size() >= kWorthHelp;
  if (!has_help_) return;
  if (!helper_.joinable()) helper_ = start_quiet_thread([this] { help(); });
  state_.store(kOffered);
  state_.notify_one();
}

void ValueMakers::finish() {
  make_some(own_);
  if (!has_help_) return;
  std::uint32_t state = kOffered;
  if (state_.compare_exchange_strong(state, kIdle)) return;
  while ((state = state_.load()) == kWorking) state_.wait(state);
}

void ValueMakers::make_some(ValueMaker& maker) {
  for (;;) {
    const std::size_t first = next_.fetch_add(kShare, std::memory_order_relaxed);
    const std::size_t end = std::min(first + kShare, records_->size());
    if (first >= end) return;
    for (std::size_t i = first; i < end; ++i) maker.make((*records_)[i]);
  }
}

void ValueMakers::help() {
  pthread_setname_np(pthread_self(), "skein-loading");
  ValueMaker maker;
  for (;;) {
    std::uint32_t state = kOffered;
    if (state_.compare_exchange_strong(state, kWorking)) {
      make_some(maker);
      state_.store(kIdle);
      state_.notify_one();
    } else if (state == kEnding) {
      return;
    } else {
      state_.wait(state);
    }
  }
}

}  // namespace skein::rdb
