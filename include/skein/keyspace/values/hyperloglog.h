// HyperLogLog cardinality estimation with 16,384 registers and a standard error of 0.8%.
//
// The value is a string in Redis's format. Its header is "HYLL", an encoding byte (0 for dense 6-bit
// registers, 1 for sparse run-length encoding), three unused bytes, and an 8-byte cached estimate whose top
// bit marks it as stale. Adding the same elements in the same order gives the same bytes as in Redis.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/keyspace/values/vector_kernels.h>

namespace skein::hll {

inline constexpr std::size_t kRegisters = VectorKernels::kRegisters;
// Aligned so that no vector crosses a cache line.
struct alignas(32) Registers : std::array<std::uint8_t, kRegisters> {};

// The register that an element hashes to, and the value to which the element raises it.
struct RegisterUpdate {
  std::size_t index;
  std::uint8_t value;
};
[[nodiscard]] RegisterUpdate register_for(std::string_view element);

// Checks the header, and the size of a dense value. Sparse data is validated only when it is read.
[[nodiscard]] bool is_valid(std::string_view bytes);
[[nodiscard]] bool is_sparse(std::string_view bytes);
// Returns an empty HyperLogLog in the sparse encoding.
[[nodiscard]] std::string make();

enum class RaiseResult : std::uint8_t { kNo, kYes, kCorrupt };
// Raises a register to at least the given value. Converts a sparse HyperLogLog to dense if the value exceeds
// 32, or if the string would grow beyond `sparse_bytes`.
[[nodiscard]] RaiseResult raise(std::string& bytes, RegisterUpdate update, std::size_t sparse_bytes);
// Raises a register of a dense HyperLogLog in place. Returns whether it changed.
bool raise_dense(char* bytes, RegisterUpdate update);
// Returns whether raise() would change a sparse HyperLogLog, or kCorrupt if its data ends before the
// register.
[[nodiscard]] RaiseResult would_raise(std::string_view sparse, RegisterUpdate update);
// Converts to the dense encoding. Returns false if the data is corrupt.
[[nodiscard]] bool make_dense(std::string& bytes);

// Raises each register of `into` to at least its value in the HyperLogLog `bytes`. Returns false if `bytes`
// is corrupt.
[[nodiscard]] bool merge(Registers& into, std::string_view bytes);
[[nodiscard]] std::uint64_t estimate(const Registers& registers);
// Returns nullopt if the HyperLogLog `bytes` is corrupt.
[[nodiscard]] std::optional<std::uint64_t> estimate(std::string_view bytes);
// Stores `registers`, into which `bytes` must have been merged. The result is that of calling raise() for
// each register in order, but is always dense if `as_dense` is set.
void store_merged(std::string& bytes, const Registers& registers, bool as_dense, std::size_t sparse_bytes);

// Returns the estimate cached in the header, or nullopt if it is stale.
[[nodiscard]] std::optional<std::uint64_t> cached_estimate(std::string_view bytes);
void cache_estimate(char* bytes, std::uint64_t estimate);
void invalidate_estimate(char* bytes);

// Formats the sparse encoding for PFDEBUG DECODE. Returns an empty string if it is truncated.
[[nodiscard]] std::string describe_runs(std::string_view sparse);

}  // namespace skein::hll
