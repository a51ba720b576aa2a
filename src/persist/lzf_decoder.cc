#include <skein/persist/lzf_decoder.h>

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace skein::rdb {

namespace {

constexpr std::size_t kLzfBlock = 16;

// Copies `size` bytes in ascending order, so that an overlapping source repeats. `slack` bytes after both
// ranges may be accessed too. `distance` is how far `to` is after `from`, or at least kLzfBlock if they
// cannot overlap.
[[gnu::always_inline]] inline void copy_lzf_run(char* to, const char* from, std::size_t size,
                                                std::size_t distance, std::size_t slack) {
  if (slack >= kLzfBlock && distance >= std::min(size, kLzfBlock)) [[likely]] {
    for (std::size_t i = 0; i < size; i += kLzfBlock) std::memmove(to + i, from + i, kLzfBlock);
  } else if (distance == 1) {
    std::memset(to, *from, size);
  } else {
    for (std::size_t i = 0; i < size; ++i) to[i] = from[i];
  }
}

struct LzfProgress {
  std::size_t unread;
  std::size_t written;
};

// Continues the output at `written`, and stops before a run that is incomplete, is invalid or does not fit.
//
// Each run starts with a control byte. If its top three bits are 0, the others give the length of the literal
// that follows. Otherwise they give the length of a back reference, where 7 means that the next byte is
// added. The low five bits and one more byte then give the distance.
LzfProgress decode_lzf_runs(std::string_view input, std::span<char> output, std::size_t written) {
  const auto take = [&]() -> std::size_t {
    const auto byte = static_cast<std::uint8_t>(input.front());
    input.remove_prefix(1);
    return byte;
  };
  while (input.size() >= 2) {
    const LzfProgress before{input.size(), written};
    const std::size_t control = take();
    const std::size_t space = output.size() - written;
    char* const to = output.data() + written;
    std::size_t size = control >> 5;
    if (size == 0) {
      size = control + 1;
      const std::size_t limit = std::min(space, input.size());
      if (size > limit) return before;
      copy_lzf_run(to, input.data(), size, kLzfBlock, limit - size);
      input.remove_prefix(size);
    } else {
      size += 2 + (size == 7 ? take() : 0);
      if (input.empty()) return before;
      const std::size_t distance = ((control & 0x1f) << 8) + take() + 1;
      if (size > space || distance > written) return before;
      copy_lzf_run(to, to - distance, size, distance, space - size);
    }
    written += size;
  }
  return {input.size(), written};
}

}  // namespace

bool decode_lzf(std::string_view input, std::span<char> output) {
  const LzfProgress progress = decode_lzf_runs(input, output, 0);
  return progress.unread == 0 && progress.written == output.size();
}

std::optional<std::string_view> LzfStream::next(std::string_view& input) {
  constexpr std::size_t kMaxDistance = 8192;
  constexpr std::size_t kLongestRun = 33;
  constexpr std::size_t kInputSize = 32UL * 1024;
  output_.resize(4 * kInputSize);
  if (written_ > output_.size() / 2) {
    std::memcpy(output_.data(), output_.data() + written_ - kMaxDistance, kMaxDistance);
    written_ = kMaxDistance;
  }
  const std::string_view added = input.substr(0, kInputSize - input_.size());
  input.remove_prefix(added.size());
  const LzfProgress progress = decode_lzf_runs(input_.append(added), output_, written_);
  input_.erase(0, input_.size() - progress.unread);
  const std::string_view piece(output_.data() + written_, progress.written - written_);
  written_ = progress.written;
  if (piece.empty() && progress.unread >= kLongestRun) return std::nullopt;
  return piece;
}

}  // namespace skein::rdb
