// Reads values part by part while their bytes still arrive, and has them built element by element: a value of
// gigabytes needs no room beside what is made of it.
//
// A type's shape says which parts it consists of, and its builder knows what they mean (one file a type:
// value_string.cc). Where all of a value is one string, a function makes it at once.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/text.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/value_rules.h>

#include "long_string.h"
#include "losses.h"
#include "rdb_reader.h"

namespace skein::rdb {

struct Part {
  enum class Kind : std::uint8_t {
    kString,
    kLength,
    kBytes,     // `size` of them
    kScore,     // a number as text with a length of one byte, as old versions wrote it
    kRepeated,  // a length, and as often as it says the `size` parts behind this one
    kWhile      // no bytes: the `size` parts behind this one, as long as the builder `goes_on`
  };
  Kind kind;
  std::uint8_t size = 0;
};

// In the order they come.
using Shape = std::span<const Part>;

template <std::size_t kFirst, std::size_t kSecond>
[[nodiscard]] constexpr auto joined(const std::array<Part, kFirst>& first,
                                    const std::array<Part, kSecond>& second) {
  std::array<Part, kFirst + kSecond> parts{};
  std::ranges::copy(second, std::ranges::copy(first, parts.begin()).out);
  return parts;
}

struct PartValue {
  std::string_view bytes;  // of a string, of bytes or of a score; they live until the builder returns
  std::optional<std::int64_t> integer;  // a string that was written as a number: then there are no bytes
  std::uint64_t number = 0;             // a length

  // Of a string, whatever it was written as. Good as long as both.
  [[nodiscard]] std::string_view text(std::array<char, 20>& scratch) const {
    return integer ? std::string_view{scratch.data(), write_int64(scratch.data(), *integer)} : bytes;
  }
};

// A builder calls this once it has used its copy of a part, so that a long copy does not outlast its element.
inline void release_if_long(std::string& copy) {
  if (copy.capacity() > LongString::kThreshold) std::string().swap(copy);
}

inline constexpr const char* kFieldTwice = "duplicate field";
inline constexpr const char* kMemberTwice = "duplicate member";

// The most members that a builder allocates buckets for in advance, because the announced count may be
// corrupt.
inline constexpr std::uint64_t kMaxReservedMembers = 1 << 18;

// Names of the fields of a hash, apart from their values.
class FieldNames {
 public:
  void add(std::string_view name) {
    bytes_ += name;
    ends_.push_back(bytes_.size());
  }
  [[nodiscard]] std::size_t size() const { return ends_.size(); }
  [[nodiscard]] std::string_view operator[](std::size_t index) const {
    const std::size_t begin = index == 0 ? 0 : ends_[index - 1];
    return std::string_view(bytes_).substr(begin, ends_[index] - begin);
  }

 private:
  std::string bytes_;
  std::vector<std::size_t> ends_;
};
// The hash templates that a file has defined so far, by ID. IDs may have gaps.
using SharedNames = std::map<std::uint64_t, FieldNames>;

// The key that a value is made for, and how it is made.
struct ValueTarget {
  std::string_view key;
  std::optional<UnixMillis> expiry;
  bool keep = true;  // false: everything is checked, and nothing made
  const ValueRules* rules = nullptr;
  // An element that comes twice is damage. In files it counts once: a dry run, which makes nothing, could not
  // tell.
  bool refuses_twice = false;
  const SharedNames* shared_names = nullptr;  // a payload has none
  bool* saw_ambiguous_backlen = nullptr;      // If not null, `normalize_listpack` sets it.
};

// Converts a listpack from a file or payload to the padded form that we keep in memory, without validating
// it. The result points into `bytes` or `storage`.
[[nodiscard]] std::string_view normalize_listpack(const ValueTarget& target, std::string_view bytes,
                                                  std::string& storage);

// The result of reading a value. Nothing is made of a collection without elements, nor where it is only
// checked.
struct Made {
  OwnedEntry entry;
  bool is_empty = false;  // it has no elements: no value, and left out of a data set, as redis does
};

// Takes one value after the other. A value that was begun and not finished goes when the next one begins.
class ValueBuilder {
 public:
  virtual ~ValueBuilder() = default;
  virtual void begin() {}
  // The part that stands at `index` of the shape; of a repeated one first its length. Null, or what is wrong
  // with it.
  [[nodiscard]] virtual const char* take(const ValueTarget& target, std::size_t index,
                                         const PartValue& part) = 0;
  // False: strings are not unpacked for it, and come without bytes; a compressed one has its unpacked size in
  // `number`. It is asked again at each kWhile part.
  [[nodiscard]] virtual bool reads_strings() const { return true; }
  // If this returns true, a long string goes to take_piece() as it arrives, and take() then gets an empty
  // one.
  [[nodiscard]] virtual bool accepts_pieces() const { return false; }
  [[nodiscard]] virtual const char* take_piece(std::string_view /*piece*/) { return nullptr; }
  // Asked at a kWhile part, before each round. A round takes a byte at least.
  [[nodiscard]] virtual bool goes_on(std::size_t /*index*/) { return false; }
  // All parts have come. Null, or what is wrong with them together.
  [[nodiscard]] virtual const char* end() { return nullptr; }
  // Returns false if the parts have shown that the value is not supported, although its type byte is.
  [[nodiscard]] virtual bool is_held() const { return true; }
  // Whether the value under way has no elements, as far as it has come.
  [[nodiscard]] virtual bool is_empty() const = 0;
  // All parts have come, and are to be kept; it is not empty.
  [[nodiscard]] virtual OwnedEntry finish(const ValueTarget& target) = 0;
  // What the value had, and what is made of it has not.
  [[nodiscard]] virtual Losses losses() const { return {}; }
  // Of a module's value, the name of its type.
  [[nodiscard]] virtual std::string module() const { return {}; }
};

// Of parts of which no value is made.
class PassingBuilder : public ValueBuilder {
 public:
  const char* take(const ValueTarget&, std::size_t, const PartValue&) override { return nullptr; }
  [[nodiscard]] bool is_empty() const final { return true; }
  OwnedEntry finish(const ValueTarget&) final { return nullptr; }
};

// The entry that a builder has made, with the expiry it is to have.
[[nodiscard]] inline OwnedEntry expiring(OwnedEntry entry, const ValueTarget& target) {
  if (entry != nullptr && target.expiry) entry.reset(Entry::set_expiry(entry.release(), target.expiry));
  return entry;
}

// Of a value that is one string: `into` gets it where it is to be kept. Null, or what is wrong with it.
using FromString = const char* (*)(const ValueTarget& target, const PartValue& string, Made& into);

class ValueReader {
 public:
  explicit ValueReader(Scratch& scratch) : scratch_(scratch) {}

