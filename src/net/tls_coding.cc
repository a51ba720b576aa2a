#include "tls_coding.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <asio/error.hpp>

#include <skein/base/clock.h>

namespace skein {

namespace {

constexpr std::size_t kReceivedAtOnce = 64 * 1024;
// Limits the work of one read: even a tiny TLS record costs half a microsecond, and 64 KiB can hold 2,800 of
// them.
constexpr int kRecordsPerRead = 32;
// This many bytes are encrypted per send. A larger value saves system calls, but the connection has to buffer
// whatever the socket does not accept.
constexpr std::size_t kEncryptBatch = 4 * kRecordContent;
constexpr std::size_t kWrittenAtOnce = 1024 * 1024;
// These constants rate limit TLS records that carry no data. Most such records are key updates, each of which
// costs as much CPU as twenty data records. A normal peer sends a key update every few gigabytes, plus a few
// session tickets at the start. The limit is one empty record per second, with bursts of eight, plus one
// after each kBytesForEmptyRecord bytes of data.
constexpr seconds kEmptyRecordsAtOnce{8};
constexpr std::size_t kBytesForEmptyRecord = 1024 * 1024;

// All connections of a thread share these buffers, so their contents are valid only within one call.
struct Scratch {
  // Reserve the full size now, because a later allocation would evict keys on a server that is at maxmemory.
  Scratch() { ciphertext.reserve(kEncryptBatch + kLongestRecord); }

  std::array<char, kLongestRecord + kReceivedAtOnce> received;
  std::array<char, kRecordContent> gathered;
  std::string ciphertext;
};

Scratch& scratch() {
  thread_local const auto memory = std::make_unique<Scratch>();
  return *memory;
}

void free_text(std::string& text) { std::string().swap(text); }

// Splits and joins the caller's output buffers into the payloads of TLS records.
class RecordPayloads {
 public:
  RecordPayloads(std::span<const std::string_view> pieces, std::size_t skipped) : pieces_(pieces) {
    while (skipped > 0) skipped -= take(skipped).size();
  }

  // Returns the next payload, or an empty view at the end. Small pieces are gathered in `buffer`; a piece
  // that fills a record, or is the last one, is not copied.
  std::string_view next(std::span<char, kRecordContent> buffer) {
    std::string_view piece = take(buffer.size());
    if (piece.size() == buffer.size() || pieces_.empty()) return piece;
    std::size_t size = 0;
    for (; !piece.empty(); piece = take(buffer.size() - size))
      size += piece.copy(buffer.data() + size, piece.size());
    return {buffer.data(), size};
  }

 private:
  std::string_view take(std::size_t most) {
    while (current_.empty() && !pieces_.empty()) {
      current_ = pieces_.front();
      pieces_ = pieces_.subspan(1);
    }
    const std::string_view taken = current_.substr(0, most);
    current_.remove_prefix(taken.size());
    return taken;
  }

