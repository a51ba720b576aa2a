#include <skein/resp/request_parser.h>

#include <algorithm>
#include <climits>
#include <cstring>

#include <skein/base/text.h>

namespace skein {

namespace {

constexpr std::int64_t kUnauthenticatedArguments = 10;
constexpr std::int64_t kUnauthenticatedBulk = 16 * 1024;

// Nearly all headers, such as "*3\r\n" and "$100\r\n", have a number of one to four digits.
constexpr std::size_t kMaxShortLength = 9999;
constexpr std::ptrdiff_t kMaxShortHead = 7;
static_assert(kMaxShortLength <= kUnauthenticatedBulk);

// Parses such a header, and returns its end. Returns null for any other header. At least kMaxShortHead bytes
// must be readable.
[[gnu::always_inline]] inline const char* parse_short_head(const char* at, std::size_t& value) {
  const auto digit_at = [at](int i) { return static_cast<unsigned char>(at[i]) - std::size_t{'0'}; };
  value = digit_at(1);
  if (value > 9) return nullptr;
  if (at[2] == '\r') return at + 4;
  if (value == 0) return nullptr;
#pragma GCC unroll 3
  for (int i = 2; i <= 4; ++i) {
    if (digit_at(i) > 9) return nullptr;
    value = value * 10 + digit_at(i);
    if (at[i + 1] == '\r') return at + i + 3;
  }
  return nullptr;
}

// Redis looks for a line's end as C strings are searched: a zero byte hides what follows
// it, and such a line never ends.
bool never_ends(const char* at, const char* end) {
  return std::memchr(at, '\0', static_cast<std::size_t>(end - at)) != nullptr;
}

}  // namespace

void RequestParser::start_over() {
  position_ = 0;
  left_ = 0;
  bulk_size_ = -1;
  resumable_ = false;
  pending_.clear();
  if (pending_.capacity() > kKeptPending) std::vector<Pending>().swap(pending_);
}

// Calls `add(data, size)` for the next arguments, as long as they are complete and have a short header.
// Errors and all other cases are left to parse_array.
template <typename Add>
[[gnu::always_inline]] inline void RequestParser::parse_short_arguments(std::string_view input, Add add) {
  const char* at = input.data() + position_;
  const char* const end = input.data() + input.size();
  std::int64_t left = left_;
  for (; left > 0 && end - at >= kMaxShortHead && *at == '$'; --left) {
    std::size_t size = 0;
    const char* const bytes = parse_short_head(at, size);
    if (bytes == nullptr || static_cast<std::size_t>(end - bytes) < size + 2) break;
    add(bytes, size);
    at = bytes + size + 2;
  }
  left_ = left;
  position_ = static_cast<std::size_t>(at - input.data());
}

RequestParser::Status RequestParser::parse(std::string_view input, const RequestLimits& limits,
                                           Arguments& arguments, SetAsides asides) {
  wanted_ = 0;
  if (!resumable_) {
    position_ = 0;
    bulk_size_ = -1;
    left_ = 0;
    if (input.empty()) return Status::kNeedMore;
    inline_ = input[0] != '*';
    if (inline_) return parse_inline(input, arguments);
  }
  return parse_array(input, limits, arguments, asides);
}

void RequestParser::keep(std::string_view input, std::string_view argument, bool aside) {
  if (pending_.capacity() == 0) pending_.reserve(kKeptPending);
  const std::uint64_t place = aside ? reinterpret_cast<std::uintptr_t>(argument.data())
                                    : static_cast<std::uint64_t>(argument.data() - input.data());
  pending_.push_back({.place = place & (UINT64_MAX >> 1), .aside = aside ? 1U : 0U, .size = argument.size()});
}

// The first time, what was found so far is remembered; later on arguments are as they are found, so that each
// is touched twice however many pieces the request comes in.
RequestParser::Status RequestParser::suspend(std::string_view input, Arguments& arguments, std::size_t first,
                                             SetAsides asides) {
  if (!resumable_) {
    for (std::size_t i = first; i < arguments.size(); ++i) {
      const std::string_view argument = arguments[i];
      const bool aside = !asides.list.empty() &&
                         (argument.data() < input.data() || argument.data() >= input.data() + input.size());
      keep(input, argument, aside);
    }
    arguments.resize(first);
    resumable_ = true;
  }
  return Status::kNeedMore;
}

void RequestParser::complete(std::string_view input, Arguments& arguments) {
  arguments.reserve(arguments.size() + pending_.size());
  for (const Pending& each : pending_) {
    const char* const at = each.aside != 0
                               ? reinterpret_cast<const char*>(static_cast<std::uintptr_t>(each.place))
                               : input.data() + each.place;
    arguments.emplace_back(at, each.size);
  }
}

RequestParser::Status RequestParser::fail(Arguments& arguments, std::size_t first, const std::string& text) {
  arguments.resize(first);
  start_over();
  error_ = std::make_unique<std::string>("ERR Protocol error: " + text);
  return Status::kError;
}

RequestParser::Status RequestParser::parse_array(std::string_view input, const RequestLimits& limits,
                                                 Arguments& arguments, SetAsides asides) {
  const std::size_t first = arguments.size();
  const char* const data = input.data();
  if (position_ == 0 && std::ssize(input) >= kMaxShortHead) {
    std::size_t count = 0;
    const char* const end = parse_short_head(data, count);
    if (end != nullptr && count > 0 && !limits.unauthenticated) {
      position_ = static_cast<std::size_t>(end - data);
      left_ = static_cast<std::int64_t>(count);
    }
  }
  if (position_ == 0) {
    const auto* end = static_cast<const char*>(std::memchr(data, '\r', input.size()));
    const auto count = end != nullptr ? parse_int64({data + 1, end}) : std::nullopt;
    if (end == nullptr || (!count && never_ends(data, end))) {
      if (input.size() > kMaxInline) return fail(arguments, first, "too big mbulk count string");
      return Status::kNeedMore;
    }
    if (static_cast<std::size_t>(end - data) + 2 > input.size()) return Status::kNeedMore;
    if (!count || *count > INT_MAX) return fail(arguments, first, "invalid multibulk length");
    if (*count > kUnauthenticatedArguments && limits.unauthenticated) {
      return fail(arguments, first, "unauthenticated multibulk length");
    }
    position_ = static_cast<std::size_t>(end - data) + 2;
    if (*count <= 0) return Status::kNothing;
    left_ = *count;
  }
  while (left_ > 0) {
    if (bulk_size_ < 0 && asides.list.empty() && limits.max_bulk >= kMaxShortLength) [[likely]] {
      if (resumable_) [[unlikely]] {
        parse_short_arguments(input, [&](const char* at, std::size_t size) {
          keep(input, {at, size}, false);
        });
      } else {
        parse_short_arguments(input,
                              [&](const char* at, std::size_t size) { arguments.emplace_back(at, size); });
      }
      if (left_ == 0) [[likely]]
        break;
    }
    if (bulk_size_ < 0) {
      const std::size_t rest = input.size() - position_;
      const char* const at = data + position_;
      const auto* end =
          rest == 0 ? nullptr
                    : static_cast<const char*>(std::memchr(at, '\r', std::min<std::size_t>(rest, 32)));
      if (end == nullptr && rest > 32) end = static_cast<const char*>(std::memchr(at, '\r', rest));
      const auto size = end != nullptr && *at == '$' ? parse_int64({at + 1, end}) : std::nullopt;
      if (end == nullptr || (!size && never_ends(at, end))) {
        if (rest > kMaxInline) return fail(arguments, first, "too big bulk count string");
        return suspend(input, arguments, first, asides);
      }
      if (static_cast<std::size_t>(end - at) + 2 > rest) return suspend(input, arguments, first, asides);
      if (*at != '$') return fail(arguments, first, std::string("expected '$', got '") + *at + "'");
      if (!size || *size < 0 || static_cast<std::uint64_t>(*size) > limits.max_bulk) {
        return fail(arguments, first, "invalid bulk length");
      }
      if (*size > kUnauthenticatedBulk && limits.unauthenticated) {
        return fail(arguments, first, "unauthenticated bulk length");
      }
      bulk_size_ = *size;
      position_ += static_cast<std::size_t>(end - at) + 2;
    }
    const auto size = static_cast<std::size_t>(bulk_size_);
    const SetAside* const aside = asides.list.empty() ? nullptr : asides.find(position_);
    // In the input then only the line's end is left of it.
    const std::size_t here = aside == nullptr ? size : 0;
    if (input.size() - position_ < here + 2 || (aside != nullptr && !aside->complete())) {
      wanted_ = position_ + here + 2;
      return suspend(input, arguments, first, asides);
    }
    const std::string_view argument =
        aside == nullptr ? std::string_view{data + position_, size} : aside->view();
    if (resumable_) {
      keep(input, argument, aside != nullptr);
    } else {
      arguments.push_back(argument);
    }
    position_ += here + 2;
    bulk_size_ = -1;
    --left_;
  }
  const std::size_t consumed = position_;
  if (resumable_) {
    complete(input, arguments);
    start_over();
  }
  position_ = consumed;
  return Status::kRequest;
}

RequestParser::Status RequestParser::parse_inline(std::string_view input, Arguments& arguments) {
  const std::size_t first = arguments.size();
  const std::size_t newline = input.find('\n');
  if (newline == std::string_view::npos || never_ends(input.data(), input.data() + newline)) {
    if (input.size() > kMaxInline) return fail(arguments, first, "too big inline request");
    return Status::kNeedMore;
  }
  std::string_view line = input.substr(0, newline);
  if (!line.empty() && line.back() == '\r') line.remove_suffix(1);
  auto words = split_words(line);
  if (!words) return fail(arguments, first, "unbalanced quotes in request");
  position_ = newline + 1;
  if (words->empty()) return Status::kNothing;
  inline_words_ = std::make_unique<std::vector<std::string>>(std::move(*words));
  for (const auto& word : *inline_words_) arguments.emplace_back(word);
  return Status::kRequest;
}

}  // namespace skein
