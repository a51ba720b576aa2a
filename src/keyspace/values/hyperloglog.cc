#include <skein/keyspace/values/hyperloglog.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>
#include <numeric>

#include <fmt/format.h>

#include <skein/base/murmur_hash.h>

namespace skein::hll {

namespace {

constexpr std::string_view kMagic = "HYLL";
constexpr std::size_t kHead = 16;
constexpr std::size_t kEstimateAt = 8;
constexpr unsigned kIndexBits = 14;
constexpr unsigned kRestBits = 64 - kIndexBits;
constexpr unsigned kRegisterBits = 6;
constexpr std::size_t kDenseSize = kHead + kRegisters * kRegisterBits / 8;
constexpr std::uint8_t kMaxSparseValue = 32;  // The sparse VAL opcode has five bits for the register value.

// MurmurHash64A with Redis's seed, so that elements map to the same registers as in Redis.
std::uint64_t hash_element(std::string_view element) {
  constexpr std::uint64_t kSeed = 0xadc83b19;
  return murmur_hash64(element, kSeed);
}

std::uint8_t byte_at(std::string_view bytes, std::size_t at) { return static_cast<std::uint8_t>(bytes[at]); }

// A decoded sparse opcode, which describes a run of equal registers: ZERO (00nnnnnn), XZERO (01nnnnnn
// nnnnnnnn) or VAL (1vvvvvnn).
struct Run {
  std::uint8_t value;
  std::size_t registers;
  std::size_t bytes;
};
constexpr std::size_t kLongestZeros = 64;  // The longest run that the one-byte ZERO opcode can encode.
constexpr std::size_t kLongestValues = 4;

// Decodes the opcode at offset `at`. The result has `bytes` == 0 if the opcode is truncated.
inline Run run_at(std::string_view bytes, std::size_t at) {
  const std::uint8_t head = byte_at(bytes, at);
  if ((head & 0x80U) != 0) return {static_cast<std::uint8_t>((head >> 2 & 0x1FU) + 1), (head & 3U) + 1U, 1};
  if ((head & 0x40U) == 0) return {0, (head & 0x3FU) + 1U, 1};
  if (at + 1 == bytes.size()) return {0, 0, 0};
  return {0, ((head & 0x3FU) << 8 | byte_at(bytes, at + 1)) + 1U, 2};
}

void append_run(std::string& to, std::uint8_t value, std::size_t registers) {
  if (registers == 0) return;
  const std::size_t count = registers - 1;
  if (value != 0) {
    to += static_cast<char>(0x80U | static_cast<unsigned>(value - 1) << 2 | count);
  } else if (registers <= kLongestZeros) {
    to += static_cast<char>(count);
  } else {
    to += static_cast<char>(0x40U | count >> 8);
    to += static_cast<char>(count);
  }
}

// The location of the run that contains a given register.
struct Found : SparsePosition {
  Run run{0, 0, 0};  // `run.bytes` is 0 if no run contains the register.
};
Found find_run(std::string_view bytes, std::size_t index, SparsePosition from) {
  Found found{from};
  while (found.at < bytes.size()) {
    found.run = run_at(bytes, found.at);
    if (found.run.bytes == 0 || index < found.first + found.run.registers) return found;
    found.before = found.at;
    found.at += found.run.bytes;
    found.first += found.run.registers;
  }
  found.run = {0, 0, 0};
  return found;
}

Found find_run(std::string_view bytes, std::size_t index) {
  return find_run(bytes, index, vector_kernels().skip_opcodes(bytes, kHead, index));
}

// Merges adjacent VAL opcodes with the same value if the result fits in one opcode. To produce the same bytes
// as Redis, it examines only five opcodes, starting with the one before the change.
void join_runs(std::string& bytes, std::size_t at) {
  for (int steps_left = 5; steps_left > 0 && at < bytes.size(); --steps_left) {
    const Run run = run_at(bytes, at);
    const std::size_t next = at + run.bytes;
    if (run.value != 0 && next < bytes.size()) {
      const Run other = run_at(bytes, next);
      if (other.value == run.value && run.registers + other.registers <= kLongestValues) {
        std::string joined;
        append_run(joined, run.value, run.registers + other.registers);
        bytes.replace(at, 2, joined);
        continue;
      }
    }
    at = next;
  }
}

// Sets one register of the run `found`. Returns false and changes nothing if that needs the dense encoding.
bool split_run(std::string& bytes, const Found& found, RegisterUpdate update, std::size_t sparse_bytes) {
  if (update.value > kMaxSparseValue) return false;
  std::string split;
  append_run(split, found.run.value, update.index - found.first);
  append_run(split, update.value, 1);
  append_run(split, found.run.value, found.first + found.run.registers - update.index - 1);
  if (split.size() > found.run.bytes && bytes.size() + split.size() - found.run.bytes > sparse_bytes)
    return false;
  bytes.replace(found.at, found.run.bytes, split);
  join_runs(bytes, found.before);
  return true;
}

// Raises the registers of an intact sparse value in one pass. Returns false as soon as that needs the dense
// encoding.
bool raise_all_sparse(std::string& bytes, const Registers& registers, std::size_t sparse_bytes) {
  const VectorKernels& vectors = vector_kernels();
  Registers changed{};
  (void)merge(changed, bytes);
  auto* const marks = reinterpret_cast<char*>(changed.data());
  vectors.combine(ByteOp::kXor, marks, marks, reinterpret_cast<const char*>(registers.data()), kRegisters);
  SparsePosition from{kHead, kHead, 0};
  for (std::size_t i = 0;; ++i) {
    i += vectors.count_leading({marks + i, kRegisters - i}, 0);
    if (i == kRegisters) return true;
    Found found = find_run(bytes, i, from);
    if (found.at == from.at) found = find_run(bytes, i);  // The run before `from` is not known.
    // The next search starts at the previous run, which is the last one that this change cannot move.
    const std::size_t back = found.before == found.at ? 0 : run_at(bytes, found.before).registers;
    from = {found.before, found.before, found.first - back};
    if (!split_run(bytes, found, {i, registers[i]}, sparse_bytes)) return false;
  }
}

void store_dense(std::string& bytes, const Registers& registers) {
  bytes[kMagic.size()] = 0;
  bytes.resize(kDenseSize);
  vector_kernels().pack_registers(&bytes[kHead], registers.data());
}

// Calls `take(index, value)` for each nonzero register of a sparse value. Returns false if the data is
// corrupt.
template <typename Take>
bool each_register(std::string_view bytes, Take&& take) {
  std::size_t index = 0;
  for (std::size_t at = kHead; at < bytes.size();) {
    const Run run = run_at(bytes, at);
    if (run.bytes == 0 || index + run.registers > kRegisters) return false;
    if (run.value != 0) {
      for (std::size_t i = 0; i < run.registers; ++i) take(index + i, run.value);
    }
    index += run.registers;
    at += run.bytes;
  }
  return index == kRegisters;
}

// The two series of Ertl's estimator ("New cardinality estimation algorithms for HyperLogLog sketches",
// 2017), summed until they converge.
double sigma(double x) {
  if (x == 1) return std::numeric_limits<double>::infinity();
  double sum = x;
  double before = 0;
  for (double weight = 1; sum != before; weight += weight) {
    x *= x;
    before = sum;
    sum += x * weight;
  }
  return sum;
}
double tau(double x) {
  if (x == 0 || x == 1) return 0;
  double sum = 1 - x;
  double before = 0;
  double weight = 1;
  do {
    x = std::sqrt(x);
    before = sum;
    weight *= 0.5;
    sum -= std::pow(1 - x, 2) * weight;
  } while (sum != before);
  return sum / 3;
}

// The number of registers with each value.
using Histogram = std::array<int, 1U << kRegisterBits>;

std::uint64_t estimate_from(const Histogram& histogram) {
  constexpr double kAll = kRegisters;
  double z = kAll * tau((kAll - histogram[kRestBits + 1]) / kAll);
  for (unsigned value = kRestBits; value >= 1; --value) z = (z + histogram[value]) * 0.5;
  z += kAll * sigma(histogram[0] / kAll);
  constexpr double kAlpha = 0.721347520444481703680;  // 1 / (2 ln 2)
  return static_cast<std::uint64_t>(std::llroundl(static_cast<long double>(kAlpha * kAll * kAll / z)));
}

}  // namespace

RegisterUpdate register_for(std::string_view element) {
  const std::uint64_t hash = hash_element(element);
  const std::uint64_t rest = hash >> kIndexBits | std::uint64_t{1} << kRestBits;
  return {hash % kRegisters, static_cast<std::uint8_t>(std::countr_zero(rest) + 1)};
}

bool is_valid(std::string_view bytes) {
  if (bytes.size() < kHead || !bytes.starts_with(kMagic)) return false;
  const std::uint8_t form = byte_at(bytes, kMagic.size());
  return form == 1 || (form == 0 && bytes.size() == kDenseSize);
}

bool is_sparse(std::string_view bytes) { return bytes[kMagic.size()] == 1; }

std::string make() {
  std::string bytes(kMagic);
  bytes += '\1';
  bytes.resize(kHead);
  append_run(bytes, 0, kRegisters);
  return bytes;
}

RaiseResult would_raise(std::string_view sparse, RegisterUpdate update) {
  const Found found = find_run(sparse, update.index);
  if (found.run.bytes == 0) return RaiseResult::kCorrupt;
  return found.run.value < update.value ? RaiseResult::kYes : RaiseResult::kNo;
}

RaiseResult raise(std::string& bytes, RegisterUpdate update, std::size_t sparse_bytes) {
  if (!is_sparse(bytes)) return raise_dense(bytes.data(), update) ? RaiseResult::kYes : RaiseResult::kNo;
  if (update.value <= kMaxSparseValue) {
    const Found found = find_run(bytes, update.index);
    if (found.run.bytes == 0) return RaiseResult::kCorrupt;
    if (found.run.value >= update.value) return RaiseResult::kNo;
    if (split_run(bytes, found, update, sparse_bytes)) {
      invalidate_estimate(bytes.data());
      return RaiseResult::kYes;
    }
  }
  if (!make_dense(bytes)) return RaiseResult::kCorrupt;
  return raise_dense(bytes.data(), update) ? RaiseResult::kYes : RaiseResult::kNo;
}

bool raise_dense(char* bytes, RegisterUpdate update) {
  const std::size_t bit = update.index * kRegisterBits;
  auto* at = reinterpret_cast<std::uint8_t*>(bytes + kHead + bit / 8);
  const auto shift = static_cast<unsigned>(bit % 8);
  const bool is_split = shift > 8 - kRegisterBits;
  const unsigned word = at[0] | (is_split ? static_cast<unsigned>(at[1]) << 8 : 0U);
  if ((word >> shift & 0x3FU) >= update.value) return false;
  const unsigned changed = (word & ~(0x3FU << shift)) | static_cast<unsigned>(update.value) << shift;
  at[0] = static_cast<std::uint8_t>(changed);
  if (is_split) at[1] = static_cast<std::uint8_t>(changed >> 8);
  invalidate_estimate(bytes);
  return true;
}

bool make_dense(std::string& bytes) {
  if (!is_sparse(bytes)) return true;
  Registers registers{};
  if (!merge(registers, bytes)) return false;
  store_dense(bytes, registers);
  return true;
}

bool merge(Registers& into, std::string_view bytes) {
  if (!is_sparse(bytes)) {
    vector_kernels().merge_registers(into.data(), &bytes[kHead]);
    return true;
  }
  return each_register(bytes, [&](std::size_t index, std::uint8_t value) {
    into[index] = std::max(into[index], value);
  });
}

std::uint64_t estimate(const Registers& registers) {
  Histogram histogram{};
  vector_kernels().count_registers(histogram.data(), registers.data());
  return estimate_from(histogram);
}

std::optional<std::uint64_t> estimate(std::string_view bytes) {
  if (!is_sparse(bytes)) {
    Registers registers{};
    (void)merge(registers, bytes);
    return estimate(registers);
  }
  Histogram histogram{};
  if (!each_register(bytes, [&](std::size_t, std::uint8_t value) { ++histogram[value]; }))
    return std::nullopt;
  histogram[0] = static_cast<int>(kRegisters) - std::accumulate(histogram.begin(), histogram.end(), 0);
  return estimate_from(histogram);
}

void store_merged(std::string& bytes, const Registers& registers, bool as_dense, std::size_t sparse_bytes) {
  if (as_dense || !is_sparse(bytes) || !raise_all_sparse(bytes, registers, sparse_bytes))
    store_dense(bytes, registers);
  invalidate_estimate(bytes.data());
}

std::optional<std::uint64_t> cached_estimate(std::string_view bytes) {
  std::uint64_t estimate = 0;
  std::memcpy(&estimate, bytes.data() + kEstimateAt, sizeof estimate);
  if (estimate >> 63 != 0) return std::nullopt;
  return estimate;
}

void cache_estimate(char* bytes, std::uint64_t estimate) {
  std::memcpy(bytes + kEstimateAt, &estimate, sizeof estimate);
}

void invalidate_estimate(char* bytes) {
  char& last = bytes[kHead - 1];
  last = static_cast<char>(static_cast<std::uint8_t>(last) | 0x80U);
}

std::string describe_runs(std::string_view sparse) {
  std::string text;
  for (std::size_t at = kHead; at < sparse.size();) {
    const Run run = run_at(sparse, at);
    if (run.bytes == 0) return {};
    if (!text.empty()) text += ' ';
    text += run.value != 0   ? fmt::format("v:{},{}", run.value, run.registers)
            : run.bytes == 1 ? fmt::format("z:{}", run.registers)
                             : fmt::format("Z:{}", run.registers);
    at += run.bytes;
  }
  return text;
}

}  // namespace skein::hll
