#include "pattern.h"

#include <algorithm>
#include <cctype>

#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

// The matcher's recursion limit, which needs about 1 MB of stack. Each capture or quantifier adds a level.
constexpr int kDeepest = 4000;

// Returns whether `byte` is in a character class such as %a or %d. An uppercase `name` negates the class, and
// a `name` that is not a class matches only itself.
bool is_of_class(unsigned char byte, unsigned char name) {
  int found = 0;
  switch (name | 0x20) {
    case 'a': found = std::isalpha(byte); break;
    case 'c': found = std::iscntrl(byte); break;
    case 'd': found = std::isdigit(byte); break;
    case 'l': found = std::islower(byte); break;
    case 'p': found = std::ispunct(byte); break;
    case 's': found = std::isspace(byte); break;
    case 'u': found = std::isupper(byte); break;
    case 'w': found = std::isalnum(byte); break;
    case 'x': found = std::isxdigit(byte); break;
    case 'z': found = byte == 0 ? 1 : 0; break;
    default: return byte == name;
  }
  return (found != 0) == ((name & 0x20) != 0);
}

// Returns whether `byte` matches a set such as [a-z%d]. `set` excludes the brackets.
bool is_in_set(unsigned char byte, std::string_view set) {
  const bool is_inverse = set.starts_with('^');
  const auto at = [&](std::size_t i) { return static_cast<unsigned char>(set.data()[i]); };
  for (std::size_t i = is_inverse ? 1 : 0; i < set.size();) {
    const bool is_class = set[i] == '%';
    const bool is_range = !is_class && i + 2 < set.size() && set[i + 1] == '-';
    const bool is_hit =
        is_class ? is_of_class(byte, at(i + 1)) : at(i) <= byte && byte <= at(is_range ? i + 2 : i);
    if (is_hit) return !is_inverse;
    i += is_class ? 2 : is_range ? 3 : 1;
  }
  return is_inverse;
}

}  // namespace

Pattern::Pattern(lua_State* state, std::string_view subject, std::string_view pattern)
    : state_(state), box_(Sandbox::of(state)), subject_(subject), pattern_(pattern.data()) {}

bool Pattern::take_anchor() {
  if (*pattern_ != '^') return false;
  ++pattern_;
  return true;
}

bool Pattern::matches_at(std::size_t position) {
  open_ = 0;
  match_begin_ = subject_.data() + position;
  match_end_ = match(match_begin_, pattern_);
  return match_end_ != nullptr;
}

char Pattern::first_literal() const {
  const char first = pattern_[0];
  if (first == '\0' || std::string_view("()%.[$").find(first) != std::string_view::npos) return '\0';
  return pattern_[1] == '*' || pattern_[1] == '?' || pattern_[1] == '-' ? '\0' : first;
}

const char* Pattern::end_of_class(const char* item) const {
  if (*item == '%') {
    if (item[1] == '\0') raise(state_, "malformed pattern (ends with '%%')");
    return item + 2;
  }
  if (*item != '[') return item + 1;
  // A ']' at the start of a set is a literal character and does not close the set.
  const char* const first = item + (item[1] == '^' ? 2 : 1);
  const char* at = first;
  for (; *at != ']' || at == first; at += *at == '%' && at[1] != '\0' ? 2 : 1) {
    if (*at == '\0') raise(state_, "malformed pattern (missing ']')");
  }
  return at + 1;
}

[[gnu::always_inline]] inline bool Pattern::takes(const char* at, const char* item,
                                                  const char* item_end) const {
  box_.spend(state_, static_cast<std::size_t>(item_end - item));
  if (at == subject_end()) return false;
  switch (*item) {
    case '.': return true;
    case '%': return is_of_class(*at, item[1]);
    case '[': return is_in_set(*at, {item + 1, item_end - 1});
    default: return *item == *at;
  }
}

const char* Pattern::match(const char* at, const char* item) {
  if (++depth_ > kDeepest) raise(state_, "pattern too complex");
  box_.spend(state_, 1);
  const char* const end = match_items(at, item);
  --depth_;
  return end;
}

