// Most kernels are templates over the compiler's generic vector types, which it translates for any CPU. They
// are always inlined, so that they get the instruction set of their caller. Only byte shuffles and bit counts
// use intrinsics.
#include <skein/keyspace/values/vector_kernels.h>

#include <algorithm>
#include <bit>
#include <cstring>

#if defined(__x86_64__)
#include <immintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace skein::kernels {

namespace {

constexpr std::size_t kRegisters = VectorKernels::kRegisters;
// The hardware's prefetcher stops at the end of each page, so long scans prefetch this many bytes ahead.
constexpr std::size_t kAhead = 2048;

struct Width16 {
  using Bytes = std::uint8_t __attribute__((vector_size(16)));
  using Words = std::uint64_t __attribute__((vector_size(16)));
};

template <typename Vector>
struct [[gnu::packed, gnu::may_alias]] Unaligned {
  Vector value;
};

// Vectors are passed by reference, because their calling convention depends on the instruction set.
template <typename Vector>
[[gnu::always_inline]] inline void load(Vector& vector, const void* from) {
  vector = static_cast<const Unaligned<Vector>*>(from)->value;
}

template <typename Vector>
[[gnu::always_inline]] inline void store(void* to, const Vector& vector) {
  static_cast<Unaligned<Vector>*>(to)->value = vector;
}

template <typename Width>
[[gnu::always_inline]] inline std::size_t sum_bytes(const typename Width::Bytes& bytes) {
  constexpr std::uint64_t kEven = 0x00FF00FF00FF00FF;
  auto words = reinterpret_cast<typename Width::Words>(bytes);
  words = (words & kEven) + (words >> 8 & kEven);
  std::uint64_t sums = words[0] + words[1];
  if constexpr (sizeof words == 32) sums += words[2] + words[3];
  return sums * 0x0001000100010001 >> 48;
}

// `kAddOnes(sums, at)` adds the bit counts of one vector's bytes to `sums`.
template <typename Width, auto kAddOnes>
[[gnu::always_inline]] inline std::uint64_t count_ones(std::string_view bytes) {
  using Bytes = typename Width::Bytes;
  constexpr std::size_t kStep = 2 * sizeof(Bytes);
  constexpr std::size_t kStepsWithoutOverflow = 255 / 16;
  std::uint64_t total = 0;
  while (bytes.size() >= kStep) {
    const std::size_t size = std::min(bytes.size() / kStep, kStepsWithoutOverflow) * kStep;
    Bytes sums{};
    for (const char* at = bytes.data(); at != bytes.data() + size; at += kStep) {
      __builtin_prefetch(at + kAhead);
      kAddOnes(sums, at);
      kAddOnes(sums, at + sizeof sums);
    }
    total += sum_bytes<Width>(sums);
    bytes.remove_prefix(size);
  }
  for (std::uint64_t word = 0; bytes.size() >= sizeof word; bytes.remove_prefix(sizeof word)) {
    load(word, bytes.data());
    total += static_cast<unsigned>(std::popcount(word));
  }
  for (const char byte : bytes)
    total += static_cast<unsigned>(std::popcount(static_cast<std::uint8_t>(byte)));
  return total;
}

template <typename Width>
[[gnu::always_inline]] inline std::size_t count_leading(std::string_view bytes, std::uint8_t byte) {
  using Words = typename Width::Words;
  constexpr std::size_t kStep = 256;
  const std::uint64_t fill = byte * std::uint64_t{0x0101010101010101};
  std::size_t at = 0;
  for (; at + kStep <= bytes.size(); at += kStep) {
    Words differing{};
#pragma GCC unroll 16
    for (std::size_t i = 0; i < kStep; i += sizeof(Words)) {
      if (i % 64 == 0) __builtin_prefetch(&bytes[at + i] + kAhead);
      Words words;
      load(words, &bytes[at + i]);
      differing |= words ^ fill;
    }
    std::uint64_t any = differing[0] | differing[1];
    if constexpr (sizeof(Words) == 32) any |= differing[2] | differing[3];
    if (any != 0) break;
  }
  while (at + sizeof fill <= bytes.size() && std::memcmp(&bytes[at], &fill, sizeof fill) == 0)
    at += sizeof fill;
  while (at < bytes.size() && static_cast<std::uint8_t>(bytes[at]) == byte) ++at;
  return at;
}

template <typename Unit, ByteOp kOp>
[[gnu::always_inline]] inline void combine_as(char* into, const char* a, const char* b, std::size_t size) {
  std::size_t at = 0;
  for (; at + sizeof(Unit) <= size; at += sizeof(Unit)) {
    Unit left;
    Unit right;
    load(left, a + at);
    load(right, b + at);
    if constexpr (kOp == ByteOp::kAnd) left &= right;
    if constexpr (kOp == ByteOp::kOr) left |= right;
    if constexpr (kOp == ByteOp::kXor) left ^= right;
    if constexpr (kOp == ByteOp::kAndNot) left &= ~right;
    if constexpr (kOp == ByteOp::kNot) left = ~left;
    store(into + at, left);
  }
  if constexpr (sizeof(Unit) > 1) combine_as<std::uint8_t, kOp>(into + at, a + at, b + at, size - at);
}

template <typename Width>
[[gnu::always_inline]] inline void combine(ByteOp op, char* into, const char* a, const char* b,
                                           std::size_t size) {
  using Words = typename Width::Words;
  switch (op) {
    case ByteOp::kAnd: return combine_as<Words, ByteOp::kAnd>(into, a, b, size);
    case ByteOp::kOr: return combine_as<Words, ByteOp::kOr>(into, a, b, size);
    case ByteOp::kXor: return combine_as<Words, ByteOp::kXor>(into, a, b, size);
    case ByteOp::kAndNot: return combine_as<Words, ByteOp::kAndNot>(into, a, b, size);
    case ByteOp::kNot: return combine_as<Words, ByteOp::kNot>(into, a, b, size);
  }
}

// Counts four values in each pass over a block, until all its registers are counted. This is faster than
// incrementing a counter per register, because each higher value is half as likely.
template <typename Width>
[[gnu::always_inline]] inline void count_registers(int* histogram, const std::uint8_t* registers) {
  using Bytes = typename Width::Bytes;
  constexpr std::size_t kBlock = 128 * sizeof(Bytes);  // The one-byte counters must not overflow.
  for (const std::uint8_t* block = registers; block != registers + kRegisters; block += kBlock) {
    for (std::size_t value = 0, left = kBlock; left != 0; value += 4) {
      Bytes counts[4] = {};
      for (std::size_t at = 0; at < kBlock; at += sizeof(Bytes)) {
        Bytes values;
        load(values, block + at);
#pragma GCC unroll 4
        for (std::size_t i = 0; i < 4; ++i) {
          const auto wanted = static_cast<std::uint8_t>(value + i);
          counts[i] -= reinterpret_cast<Bytes>(values == wanted);  // A true comparison is -1.
        }
      }
#pragma GCC unroll 4
      for (std::size_t i = 0; i < 4; ++i) {
        const std::size_t count = sum_bytes<Width>(counts[i]);
        histogram[value + i] += static_cast<int>(count);
        left -= count;
      }
    }
  }
}

// Sums the run lengths of a whole vector of opcodes: ZERO (00nnnnnn), XZERO (01nnnnnn nnnnnnnn) and VAL
// (1vvvvvnn). The second byte of an XZERO can look like any opcode. It is recognized by following exactly one
// byte that starts with 01. That rule fails for three such bytes in a row, which PFADD never writes, so the
// scan stops there.
template <typename Width>
[[gnu::always_inline]] inline SparsePosition skip_opcodes(std::string_view bytes, std::size_t header,
                                                          std::size_t index) {
  using Bytes = typename Width::Bytes;
  const auto starts_with_01 = [&](std::size_t i) { return (bytes[i] & 0xC0) == 0x40; };
  const auto is_second_byte = [&](std::size_t i) { return starts_with_01(i - 1) && !starts_with_01(i - 2); };
  if (starts_with_01(header - 1)) return {header, header, 0};
  std::size_t at = header;
  std::size_t first = 0;
  for (; at + sizeof(Bytes) < bytes.size(); at += sizeof(Bytes)) {
    Bytes two_back;
    Bytes one_back;
    Bytes here;
    Bytes next;
    load(two_back, &bytes[at - 2]);
    load(one_back, &bytes[at - 1]);
    load(here, &bytes[at]);
    load(next, &bytes[at + 1]);
    two_back = reinterpret_cast<Bytes>((two_back & 0xC0) == 0x40);
    one_back = reinterpret_cast<Bytes>((one_back & 0xC0) == 0x40);
    const auto is_xzero = reinterpret_cast<Bytes>((here & 0xC0) == 0x40);
    const auto is_val = reinterpret_cast<Bytes>((here & 0x80) == 0x80);
    const Bytes is_opcode = ~one_back | two_back;
    // A run has 256 * high + low registers. An ambiguous byte counts as more registers than exist.
    const Bytes low = ((next & is_xzero) | (here & ~is_xzero & (~is_val | 3))) + 1;
    const Bytes high =
        (((here & 0x3F) - reinterpret_cast<Bytes>(low == 0)) | (one_back & two_back)) & is_xzero;
    const std::size_t end =
        first + 256 * sum_bytes<Width>(high & is_opcode) + sum_bytes<Width>(low & is_opcode);
    if (end > index) break;
    first = end;
  }
  if (at == header) return {header, header, 0};
  if (is_second_byte(at)) ++at;
  return {at, at - (is_second_byte(at - 1) ? 2 : 1), first};
}

inline void add_ones_portable(Width16::Bytes& sums, const char* at) {
  Width16::Words words;
  load(words, at);
  words -= words >> 1 & 0x5555555555555555U;
  words = (words & 0x3333333333333333U) + (words >> 2 & 0x3333333333333333U);
  sums += reinterpret_cast<Width16::Bytes>((words + (words >> 4)) & 0x0F0F0F0F0F0F0F0FU);
}

void merge_portable(std::uint8_t* registers, const char* packed) {
  for (std::size_t i = 0; i < kRegisters; i += 16, packed += 12) {
    std::uint64_t front = 0;
    std::uint64_t back = 0;
    load(front, packed);
    load(back, packed + 4);
    Width16::Words words{front, back >> 16};
    // Move each of the eight 6-bit fields in a word to its own byte.
    words = (words & 0xFFFFFFU) | (words << 8 & 0x00FFFFFF00000000U);
    words = (words & 0x00000FFF00000FFFU) | (words << 4 & 0x0FFF00000FFF0000U);
    words = (words & 0x003F003F003F003FU) | (words << 2 & 0x3F003F003F003F00U);
    const auto values = reinterpret_cast<Width16::Bytes>(words);
    Width16::Bytes old;
    load(old, registers + i);
    store(registers + i, old > values ? old : values);
  }
}

void pack_portable(char* packed, const std::uint8_t* registers) {
  for (std::size_t i = 0; i < kRegisters; i += 8, packed += 6) {
    std::uint64_t word = 0;
    load(word, registers + i);
    word = (word & 0x003F003F003F003F) | (word & 0x3F003F003F003F00) >> 2;
    word = (word & 0x00000FFF00000FFF) | (word & 0x0FFF00000FFF0000) >> 4;
    store(packed, static_cast<std::uint32_t>(word | word >> 32 << 24));
    store(packed + 4, static_cast<std::uint16_t>(word >> 40));
  }
}

#if defined(__x86_64__)

struct Width32 {
  using Bytes = std::uint8_t __attribute__((vector_size(32)));
  using Words = std::uint64_t __attribute__((vector_size(32)));
};

// Looks up the bit count of each half byte in a table.
[[gnu::target("avx2")]] inline void add_ones_avx2(Width32::Bytes& sums, const char* at) {
  const __m256i table =
      _mm256_broadcastsi128_si256(_mm_setr_epi8(0, 1, 1, 2, 1, 2, 2, 3, 1, 2, 2, 3, 2, 3, 3, 4));
  Width32::Bytes bytes;
  load(bytes, at);
  sums += reinterpret_cast<Width32::Bytes>(_mm256_shuffle_epi8(table, reinterpret_cast<__m256i>(bytes & 15)));
  sums += reinterpret_cast<Width32::Bytes>(_mm256_shuffle_epi8(table, reinterpret_cast<__m256i>(bytes >> 4)));
}

[[gnu::target("avx2"), gnu::flatten]] std::uint64_t count_ones_avx2(std::string_view bytes) {
  return count_ones<Width32, add_ones_avx2>(bytes);
}

[[gnu::target("avx512f,avx512vpopcntdq")]] std::uint64_t count_ones_avx512(std::string_view bytes) {
  using Words = std::uint64_t __attribute__((vector_size(64)));
  constexpr std::size_t kStep = 4 * sizeof(Words);
  // A load that crosses a cache line counts twice.
  const std::size_t head =
      std::min(bytes.size(), -reinterpret_cast<std::uintptr_t>(bytes.data()) % sizeof(Words));
  std::uint64_t total = count_ones_avx2(bytes.substr(0, head));
  Words sums{};
  for (bytes.remove_prefix(head); bytes.size() >= kStep; bytes.remove_prefix(kStep)) {
    for (std::size_t at = 0; at < kStep; at += sizeof sums) {
      __builtin_prefetch(bytes.data() + at + kAhead);
      sums += reinterpret_cast<Words>(_mm512_popcnt_epi64(_mm512_load_si512(bytes.data() + at)));
    }
  }
  for (std::size_t lane = 0; lane < sizeof sums / sizeof total; ++lane) total += sums[lane];
  return total + count_ones_avx2(bytes);
}

[[gnu::target("avx2")]] std::size_t count_leading_avx2(std::string_view bytes, std::uint8_t byte) {
  return count_leading<Width32>(bytes, byte);
}

[[gnu::target("avx2")]] void combine_avx2(ByteOp op, char* into, const char* a, const char* b,
                                          std::size_t size) {
  combine<Width32>(op, into, a, b, size);
}

[[gnu::target("avx2")]] void merge_avx2(std::uint8_t* registers, const char* packed) {
  // Gives each pair of registers the two bytes that contain it. The upper half is loaded from offset 8
  // instead of 12, so that the last load stays within the value.
  const __m256i order = _mm256_setr_epi8(0, 1, 1, 2, 3, 4, 4, 5, 6, 7, 7, 8, 9, 10, 10, 11, 4, 5, 5, 6, 7, 8,
                                         8, 9, 10, 11, 11, 12, 13, 14, 14, 15);
  for (std::size_t i = 0; i < kRegisters; i += 32, packed += 24) {
    __m256i pairs = _mm256_loadu2_m128i(reinterpret_cast<const __m128i_u*>(packed + 8),
                                        reinterpret_cast<const __m128i_u*>(packed));
    // The multiplication shifts every other pair by 4 bits, so that all pairs start at bit 4.
    pairs = _mm256_mullo_epi16(_mm256_shuffle_epi8(pairs, order), _mm256_set1_epi32(0x00010010));
    const __m256i values = (_mm256_srli_epi16(pairs, 4) & _mm256_set1_epi16(0x003F)) |
                           (_mm256_srli_epi16(pairs, 2) & _mm256_set1_epi16(0x3F00));
    auto* const at = reinterpret_cast<__m256i_u*>(registers + i);
    _mm256_storeu_si256(at, _mm256_max_epu8(_mm256_loadu_si256(at), values));
  }
}

[[gnu::target("avx2")]] void pack_avx2(char* packed, const std::uint8_t* registers) {
  const __m256i order =
      _mm256_broadcastsi128_si256(_mm_setr_epi8(0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13, 14, 0, 0, 0, 0));
  for (std::size_t i = 0; i < kRegisters; i += 32, packed += 24) {
    // Two multiply-adds join four registers into 24 bits, and two shuffles close the gaps.
    __m256i bits = _mm256_loadu_si256(reinterpret_cast<const __m256i_u*>(registers + i));
    bits = _mm256_madd_epi16(_mm256_maddubs_epi16(bits, _mm256_set1_epi16(0x4001)),
                             _mm256_set1_epi32(0x10000001));
    bits = _mm256_permutevar8x32_epi32(_mm256_shuffle_epi8(bits, order),
                                       _mm256_setr_epi32(0, 1, 2, 4, 5, 6, 0, 0));
    _mm_storeu_si128(reinterpret_cast<__m128i_u*>(packed), _mm256_castsi256_si128(bits));
    store(packed + 16, _mm256_extract_epi64(bits, 2));
  }
}

[[gnu::target("avx2")]] void count_registers_avx2(int* histogram, const std::uint8_t* registers) {
  count_registers<Width32>(histogram, registers);
}

[[gnu::target("avx2")]] SparsePosition skip_opcodes_avx2(std::string_view bytes, std::size_t header,
                                                         std::size_t index) {
  return skip_opcodes<Width32>(bytes, header, index);
}

#elif defined(__aarch64__)

inline void add_ones_neon(Width16::Bytes& sums, const char* at) {
  sums += reinterpret_cast<Width16::Bytes>(vcntq_u8(vld1q_u8(reinterpret_cast<const std::uint8_t*>(at))));
}

// The interleaving loads put the nth byte of each group of three, or the nth register of each group of four,
// into vector n.
void merge_neon(std::uint8_t* registers, const char* packed) {
  const uint8x16_t mask = vdupq_n_u8(0x3F);
  for (std::size_t i = 0; i < kRegisters; i += 64, packed += 48) {
    const uint8x16x3_t bytes = vld3q_u8(reinterpret_cast<const std::uint8_t*>(packed));
    uint8x16x4_t values = vld4q_u8(registers + i);
    values.val[0] = vmaxq_u8(values.val[0], bytes.val[0] & mask);
    values.val[1] = vmaxq_u8(values.val[1], vsliq_n_u8(vshrq_n_u8(bytes.val[0], 6), bytes.val[1], 2) & mask);
    values.val[2] = vmaxq_u8(values.val[2], vsliq_n_u8(vshrq_n_u8(bytes.val[1], 4), bytes.val[2], 4) & mask);
    values.val[3] = vmaxq_u8(values.val[3], vshrq_n_u8(bytes.val[2], 2));
    vst4q_u8(registers + i, values);
  }
}

void pack_neon(char* packed, const std::uint8_t* registers) {
  for (std::size_t i = 0; i < kRegisters; i += 64, packed += 48) {
    const uint8x16x4_t values = vld4q_u8(registers + i);
    const uint8x16x3_t bytes{{vsliq_n_u8(values.val[0], values.val[1], 6),
                              vsliq_n_u8(vshrq_n_u8(values.val[1], 2), values.val[2], 4),
                              vsliq_n_u8(vshrq_n_u8(values.val[2], 4), values.val[3], 2)}};
    vst3q_u8(reinterpret_cast<std::uint8_t*>(packed), bytes);
  }
}

#endif

constexpr VectorKernels kVersions[] = {
    {"portable", count_ones<Width16, add_ones_portable>, count_leading<Width16>, combine<Width16>,
     merge_portable, pack_portable, count_registers<Width16>, skip_opcodes<Width16>},
#if defined(__x86_64__)
    {"avx2", count_ones_avx2, count_leading_avx2, combine_avx2, merge_avx2, pack_avx2, count_registers_avx2,
     skip_opcodes_avx2},
    {"avx512", count_ones_avx512, count_leading_avx2, combine_avx2, merge_avx2, pack_avx2,
     count_registers_avx2, skip_opcodes_avx2},
#elif defined(__aarch64__)
    {"neon", count_ones<Width16, add_ones_neon>, count_leading<Width16>, combine<Width16>, merge_neon,
     pack_neon, count_registers<Width16>, skip_opcodes<Width16>},
#endif
};

}  // namespace

}  // namespace skein::kernels

namespace skein {

std::span<const VectorKernels> supported_vector_kernels() {
#if defined(__x86_64__)
  if (!__builtin_cpu_supports("avx2")) return std::span(kernels::kVersions).first(1);
  if (!__builtin_cpu_supports("avx512vpopcntdq")) return std::span(kernels::kVersions).first(2);
#endif
  return kernels::kVersions;
}

}  // namespace skein
