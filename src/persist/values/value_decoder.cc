#include "value_decoder.h"

#include <pthread.h>

#include <algorithm>

#include <skein/base/quiet_thread.h>

namespace skein::rdb {

namespace {

// The helper thread is used only for batches of at least this many records. A smaller batch would probably be
// finished before that thread wakes up.
constexpr std::size_t kMinParallelBatch = 64;
// A thread claims this many records at a time, to reduce contention.
constexpr std::size_t kDecodeChunk = 16;

}  // namespace

void ValueDecoder::begin(const TypeRow& type, const ValueTarget& target) {
  if (type.from_string != nullptr) return value_.begin(type.from_string, target);
  auto& builder = builders_[type.type];
  if (builder == nullptr) builder = type.make_builder();
  value_.begin(type.shape, *builder, target);
}

void ValueDecoder::decode(KeyRecord& record) {
  if (record.is_decoded) return;
  record.is_decoded = true;
  begin(*record.type, record.target);
  if (value_.go_on(record.bytes, true) != ValueReader::Look::kWhole) {
    record.problem = value_.problem();
    return;
  }
  record.is_empty = value_.is_empty();
  record.losses.add(value_.losses());
  if (record.target.keep && !record.is_empty) record.entry = value_.finish();
}

ParallelDecoder::~ParallelDecoder() {
  if (!helper_.joinable()) return;
  state_.store(kStopping);
  state_.notify_one();
  helper_.join();
}

void ParallelDecoder::begin(std::vector<KeyRecord>& records) {
  records_ = &records;
  next_.store(0, std::memory_order_relaxed);
  uses_helper_ = can_use_helper_ && records.size() >= kMinParallelBatch;
  if (!uses_helper_) return;
  if (!helper_.joinable()) {
    auto started = start_quiet_thread([this] { run_helper(); });
    // Without a helper, finish() decodes all records.
    uses_helper_ = can_use_helper_ = started.has_value();
    if (!started) return;
    helper_ = std::move(*started);
  }
  state_.store(kOffered);
  state_.notify_one();
}

void ParallelDecoder::finish() {
  decode_chunks(own_);
  if (!uses_helper_) return;
  std::uint32_t state = kOffered;
  if (state_.compare_exchange_strong(state, kIdle)) return;
  while ((state = state_.load()) == kWorking) state_.wait(state);
}

void ParallelDecoder::decode_chunks(ValueDecoder& decoder) {
  for (;;) {
    const std::size_t first = next_.fetch_add(kDecodeChunk, std::memory_order_relaxed);
    const std::size_t end = std::min(first + kDecodeChunk, records_->size());
    if (first >= end) return;
    for (std::size_t i = first; i < end; ++i) decoder.decode((*records_)[i]);
  }
}

void ParallelDecoder::run_helper() {
  pthread_setname_np(pthread_self(), "skein-loading");
  ValueDecoder decoder;
  for (;;) {
    std::uint32_t state = kOffered;
    if (state_.compare_exchange_strong(state, kWorking)) {
      decode_chunks(decoder);
      state_.store(kIdle);
      state_.notify_one();
    } else if (state == kStopping) {
      return;
    } else {
      state_.wait(state);
    }
  }
}

}  // namespace skein::rdb
