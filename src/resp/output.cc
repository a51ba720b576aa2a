#include <skein/base/memory.h>
#include <skein/resp/output.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <new>
#include <utility>

namespace skein {

namespace {
// With its header a block fills a size class of the allocator.
constexpr std::size_t kFirstBlock = 1024;
// The largest of jemalloc's small size classes. Each larger allocation occupies an extra page that is not
// counted anywhere, which adds a quarter to a block of 16 KiB.
constexpr std::size_t kLargestBlock = std::size_t{14} * 1024;
// From this size on, the extra page does not matter.
constexpr std::size_t kWorthExtraPage = std::size_t{64} * 1024;
// Whether there is memory for more is asked once for so much.
constexpr std::size_t kProbed = 1024 * 1024;

// The kernel's copy of a cold value stalls at each new page, where the processor's own prefetching begins
// anew. The pages' first lines go before their second, so that their addresses are translated side by side.
void fetch_page_heads(std::string_view bytes) {
  constexpr std::size_t kPage = 4096;
  constexpr std::size_t kLine = 64;
  const std::size_t end = std::min(bytes.size(), 16 * kPage);
  const std::size_t second = kPage - reinterpret_cast<std::uintptr_t>(bytes.data()) % kPage;
  for (std::size_t line = 0; line < 3 * kLine; line += kLine) {
    __builtin_prefetch(bytes.data() + line, 0, 2);
    for (std::size_t at = second + line; at < end; at += kPage) __builtin_prefetch(bytes.data() + at, 0, 2);
  }
}

}  // namespace

Output::Block* Output::make_block(std::size_t size) {
  auto* block = static_cast<Block*>(allocate(size));
  own_ += size;
  return new (block)
      Block{.next = nullptr, .room = size - sizeof(Block), .used = 0, .bytes = block->data(), .shared = {}};
}

void Output::free_block(Block* block) {
  const std::size_t ahead = block->ahead;
  const std::size_t size = block->room + sizeof(Block);
  if (block->shared) --shared_blocks_;
  std::destroy_at(block);
  if (ahead == kGuest) return;
  own_ -= ahead + size;
  release(reinterpret_cast<char*>(block) - ahead, ahead + size);
}

void Output::add_block(std::size_t at_least) {
  if (passed_at_ != 0) [[unlikely]] {
    open_scrap(at_least);
    return;
  }
  const std::size_t wanted = this->size() + at_least;
  if (wanted >= kLargeSize) was_large_ = true;
  const bool has_grown = wanted >= memory_asked_at_ + kProbed;
  if (has_grown) [[unlikely]]
    memory_asked_at_ = wanted;
  if ((bound_ != 0 && wanted > bound_) || (has_grown && !can_allocate(kProbed))) [[unlikely]] {
    end_at(wanted);
    open_scrap(at_least);
    return;
  }
  std::size_t size = kFirstBlock;
  if (tail_ != nullptr) size = std::clamp((tail_->room + sizeof(Block)) * 4, kFirstBlock, kLargestBlock);
  size = std::max(size, at_least + sizeof(Block));
  size = allocation_size(size);
  link(make_block(size));
  cursor_ = tail_->data();
  end_ = cursor_ + tail_->room;
  // Short replies are not worth reporting.
  if (size > kFirstBlock && !report_growth(size)) [[unlikely]]
    open_scrap(at_least);
}

std::size_t Output::bytes_since(const char* mark) const {
  const auto offset_in = [mark](const Block& block) {
    return reinterpret_cast<std::uintptr_t>(mark) - reinterpret_cast<std::uintptr_t>(block.bytes);
  };
  if (tail_ == nullptr) return 0;
  if (const auto used = static_cast<std::size_t>(cursor_ - tail_->bytes); offset_in(*tail_) <= used)
    return used - offset_in(*tail_);
  std::size_t from_block = size() + sent_;
  for (const Block* block = head_; block != tail_; block = block->next) {
    if (offset_in(*block) <= block->used) return from_block - offset_in(*block);
    from_block -= block->used;
  }
  return size();
}

bool Output::report_growth(std::size_t bytes) {
  if (observer_ != nullptr) observer_->on_output_grown(bytes);
  return passed_at_ == 0;
}

// As the tail, from now on.
void Output::link(Block* block) {
  if (tail_ != nullptr) {
    tail_->used = static_cast<std::size_t>(cursor_ - tail_->bytes);
    full_ += tail_->used;
  }
  (tail_ == nullptr ? head_ : tail_->next) = block;
  tail_ = block;
}

// A full block: only the text itself goes on behind it.
void Output::share(const SharedText& shared, std::string_view bytes) {
  const std::size_t wanted = size() + bytes.size();
  if (bound_ != 0 && wanted > bound_) return end_at(wanted);
  Block* block = make_block(sizeof(Block));
  block->bytes = bytes.data();
  block->shared = shared;
  ++shared_blocks_;
  link(block);
  cursor_ = end_ = const_cast<char*>(bytes.data() + bytes.size());
  if (observer_ != nullptr) [[unlikely]]
    report_growth(sizeof(Block) + (bytes.size() + shared.spare_capacity()) / shared.users());
}

void Output::end_at(std::size_t size) {
  clear();
  passed_at_ = size;
}

void Output::open_scrap(std::size_t at_least) {
  if (scrap_ == nullptr || scrap_->room < at_least) {
    free_scrap();
    const std::size_t size = allocation_size(std::max(at_least + sizeof(Block), kFirstBlock));
    scrap_ = make_block(size);
  }
  cursor_ = scrap_->data();
  end_ = cursor_ + scrap_->room;
}

void Output::free_scrap() {
  if (scrap_ == nullptr) return;
  free_block(scrap_);
  scrap_ = nullptr;
  cursor_ = end_ = nullptr;
}

void Output::append_in_pieces(std::string_view bytes) {
  // A text that is larger than the bound alone is not begun.
  if (bound_ != 0 && passed_at_ == 0 && size() + bytes.size() > bound_) end_at(size() + bytes.size());
  while (!bytes.empty() && passed_at_ == 0) {
    if (cursor_ == end_) {
      const bool avoids_extra_page = bytes.size() < kWorthExtraPage && own_ >= kWorthExtraPage;
      add_block(std::min(bytes.size(), avoids_extra_page ? kLargestBlock - sizeof(Block) : kProbed));
      if (passed_at_ != 0) return free_scrap();
    }
    const std::size_t piece = std::min(bytes.size(), static_cast<std::size_t>(end_ - cursor_));
    std::memcpy(cursor_, bytes.data(), piece);
    cursor_ += piece;
    bytes.remove_prefix(piece);
  }
}

// The loan and the block for what follows it are cut from the tail's room: between two values of a pipeline
// stands no more than a length.
void Output::lend(std::string_view bytes) {
  constexpr std::size_t kCut = alignof(Block) + 2 * sizeof(Block);
  const std::size_t wanted = size() + bytes.size();
  if (bound_ != 0 && wanted > bound_) return end_at(wanted);
  if (wanted >= kLargeSize) was_large_ = true;
  reserve(kCut);
  if (passed_at_ != 0) return;
  Block* const before = tail_;
  const auto used = static_cast<std::size_t>(cursor_ - before->data());
  const std::size_t kept = (used + alignof(Block) - 1) / alignof(Block) * alignof(Block);
  auto* lent = new (before->data() + kept) Block{
      .next = nullptr, .room = 0, .used = bytes.size(), .bytes = bytes.data(), .shared = {}, .ahead = kGuest};
  const std::size_t cut = kept + 2 * sizeof(Block);
  // Blocks go in their order, so that the last one of an allocation frees it.
  auto* rest = new (lent + 1) Block{.next = nullptr,
                                    .room = before->room - cut,
                                    .used = 0,
                                    .bytes = lent[1].data(),
                                    .shared = {},
                                    .ahead = std::exchange(before->ahead, kGuest) + cut};
  link(rest);
  before->next = lent;
  lent->next = rest;
  full_ += bytes.size();
  memory_asked_at_ += bytes.size();  // lent bytes take none, and `copy_loans` asks for itself
  cursor_ = rest->data();
  loans_ = true;
  fetch_page_heads(bytes);
}

// Loans are copied into blocks like all other output: a block that is as large as the value would waste a
// part of its size class. The blocks take more than the value's bytes, so memory is asked for as they come
// and not once for all.
void Output::copy_loans() {
  loans_ = false;
  const std::size_t whole = size();
  std::size_t probed = 0;  // so much of what is copied there is memory for
  Block* before = nullptr;
  for (Block* block = head_; block != nullptr; before = block, block = block->next) {
    if (!block->is_lent()) continue;
    if (block == head_) {
      const std::size_t skip = std::exchange(sent_, 0);
      block->bytes += skip;
      block->used -= skip;
      full_ -= skip;
    }
    // The copied bytes stand before those that are still lent.
    while (block->used > 0) {
      if (probed == 0) {
        probed = std::min(block->used, kProbed);
        if (!can_allocate(probed)) return end_at(whole);
      }
      Block* own = make_block(std::min(allocation_size(block->used + sizeof(Block)), kLargestBlock));
      own->used = std::min(block->used, own->room);
      std::memcpy(own->data(), block->bytes, own->used);
      block->bytes += own->used;
      block->used -= own->used;
      probed -= std::min(probed, own->used);
      own->next = block;
      (before == nullptr ? head_ : before->next) = own;
      before = own;
      if (!report_growth(own->room + sizeof(Block))) return;
    }
    before->next = block->next;
    free_block(block);
    block = before;
  }
}

std::size_t Output::shared_memory() const {
  std::size_t sum = 0;
  for (const Block* block = head_; block != nullptr; block = block->next) {
    // All who keep it together take it once.
    if (block->shared) sum += allocation_size(block->shared.text().size()) / block->shared.users();
  }
  return sum;
}

void Output::free_head() {
  Block* gone = head_;
  head_ = gone->next;
  free_block(gone);
}

void Output::consume(std::size_t count) {
  sent_ += count;
  while (head_ != tail_ && sent_ >= head_->used) {
    sent_ -= head_->used;
    full_ -= head_->used;
    free_head();
  }
  if (head_ != nullptr && head_ == tail_ && sent_ == static_cast<std::size_t>(cursor_ - head_->bytes))
    clear();
}

void Output::clear() {
  while (head_ != nullptr) free_head();
  tail_ = nullptr;
  cursor_ = end_ = nullptr;
  sent_ = full_ = memory_asked_at_ = 0;
  loans_ = false;
}

std::string Output::str() const {
  std::string text;
  text.reserve(size());
  for_each_piece(SIZE_MAX, [&](std::string_view piece) { text += piece; });
  return text;
}

}  // namespace skein
