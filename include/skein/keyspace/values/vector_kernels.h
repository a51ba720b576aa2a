// The inner loops of the bitmap and HyperLogLog commands, for each instruction set. All versions give the
// same results and accept unaligned pointers. They depend on nothing else in Skein, so that their test is
// quick to cross-compile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace skein {

// kAndNot computes a & ~b, and kNot computes ~a.
enum class ByteOp : std::uint8_t { kAnd, kOr, kXor, kAndNot, kNot };

// A position between two opcodes of a sparse HyperLogLog.
struct SparsePosition {
  std::size_t at = 0;      // The offset of the next opcode.
  std::size_t before = 0;  // The offset of the previous opcode, or `at` if there is none.
  std::size_t first = 0;   // The index of the next opcode's first register.
};

struct VectorKernels {
  // A dense HyperLogLog packs four 6-bit registers into three bytes, least significant bits first. Unpacked
  // registers take one byte each, and must be below 64.
  static constexpr std::size_t kRegisters = 16384;

  std::string_view name;
  std::uint64_t (*count_ones)(std::string_view bytes);
  // Returns the number of leading bytes that equal `byte`.
  std::size_t (*count_leading)(std::string_view bytes, std::uint8_t byte);
  // `into` may equal `a` or `b`, but must not overlap them otherwise.
  void (*combine)(ByteOp op, char* into, const char* a, const char* b, std::size_t size);
  // Raises each register to at least its value in `packed`.
  void (*merge_registers)(std::uint8_t* registers, const char* packed);
  void (*pack_registers)(char* packed, const std::uint8_t* registers);
  // Adds the number of registers with each value to the 64 counters of `histogram`.
  void (*count_registers)(int* histogram, const std::uint8_t* registers);
  // Skips sparse opcodes that end before register `index`. It may stop early, so the caller decodes the rest.
  // The opcodes follow a header of `header` bytes, which must be at least 2.
  SparsePosition (*skip_opcodes)(std::string_view bytes, std::size_t header, std::size_t index);
};

// Returns the versions that this CPU can run, from the portable one to the fastest.
[[nodiscard]] std::span<const VectorKernels> supported_vector_kernels();
[[nodiscard]] inline const VectorKernels& vector_kernels() { return supported_vector_kernels().back(); }

}  // namespace skein