const char* Pattern::match_items(const char* at, const char* item) {
  while (at != nullptr && *item != '\0') {
    if (*item == '(') return begin_capture(at, item + 1);
    if (*item == ')') return end_capture(at, item + 1);
    if (*item == '$' && item[1] == '\0') return at == subject_end() ? at : nullptr;
    const char escaped = *item == '%' ? item[1] : '\0';
    if (escaped == 'b') {
      at = pass_balanced(at, item + 2);
      item += 4;
    } else if (escaped == 'f') {
      if (item[2] != '[') raise(state_, "missing '[' after '%%f' in pattern");
      const char* const end = end_of_class(item + 2);
      const std::string_view set(item + 3, end - 1);
      box_.spend(state_, set.size());
      if (is_in_set(at == subject_.data() ? '\0' : at[-1], set) || !is_in_set(*at, set)) return nullptr;
      item = end;
    } else if (escaped >= '0' && escaped <= '9') {
      at = pass_capture(at, escaped);
      item += 2;
    } else {
      const char* const end = end_of_class(item);
      if (*end == '*') return repeat_greedy(at, item, end);
      if (*end == '-') return repeat_lazy(at, item, end);
      const bool is_taken = takes(at, item, end);
      if (*end == '+') return is_taken ? repeat_greedy(at + 1, item, end) : nullptr;
      if (*end == '?') {
        if (const char* const found = is_taken ? match(at + 1, end + 1) : nullptr) return found;
        item = end + 1;
      } else {
        at = is_taken ? at + 1 : nullptr;
        item = end;
      }
    }
  }
  return at;
}

const char* Pattern::repeat_greedy(const char* at, const char* item, const char* item_end) {
  const char* last = at;
  while (takes(last, item, item_end)) ++last;
  for (;; --last) {
    if (const char* const found = match(last, item_end + 1)) return found;
    if (last == at) return nullptr;
  }
}

const char* Pattern::repeat_lazy(const char* at, const char* item, const char* item_end) {
  for (;; ++at) {
    if (const char* const found = match(at, item_end + 1)) return found;
    if (!takes(at, item, item_end)) return nullptr;
  }
}

const char* Pattern::begin_capture(const char* at, const char* item) {
  if (open_ == LUA_MAXCAPTURES) raise(state_, "too many captures");
  const bool is_position = *item == ')';
  captures_[open_++] = {at, is_position ? at : nullptr, is_position};
  const char* const found = match(at, is_position ? item + 1 : item);
  if (found == nullptr) --open_;
  return found;
}

const char* Pattern::end_capture(const char* at, const char* item) {
  int index = open_ - 1;
  while (index >= 0 && captures_[index].end != nullptr) --index;
  if (index < 0) raise(state_, "invalid pattern capture");
  captures_[index].end = at;
  const char* const found = match(at, item);
  if (found == nullptr) captures_[index].end = nullptr;
  return found;
}

const char* Pattern::pass_balanced(const char* at, const char* pair) {
  if (pair[0] == '\0' || pair[1] == '\0') raise(state_, "unbalanced pattern");
  if (*at != pair[0]) return nullptr;
  for (std::size_t unclosed = 1; ++at < subject_end();) {
    box_.spend(state_, 1);
    if (*at == pair[1]) {
      if (--unclosed == 0) return at + 1;
    } else if (*at == pair[0]) {
      ++unclosed;
    }
  }
  return nullptr;
}

const char* Pattern::pass_capture(const char* at, char digit) {
  const int index = digit - '1';
  if (index < 0 || index >= open_ || captures_[index].end == nullptr) raise(state_, "invalid capture index");
  if (captures_[index].is_position) return nullptr;
  const std::string_view earlier(captures_[index].begin, captures_[index].end);
  box_.spend(state_, 1 + earlier.size() / 16);
  return std::string_view(at, subject_end()).starts_with(earlier) ? at + earlier.size() : nullptr;
}

void Pattern::push_capture(int index) const {
  if (index >= open_) {
    if (index != 0) raise(state_, "invalid capture index");
    return push(state_, whole());
  }
  const Capture& capture = captures_[index];
  if (capture.end == nullptr) raise(state_, "unfinished capture");
  if (capture.is_position) return lua_pushinteger(state_, capture.begin - subject_.data() + 1);
  push(state_, {capture.begin, capture.end});
}

int Pattern::push_captures() const {
  const int count = std::max(open_, 1);
  luaL_checkstack(state_, count, "too many captures");
  for (int i = 0; i < count; ++i) push_capture(i);
  return count;
}

}  // namespace skein::lua
