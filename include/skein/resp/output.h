// Bytes on their way to one client: a chain of blocks, written once and sent by reference.
//
// An empty output holds no memory. Blocks start small and grow, so that a reply to one
// request touches little memory and a long pipeline's replies leave in few pieces. Their
// addresses stay until they have been consumed, so a pending write may refer to them.
//
// An output may have a bound. A write that passes it ends the output: everything is dropped, and anything
// written afterwards goes nowhere, so that a command runs to its end without holding a reply that nobody will
// be sent. So does a lack of memory: it costs this client its reply, and nobody else.
//
// A large stored value need not be copied: it is lent by the keyspace, sent from where it lies, and only what
// the socket did not take is copied (`copy_loans`), before any other command runs. A text that many outputs
// send (a published message) is kept once for all of them.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include <skein/resp/shared_text.h>

namespace skein {

// Is notified when an output takes more memory, so that a limit can act in the middle of a command.
class OutputObserver {
 public:
  // `bytes` is an estimate. The observer may call `end_at` on any output, including the one that grew.
  virtual void on_output_grown(std::size_t bytes) = 0;

 protected:
  ~OutputObserver() = default;
};

class Output {
 public:
  Output() = default;
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;
  Output(Output&& other) noexcept { swap(other); }
  Output& operator=(Output&& other) noexcept {
    Output(std::move(other)).swap(*this);
    return *this;
  }
  ~Output() {
    clear();
    free_scrap();
  }

  void swap(Output& other) noexcept {
    std::swap(head_, other.head_);
    std::swap(tail_, other.tail_);
    std::swap(cursor_, other.cursor_);
    std::swap(end_, other.end_);
    std::swap(sent_, other.sent_);
    std::swap(full_, other.full_);
    std::swap(bound_, other.bound_);
    std::swap(memory_asked_at_, other.memory_asked_at_);
    std::swap(passed_at_, other.passed_at_);
    std::swap(scrap_, other.scrap_);
    std::swap(was_large_, other.was_large_);
    std::swap(lending_, other.lending_);
    std::swap(loans_, other.loans_);
    std::swap(own_, other.own_);
    std::swap(shared_blocks_, other.shared_blocks_);
  }

  // Null removes the observer. It stays with this object when the contents are moved or swapped.
  void set_observer(OutputObserver* observer) { observer_ = observer; }
  // How much may wait here, as from now; 0: any amount. Looked at when a block is full, so that up to
  // a block more may be held, or the rest of a shared text.
  void set_bound(std::size_t bytes) { bound_ = bytes; }
  [[nodiscard]] std::size_t bound() const { return bound_; }
  // The bound was passed, or there was no memory: what there was is lost, and the owner of the bytes has to
  // be told otherwise.
  [[nodiscard]] bool has_passed_bound() const { return passed_at_ != 0; }
  // How much was held, or wanted, when it was passed.
  [[nodiscard]] std::size_t passed_at() const { return passed_at_; }
  // Ends the output: bytes that were to follow pass the bound, or there is no memory for them.
  void end_at(std::size_t size);

  // Whether `size` bytes go into the block that is being filled.
  [[nodiscard]] bool has_room(std::size_t size) const {
    return static_cast<std::size_t>(end_ - cursor_) >= size;
  }
  // Room for `size` bytes in one piece; what was written is told with `commit`.
  char* reserve(std::size_t size) {
    if (!has_room(size)) [[unlikely]]
      add_block(size);
    return cursor_;
  }
  void commit(char* new_end) { cursor_ = new_end; }

  void append(std::string_view bytes) {
    // Not even an empty text is copied to an output that has no block yet.
    if (bytes.size() < static_cast<std::size_t>(end_ - cursor_)) [[likely]] {
      std::memcpy(cursor_, bytes.data(), bytes.size());
      cursor_ += bytes.size();
      return;
    }
    append_in_pieces(bytes);
  }
  // Values from this size on are lent, while `set_lending` allows it.
  static constexpr std::size_t kLent = 16 * 1024;
  void set_lending(bool on) { lending_ = on; }
  // As append; `bytes` stay valid and unchanged until `copy_loans`.
  void append_stored(std::string_view bytes) {
    lending_&& bytes.size() >= kLent&& passed_at_ == 0 ? lend(bytes) : append(bytes);
  }
  // Shorter texts are copied where they follow something else: a piece of its own costs more than they do.
  static constexpr std::size_t kShared = 1024;
  // The text from `from` on. A part that directly follows the last one in the shared text, too, makes one
  // piece with it.
  void append_shared(const SharedText& shared, std::size_t from = 0) {
    const std::string_view bytes = std::string_view(shared.text()).substr(from);
    // Inside a text nothing else can end.
    if (from != 0 && cursor_ == bytes.data()) [[likely]] {
      cursor_ += bytes.size();
      end_ = cursor_;
      return;
    }
    const bool is_worth_it = tail_ == nullptr || bytes.size() >= kShared;
    if (is_worth_it && passed_at_ == 0) {
      share(shared, bytes);
    } else {
      append(bytes);
    }
  }
  [[nodiscard]] bool has_loans() const { return loans_; }
  // Copies what has been lent and not consumed.
  void copy_loans();

