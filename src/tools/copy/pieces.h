// Copies a large value with many small commands, because one DUMP would block the source and could make it
// evict other keys. If the value changes meanwhile, the result is arbitrary, and the key must be copied
// again.
#pragma once

#include "source.h"
#include "target.h"

namespace skein::copy {

struct PieceOutcome {
  // The value has a type or a state that only DUMP can transfer. Nothing has been written.
  bool needs_dump = false;
  bool has_changed = false;  // The copy was abandoned, because the value has changed.
  bool is_stream = false;
  bool has_expiring_fields = false;
};

struct PieceJob {
  SourceNode& source;
  Target& target;
  int source_db;
  int target_db;
  std::string_view key;
  std::uint64_t bytes;  // The result of measure_keys().
  // Runs after each piece, and may use both connections.
  const std::function<Result<void>()>& between_pieces;
};

[[nodiscard]] Result<PieceOutcome> copy_in_pieces(const PieceJob& job);

// Chooses the number of elements of each piece from the size of the previous one, and from the average size
// of all.
class PieceSize {
 public:
  PieceSize() = default;
  PieceSize(const PieceJob& job, std::int64_t length)
      : average_bytes_(static_cast<std::int64_t>(job.bytes) / std::max<std::int64_t>(length, 1)) {}

  [[nodiscard]] std::int64_t elements() const { return elements_; }
  void adapt(const Reply& piece, const ReadLimits& limits);

 private:
  std::int64_t elements_ = 1;
  std::int64_t average_bytes_ = 0;
};

// Converts the reply to PEXPIRETIME for a key that exists.
[[nodiscard]] inline std::optional<UnixMillis> expiry_in(const Reply& reply) {
  return reply.number >= 0 ? std::optional(UnixMillis{reply.number}) : std::nullopt;
}
// The reply to PEXPIRETIME or HPEXPIRETIME for a key or field that does not exist.
inline constexpr std::int64_t kMissing = -2;

}  // namespace skein::copy
