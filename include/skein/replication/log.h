// The replication stream of this node as bytes, held once: the recent tail (the backlog) and
// what replicas have still to be sent are the same blocks.
//
// As primary the node appends its effects, as replica its primary's bytes unchanged. A reader keeps a place;
// blocks live until no reader and no backlog needs them. Other code decides which replica may read, and how
// far it may lag behind.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/assert.h>
#include <skein/base/ids.h>
#include <skein/replication/replica_only_ranges.h>

namespace skein {

class ReplicationLog {
 public:
  // A place in the stream that keeps everything from there on. Must not outlive the log.
  class Reader {
   public:
    Reader(Reader&& other) noexcept;
    Reader& operator=(Reader&& other) noexcept;
    ~Reader();
    [[nodiscard]] ReplOffset at() const { return at_; }
    // Bytes between its place and the end.
    [[nodiscard]] std::size_t behind() const;
    // Up to `limit` pieces from its place on; they stay where they are until the reader moves on.
    void pieces(std::size_t limit, std::vector<std::string_view>& into) const;
    // Moves the reader on by the `bytes` that it has taken.
    void advance(std::size_t bytes);
    // Returns the highest offset at which any reader of this log has started.
    [[nodiscard]] ReplOffset latest_start() const { return log_->latest_start_; }

   private:
    friend class ReplicationLog;
    Reader(ReplicationLog& log, ReplOffset at);
    void leave();
    ReplicationLog* log_ = nullptr;
    ReplOffset at_;
  };

  // `backlog` bytes of the past are kept while the log is open, in whole blocks: at least that many.
  explicit ReplicationLog(std::size_t backlog);
  ~ReplicationLog();
  ReplicationLog(const ReplicationLog&) = delete;
  ReplicationLog& operator=(const ReplicationLog&) = delete;

  // An open log keeps a backlog. Opening one begins it, empty, at the end. A closed one
  // counts what is appended and keeps only what readers need.
  void open();
  void close();
  [[nodiscard]] bool is_open() const { return open_; }
  // Continues the stream at `at`, for data that has come from a file or a full sync. The backlog then holds
  // `past`, which is the stream just before that offset. There must be no readers.
  void restart(ReplOffset at, std::string_view past = {});
  void set_backlog(std::size_t bytes);
  // Keeps this many bytes if the backlog is smaller. The excess counts as memory beyond the backlog.
  // One call frees at most 16 MiB, so repeat it periodically.
  void set_reserve(std::size_t bytes);
  // Also keeps the stream from `offset` on, up to kMaxUncommitted bytes. A synchronous node passes the
  // commit offset, because any member may lack the writes after it when it reconnects.
  void keep_from(std::optional<ReplOffset> offset) { kept_from_ = offset; }
  static constexpr std::int64_t kMaxUncommitted = std::int64_t{64} << 20;

  [[nodiscard]] ReplOffset end() const { return end_; }
  // The first byte kept for those who come back, as an offset before it; `end` when there is none.
  [[nodiscard]] ReplOffset backlog_start() const;
  [[nodiscard]] std::size_t backlog_length() const {
    return static_cast<std::size_t>(end_ - backlog_start());
  }
  [[nodiscard]] std::size_t backlog_limit() const { return backlog_; }
  // Whether a reader may begin there.
  [[nodiscard]] bool holds(ReplOffset at) const { return open_ && at >= backlog_start() && at <= end_; }
  [[nodiscard]] Reader read_from(ReplOffset at);  // `at` is held, or the end
  [[nodiscard]] std::size_t readers() const { return readers_.size(); }

  // Where to note what of the stream is for replicas alone; null: nobody asks.
  void note_asides_in(ReplicaOnlyRanges* asides) { asides_ = asides; }
  [[nodiscard]] ReplicaOnlyRanges* asides() const { return asides_; }

  // Records that the stream changes no data between these offsets. Ranges must be given in order.
  void note_no_writes(ReplOffset begin, ReplOffset end);
  // Returns an offset after which the stream is known to have no writes.
  [[nodiscard]] ReplOffset last_write() const { return no_writes_until_ == end_ ? no_writes_from_ : end_; }
  // Records that no client has caused the changes between these offsets.
  void note_no_client_writes(ReplOffset begin, ReplOffset end) {
    if (begin == idle_until_) idle_until_ = end;
  }
  // Returns whether a client may have written since the last restart().
  [[nodiscard]] bool has_client_writes() const { return idle_until_ != end_; }

  void append(std::string_view bytes);
  // Room in the block that is being filled, for a caller that can write there at once; null when it has less.
  // Bytes written there are in the log once `grow` has been told of them.
  [[nodiscard]] char* room(std::size_t bytes) {
    if (blocks_.empty() || kBlock - blocks_.back().size < bytes || (!open_ && readers_.empty()))
      return nullptr;
    return blocks_.back().bytes.get() + blocks_.back().size;
  }
  void grow(std::size_t bytes) {
    SKEIN_ASSERT(!blocks_.empty() && bytes <= kBlock - blocks_.back().size);
    blocks_.back().size += bytes;
    end_ = end_ + static_cast<std::int64_t>(bytes);
  }

  // Bytes in blocks, what is beyond the backlog for slow readers included.
  [[nodiscard]] std::size_t memory() const;
  // The part of it that only slow readers keep.
  [[nodiscard]] std::size_t memory_beyond_backlog() const;

 private:
  struct Block {
    ReplOffset start;
    std::size_t size = 0;
    std::unique_ptr<char[]> bytes;
  };
  static constexpr std::size_t kBlock = 16 * 1024;
  static constexpr std::size_t kBlockMemory = kBlock + sizeof(Block);

  [[nodiscard]] std::size_t block_of(ReplOffset at) const;
  void begin_block();
  void trim();

  std::size_t backlog_;
  std::size_t reserve_ = 0;
  bool open_ = false;
  ReplOffset end_;
  ReplOffset opened_at_;  // nothing before it is in the backlog
  std::optional<ReplOffset> kept_from_;
  ReplOffset latest_start_;
  ReplOffset no_writes_from_;
  ReplOffset no_writes_until_;
  ReplOffset idle_until_;
  std::deque<Block> blocks_;
  std::vector<Reader*> readers_;
  ReplicaOnlyRanges* asides_ = nullptr;
};

}  // namespace skein
