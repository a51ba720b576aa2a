#include "pattern.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <skein/base/text.h>

#include "unicode_escape.h"

namespace skein::json {

namespace {

constexpr std::string_view kPerlLetters = "wdsWDS";
constexpr std::string_view kPerlClasses[] = {R"([\pL\pM\p{Nd}\p{Nl}\p{Pc}])", R"(\p{Nd})",
                                             R"([\t-\r\x85\pZ])"};

class PatternParser {
 public:
  explicit PatternParser(std::string_view text) : rest_(text) {}

  Pattern parse() {
    index_of("\\n");
    while (!rest_.empty()) read_token();
    return std::move(out_);
  }

 private:
  // The flags that affect an atom.
  struct Flags {
    bool ignores_case = false;
    bool dot_matches_newline = false;
  };

  std::string_view take(std::size_t size) {
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::string_view take_through(char last) { return take(std::min(rest_.find(last), rest_.size()) + 1); }
  bool accept(std::string_view prefix) { return rest_.starts_with(prefix) && !take(prefix.size()).empty(); }
  [[nodiscard]] bool has_at(std::size_t at, std::string_view choices) const {
    return at < rest_.size() && choices.find(rest_[at]) != std::string_view::npos;
  }

  int index_of(std::string_view source) {
    const auto [at, is_new] = indexes_.emplace(source, static_cast<int>(indexes_.size()));
    if (is_new) out_.classes.push_back(at->first);
    return at->second;
  }
  Pattern::ClassTest test_with_flags(std::string_view source) {
    const Flags flags = flags_.back();
    return {index_of(fmt::format("{}{}{}", flags.ignores_case ? "(?i)" : "",
                                 flags.dot_matches_newline ? "(?s)" : "", source))};
  }
  std::optional<Pattern::ClassTest> perl_test(std::string_view item) {
    const std::size_t row = item.size() == 2 && item[0] == '\\' ? kPerlLetters.find(item[1]) : SIZE_MAX;
    if (row >= kPerlLetters.size()) return std::nullopt;
    out_.has_perl_class = true;
    return Pattern::ClassTest{index_of(kPerlClasses[row % 3]), row >= 3};
  }

  void add_operator(std::string_view text) { out_.tokens.push_back({std::string(text)}); }
  void add_atom(const std::string& text) {
    const auto perl = perl_test(text);
    out_.tokens.push_back({text, {perl ? *perl : test_with_flags(text)}});
  }

  void read_token() {
    if (accept("(")) return read_group_start();
    if (accept("[")) return read_brackets();
    if (accept("\\Q")) return read_quoted();
    if (rest_[0] == '{' && read_count()) return;
    if (rest_[0] == ')' && flags_.size() > 1) flags_.pop_back();
    if (has_at(0, ")|*+?^$") || rest_ == "\\") return add_operator(take(1));
    if (rest_[0] == '\\' && has_at(1, "AzbB")) return read_assertion();
    if (rest_[0] == ']' && has_inner_bracket_) out_.is_misread = true;
    add_atom(take_item());
  }

  // Takes a character or an escape sequence.
  std::string take_item() {
    if (rest_[0] != '\\') return std::string(take_character(rest_));
    if (const UnicodeEscape escape = read_unicode_escape(rest_);
        escape.size > 0 && !escape.is_unpaired_surrogate()) {
      take(escape.size);
      return fmt::format("\\x{{{:x}}}", escape.code_point);
    }
    if (accept("\\u{") || accept("\\U{") || accept("\\x{")) return fmt::format("\\x{{{}", take_through('}'));
    if (accept("\\U")) return fmt::format("\\x{{{}}}", take(8));
    if (has_at(1, "<>")) out_.is_misread = true;  // These are word boundaries in Redis.
    if (has_at(1, "pP")) {
      out_.has_property = true;
      return std::string(has_at(2, "{") ? take_through('}') : take(3));
    }
    const std::size_t octal = std::min<std::size_t>(rest_.find_first_not_of("01234567", 1), 4);
    return std::string(take(has_at(1, "x") ? 4 : std::max<std::size_t>(octal, 2)));
  }

  void read_assertion() {
    if (has_at(1, "bB")) out_.word_class = perl_test("\\w")->index;
    if (rest_.starts_with("\\b{start") || rest_.starts_with("\\b{end")) out_.is_misread = true;
    add_operator(take(2));
  }

  void read_quoted() {
    while (!rest_.empty() && !accept("\\E")) {
      const std::string_view character = take_character(rest_);
      add_atom(character.size() > 1 ? std::string(character) : fmt::format("\\x{:02x}", int{character[0]}));
    }
  }

  void read_group_start() {
    flags_.push_back(flags_.back());
    if (!accept("?")) return add_operator("(");
    if (accept("P<") || (!has_at(1, "=!") && accept("<")))
      return add_operator(fmt::format("(?P<{}", take_through('>')));
    std::string text = "(?";
    for (bool is_on = true; has_at(0, "imsuU-");) {
      const char flag = take(1)[0];
      if (flag == '-') is_on = false;
      if (flag == 'i') flags_.back().ignores_case = is_on;
      if (flag == 's') flags_.back().dot_matches_newline = is_on;
      if (flag != 'u' || !is_on) text += flag;  // Unicode is always on.
    }
    // Flags without a colon apply to the rest of the enclosing group.
    if (has_at(0, ")")) flags_.erase(flags_.end() - 2);
    add_operator(text.append(take(1)));
  }

  void read_brackets() {
    Pattern::Token token{.is_negated = accept("^")};
    token.text = token.is_negated ? "[^" : "[";
    std::string others = "[";  // The class without its negation and its Perl classes.
    for (bool is_first = true; is_first || !accept("]"); is_first = false) {
      if (rest_.empty()) return add_operator(token.text);
      if (!is_first && has_at(0, "&-~") && has_at(1, rest_.substr(0, 1)) && !has_at(2, "]"))
        out_.is_misread = true;
      const bool is_posix =
          rest_.starts_with("[:") && rest_.substr(2, kLongestPosixName).find(":]") != std::string_view::npos;
      std::string item = is_posix ? std::string(take_through(']')) : take_item();
      if (item == "[" && !has_at(0, "]")) has_inner_bracket_ = true;
      token.text += item;
      if (const auto perl = perl_test(item)) {
        token.tests.push_back(*perl);
        item = "\\P{Any}";  // An empty class keeps the neighbors from forming a range.
      }
      others.append(item == "^" ? "\\" : "").append(item);
    }
    token.text += ']';
    token.tests.push_back(test_with_flags(others + ']'));
    out_.tokens.push_back(std::move(token));
  }

  // Reads {n}, {n,} or {n,m}. Returns false if the brace is a literal.
  bool read_count() {
    const std::size_t end = rest_.find_first_not_of("0123456789, ", 1);
    if (!has_at(end, "}") || rest_.find_first_not_of(", ", 1) == end) return false;
    const std::string_view bounds = rest_.substr(1, end - 1);
    const std::size_t comma = bounds.find(',');
    const auto least = parse_int64(bounds.substr(0, comma));
    const bool is_open = comma == bounds.size() - 1;
    const auto most =
        is_open || comma == std::string_view::npos ? least : parse_int64(bounds.substr(comma + 1));
    if (!least || !most || std::max(*least, *most) >= kLeastLiteralCount) {
      out_.is_misread = true;
      return false;
    }
    const std::string_view text = take(end + 1);
    const bool follows_atom = !out_.tokens.empty() && !out_.tokens.back().tests.empty();
    const bool splits = follows_atom && *least <= *most && *most > kMaxCount && *most <= splittable_;
    splits ? split_count(*least, *most, is_open) : add_operator(text);
    return true;
  }

  // Spells a count that is too large for RE2 as a sequence of smaller ones.
  void split_count(std::int64_t least, std::int64_t most, bool is_open) {
    const Pattern::Token atom = out_.tokens.back();
    splittable_ -= most;
    for (; most > kMaxCount; most -= kMaxCount, least -= std::min(least, kMaxCount)) {
      add_operator(fmt::format("{{{},{}}}", std::min(least, kMaxCount), kMaxCount));
      out_.tokens.push_back(atom);
    }
    add_operator(is_open ? fmt::format("{{{},}}", least) : fmt::format("{{{},{}}}", least, most));
  }

  static constexpr std::size_t kLongestPosixName = sizeof "^xdigit:]";
  // RE2 rejects a count above the first of these, but takes one from the second on for literal text.
  static constexpr std::int64_t kMaxCount = 1000;
  static constexpr std::int64_t kLeastLiteralCount = 1'000'000'000;

  std::string_view rest_;
  Pattern out_;
  std::map<std::string, int> indexes_;
  std::vector<Flags> flags_{Flags{}};  // One for the pattern, and one for each open group.
  std::int64_t splittable_ = 16 * kMaxCount;
  bool has_inner_bracket_ = false;
};

}  // namespace

Pattern parse_pattern(std::string_view text) { return PatternParser(text).parse(); }

}  // namespace skein::json