  [[nodiscard]] std::size_t size() const {
    return tail_ == nullptr ? 0 : full_ + static_cast<std::size_t>(cursor_ - tail_->bytes) - sent_;
  }
  [[nodiscard]] bool empty() const { return size() == 0; }

  // Returns the current write position for `bytes_since`. Unlike `size`, it takes only one load.
  [[nodiscard]] const char* mark() const { return cursor_; }
  // Returns the number of bytes written since `mark` was taken, as far as they have not been consumed.
  [[nodiscard]] std::size_t bytes_since(const char* mark) const;
  // Returns true if the output has grown to kLargeSize since `update_large` last found it smaller.
  static constexpr std::size_t kLargeSize = std::size_t{64} * 1024;
  [[nodiscard]] bool was_large() const { return was_large_; }
  void update_large() { was_large_ = size() >= kLargeSize; }

  [[nodiscard]] bool is_one_piece() const { return head_ == tail_; }
  // The memory allocated for this output: its blocks, full or not, and its part of shared texts. Known
  // without a look at them where nothing is shared.
  [[nodiscard]] std::size_t memory() const { return shared_blocks_ == 0 ? own_ : own_ + shared_memory(); }

  // Calls visit(std::string_view) for the pieces not yet consumed, at most `limit` of them.
  template <typename Visit>
  void for_each_piece(std::size_t limit, Visit&& visit) const {
    std::size_t skip = sent_;
    for (const Block* block = head_; block != nullptr && limit > 0; block = block->next, --limit) {
      const std::size_t used =
          block == tail_ ? static_cast<std::size_t>(cursor_ - block->bytes) : block->used;
      if (used > skip) visit(std::string_view{block->bytes + skip, used - skip});
      skip = 0;
    }
  }
  // The first `count` bytes have been sent.
  void consume(std::size_t count);
  // Everything, sent or not. An output that has passed its bound stays ended.
  void clear();
  // The bytes as one string, for tests and for outputs that are no connection's.
  [[nodiscard]] std::string str() const;

 private:
  struct Block {
    Block* next;
    std::size_t room;   // bytes behind this header
    std::size_t used;   // set when the block is no longer the tail
    const char* bytes;  // behind this header; elsewhere when they are lent or shared
    SharedText shared;  // that they are in, if they are
    // Bytes of its allocation before this header, which `lend` has left to earlier blocks; kGuest in those.
    std::size_t ahead = 0;
    [[nodiscard]] char* data() { return reinterpret_cast<char*>(this + 1); }
    [[nodiscard]] bool is_lent() const { return bytes != reinterpret_cast<const char*>(this + 1) && !shared; }
  };

  static constexpr std::size_t kGuest = SIZE_MAX;

  Block* make_block(std::size_t size);
  void free_block(Block* block);
  [[nodiscard]] std::size_t shared_memory() const;
  void add_block(std::size_t at_least);
  // Returns false if the observer has ended this output.
  bool report_growth(std::size_t bytes);
  void link(Block* block);
  void lend(std::string_view bytes);
  void share(const SharedText& shared, std::string_view bytes);
  void append_in_pieces(std::string_view bytes);
  void free_head();
  void open_scrap(std::size_t at_least);
  void free_scrap();

  Block* head_ = nullptr;
  Block* tail_ = nullptr;
  char* cursor_ = nullptr;
  char* end_ = nullptr;
  std::size_t sent_ = 0;  // of the head block
  std::size_t full_ = 0;  // bytes in all blocks but the tail
  std::size_t bound_ = 0;
  std::size_t memory_asked_at_ = 0;  // the size at which there was memory for more
  std::size_t passed_at_ = 0;        // 0: the bound was not passed
  std::size_t own_ = 0;              // that all blocks take, headers and all
  std::size_t shared_blocks_ = 0;    // whose text others keep, too
  bool was_large_ = false;
  bool lending_ = false;
  bool loans_ = false;      // some block is lent, or was a moment ago
  Block* scrap_ = nullptr;  // once it was: where everything is written, one over the other
  OutputObserver* observer_ = nullptr;
};

}  // namespace skein