  std::string_view current_;
  std::span<const std::string_view> pieces_;  // The pieces that follow `current_`.
};

}  // namespace

bool TlsCoding::has_hidden_bytes() const {
  return session_->has_rest_of_record() || has_ended_ || failure_ || whole_record(kept()) != 0;
}

std::size_t TlsCoding::read(ByteStream& stream, std::span<char> into, asio::error_code& error) {
  std::size_t got = 0;
  if (has_hidden_bytes()) {
    std::string_view ciphertext = kept();
    got = decrypt_records(ciphertext, into);
    kept_from_ = kept_.size() - ciphertext.size();
  } else {
    char* const buffer = scratch().received.data();
    const std::size_t before = kept().copy(buffer, kLongestRecord);
    const std::size_t wanted = std::clamp(into.size(), kLongestRecord, kReceivedAtOnce);
    const std::size_t came = stream.read_plain({buffer + before, wanted}, {}, error);
    if (came == 0) return 0;
    got = decode({buffer, before + came}, into);
  }
  if (kept_from_ != 0 && kept_from_ == kept_.size()) {
    free_text(kept_);
    kept_from_ = 0;
  }
  error = kNoError;
  if (got == 0 && !has_ended_) error = failure_ ? failure_ : asio::error::would_block;
  return got;
}

std::size_t TlsCoding::decode(std::string_view received, std::span<char> into) {
  const std::size_t got = decrypt_records(received, into);
  if (!received.empty() || !kept_.empty()) std::string(received).swap(kept_);
  kept_from_ = 0;
  return got;
}

bool TlsCoding::encode(std::string_view piece, std::string& coded) {
  if (piece.size() > kRecordContent || session_->encrypt(piece, coded)) return false;
  unreported_ = piece.size();
  return true;
}

std::size_t TlsCoding::on_sent(std::string_view coded, std::size_t sent) {
  if (sent < coded.size()) unsent_ = coded.substr(sent);
  return count_written(sent);
}

std::size_t TlsCoding::decrypt_records(std::string_view& ciphertext, std::span<char> into) {
  std::size_t got = 0;
  for (int i = 0; i < kRecordsPerRead && got < into.size() && !has_ended_ && !failure_; ++i) {
    const std::size_t size = session_->has_rest_of_record() ? 0 : whole_record(ciphertext);
    if (size == 0 && !session_->has_rest_of_record()) break;
    const std::string_view record = ciphertext.substr(0, size);
    const TlsSession::Decrypted opened = session_->decrypt(record, into.subspan(got), unsent_);
    ciphertext.remove_prefix(size);
    got += opened.bytes;
    recent_bytes_ += opened.bytes;
    if (opened.bytes != 0) [[likely]]
      continue;
    has_ended_ = opened.is_end;
    failure_ = opened.error;
    if (has_ended_ || failure_) break;
    // One empty fragment between two records with data does not count against the rate limit.
    if (session_->is_empty_fragment(record) && std::exchange(recent_bytes_, 0) > 0) continue;
    note_empty_record();
    break;
  }
  return got;
}

// Fails the connection if the peer sends too many records without data. This also limits the alerts that
// OpenSSL queues in response.
void TlsCoding::note_empty_record() {
  if (std::exchange(recent_bytes_, 0) >= kBytesForEmptyRecord) return;
  const MonoTime now = read_boot_clock();
  empty_records_until_ = std::max(empty_records_until_, now) + seconds{1};
  const bool is_backlogged = unsent_.size() > 2 * kEncryptBatch;
  if (empty_records_until_ - now > kEmptyRecordsAtOnce || is_backlogged)
    failure_ = std::make_error_code(std::errc::protocol_error);
}

std::size_t TlsCoding::send_unsent(ByteStream& stream, asio::error_code& error) {
  const std::string_view all = unsent_;
  const std::size_t sent = stream.write_plain({&all, 1}, error);
  sent == all.size() ? free_text(unsent_) : void(unsent_.erase(0, sent));
  return sent;
}

// The last byte is not reported as written until the socket has accepted all ciphertext. Otherwise the caller
// might close the stream too early.
std::size_t TlsCoding::count_written(std::size_t most) {
  const std::size_t held_back = unsent_.empty() || unreported_ == 0 ? 0 : 1;
  const std::size_t written = std::min(most, unreported_ - held_back);
  unreported_ -= written;
  return written;
}

std::size_t TlsCoding::write(ByteStream& stream, std::span<const std::string_view> pieces,
                             asio::error_code& error) {
  std::size_t offered = 0;
  for (const std::string_view piece : pieces) offered += piece.size();
  error = kNoError;
  std::size_t sent = unsent_.empty() ? 0 : send_unsent(stream, error);
  std::size_t written = count_written(unsent_.empty() ? offered : std::min(offered, sent));
  RecordPayloads contents(pieces, written);
  Scratch& memory = scratch();
  while (unsent_.empty() && written < std::min(offered, kWrittenAtOnce)) {
    memory.ciphertext.clear();
    while (unreported_ < kEncryptBatch && written + unreported_ < offered) {
      const std::string_view content = contents.next(memory.gathered);
      if (const std::error_code failed = session_->encrypt(content, memory.ciphertext)) {
        error = failed;
        return 0;
      }
      unreported_ += content.size();
    }
    const std::string_view ciphertext = memory.ciphertext;
    sent = stream.write_plain({&ciphertext, 1}, error);
    written += on_sent(ciphertext, sent);
  }
  if (error && !would_block(error)) return 0;
  error = written == 0 && offered != 0 ? asio::error::would_block : kNoError;
  return written;
}

// Sends close_notify without blocking. Without it, clients treat the disconnect as a truncation attack.
void TlsCoding::end(ByteStream& stream) {
  if (unreported_ != 0) return;
  session_->send_close_notify(unsent_);
  asio::error_code ignored;
  if (!unsent_.empty()) send_unsent(stream, ignored);
}

}  // namespace skein
