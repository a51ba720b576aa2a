#include <skein/keyspace/values/hyperloglog.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>

#include <fmt/format.h>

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
  constexpr std::uint64_t kFactor = 0xc6a4a7935bd1e995;
  constexpr int kShift = 47;
  std::uint64_t hash = kSeed ^ (element.size() * kFactor);
  for (; element.size() >= 8; element.remove_prefix(8)) {
    std::uint64_t word = 0;
    std::memcpy(&word, element.data(), 8);
    word *= kFactor;
    word ^= word >> kShift;
    hash = (hash ^ (word * kFactor)) * kFactor;
  }
  if (!element.empty()) {
    std::uint64_t rest = 0;
    std::memcpy(&rest, element.data(), element.size());
    hash = (hash ^ rest) * kFactor;
  }
  hash = (hash ^ (hash >> kShift)) * kFactor;
  return hash ^ (hash >> kShift);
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
Run run_at(std::string_view bytes, std::size_t at) {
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
struct Found {
  Run run{0, 0, 0};  // `run.bytes` is 0 if no run contains the register.
  std::size_t at = 0;
  std::size_t before = 0;  // The offset of the previous run, or of this run if it is the first.
  std::size_t first = 0;   // The index of the run's first register.
};
Found find_run(std::string_view bytes, std::size_t index) {
  Found found{.at = kHead, .before = kHead};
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

// Calls `take(index, value)` for each register, but skips the zeros of a sparse value. Returns false if the
// data is corrupt.
template <typename Take>
bool each_register(std::string_view bytes, Take&& take) {
  if (!is_sparse(bytes)) {
    // Three bytes hold four 6-bit registers, least significant bits first.
    const char* at = bytes.data() + kHead;
    for (std::size_t i = 0; i < kRegisters; i += 4, at += 3) {
      const std::uint32_t four = static_cast<std::uint8_t>(at[0]) |
                                 static_cast<std::uint32_t>(static_cast<std::uint8_t>(at[1])) << 8 |
                                 static_cast<std::uint32_t>(static_cast<std::uint8_t>(at[2])) << 16;
      for (unsigned j = 0; j < 4; ++j) take(i + j, static_cast<std::uint8_t>(four >> (6 * j) & 0x3FU));
    }
    return true;
  }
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
    std::string split;
    append_run(split, found.run.value, update.index - found.first);
    append_run(split, update.value, 1);
    append_run(split, found.run.value, found.first + found.run.registers - update.index - 1);
    if (split.size() <= found.run.bytes || bytes.size() + split.size() - found.run.bytes <= sparse_bytes) {
      bytes.replace(found.at, found.run.bytes, split);
      join_runs(bytes, found.before);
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
  std::string dense = bytes.substr(0, kHead);
  dense[kMagic.size()] = 0;
  dense.resize(kDenseSize);
  const std::string head = dense.substr(0, kHead);
  const bool is_intact = each_register(bytes, [&](std::size_t index, std::uint8_t value) {
    raise_dense(dense.data(), {index, value});
  });
  if (!is_intact) return false;
  dense.replace(0, kHead, head);  // Restore the cached estimate, which raise_dense marked as stale.
  bytes = std::move(dense);
  return true;
}

bool merge(Registers& into, std::string_view bytes) {
  return each_register(bytes, [&](std::size_t index, std::uint8_t value) {
    into[index] = std::max(into[index], value);
  });
}

std::uint64_t estimate(const Registers& registers) {
  std::array<int, 64> histogram{};
  // Test eight registers at once, because most are zero at low cardinalities.
  for (std::size_t i = 0; i < kRegisters; i += sizeof(std::uint64_t)) {
    std::uint64_t eight = 0;
    std::memcpy(&eight, &registers[i], sizeof eight);
    if (eight == 0) {
      histogram[0] += sizeof eight;
    } else {
      for (std::size_t j = 0; j < sizeof eight; ++j) ++histogram[registers[i + j]];
    }
  }
  constexpr double kAll = kRegisters;
  double z = kAll * tau((kAll - histogram[kRestBits + 1]) / kAll);
  for (unsigned value = kRestBits; value >= 1; --value) z = (z + histogram[value]) * 0.5;
  z += kAll * sigma(histogram[0] / kAll);
  constexpr double kAlpha = 0.721347520444481703680;  // 1 / (2 ln 2)
  return static_cast<std::uint64_t>(std::llroundl(static_cast<long double>(kAlpha * kAll * kAll / z)));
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