  // Both must outlive the value.
  void begin(Shape shape, ValueBuilder& builder, const ValueTarget& target);
  void begin(FromString from_string, const ValueTarget& target) {
    from_string_ = from_string;
    target_ = target;
    made_.is_empty = false;
    long_.reset();
  }
  // How much memory the strings of a whole value take once they are unpacked, or as far as it can be read.
  // From a kWhile part on, the most that the bytes can unpack to.
  [[nodiscard]] std::size_t measure(std::string_view bytes);
  // How long the value at the front of `bytes` is. 0 where it is not there whole, or has a part that is none,
  // or one of kWhile.
  [[nodiscard]] std::size_t pass_over(Shape shape, std::string_view bytes);
  // The key's bytes have moved.
  void set_key(std::string_view key) { target_.key = key; }

  enum class Look : std::uint8_t { kWhole, kMore, kDamaged };
  // Goes on with what comes next of the value. `is_all`: nothing follows, so that a part that is cut is
  // damage.
  [[nodiscard]] Look go_on(std::string_view bytes, bool is_all = false) {
    return from_string_ != nullptr ? take_string(bytes, is_all) : take_parts(bytes, is_all);
  }
  // Of those bytes so many have been taken.
  [[nodiscard]] std::size_t taken() const { return taken_; }
  // After kMore: a look at fewer bytes, from behind those taken on, is in vain.
  [[nodiscard]] std::size_t wanted() const { return wanted_; }
  [[nodiscard]] const char* problem() const { return problem_; }

  [[nodiscard]] const ValueTarget& target() const { return target_; }
  // Once it is whole.
  [[nodiscard]] bool is_empty() const {
    return from_string_ != nullptr ? made_.is_empty : builder_->is_empty();
  }
  [[nodiscard]] bool is_held() const { return from_string_ != nullptr || builder_->is_held(); }
  [[nodiscard]] Losses losses() const { return from_string_ != nullptr ? Losses{} : builder_->losses(); }
  [[nodiscard]] std::string module() const { return from_string_ != nullptr ? "" : builder_->module(); }
  // Once it is whole, of a value to keep that is not empty.
  [[nodiscard]] OwnedEntry finish() {
    return from_string_ != nullptr ? std::move(made_.entry) : builder_->finish(target_);
  }

 private:
  // Parts that come several times.
  struct Rounds {
    std::size_t first;
    std::size_t end;
    std::uint64_t left;
  };
  static constexpr std::size_t kDeepest = 3;

  [[nodiscard]] Look take_string(std::string_view bytes, bool is_all);
  [[nodiscard]] Look take_parts(std::string_view bytes, bool is_all);
  [[nodiscard]] bool is_long_string(std::string_view bytes, bool is_all) const;
  [[nodiscard]] Look take_long_string(std::string_view bytes);
  [[nodiscard]] bool is_at_end();
  template <typename Visit>
  std::size_t walk_parts(std::string_view bytes, Visit&& visit);
  [[nodiscard]] Look take_part(std::string_view bytes, bool is_all);
  void pass(const Part& part, std::uint64_t rounds);

  Scratch& scratch_;
  FromString from_string_ = nullptr;
  Made made_;                         // by it
  std::unique_ptr<LongString> long_;  // The long string that is being read, if any.
  Shape shape_;
  ValueBuilder* builder_ = nullptr;
  bool reads_strings_ = true;  // the builder
  ValueTarget target_;
  std::size_t next_ = 0;  // part of the shape
  std::array<Rounds, kDeepest> rounds_{};
  std::size_t depth_ = 0;
  std::size_t taken_ = 0;
  std::size_t wanted_ = 0;
  const char* problem_ = "";
};

}  // namespace skein::rdb
