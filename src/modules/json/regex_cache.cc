#include <skein/modules/json/regex_cache.h>

#include <map>
#include <string>

#include <re2/re2.h>

namespace skein::json {

namespace {

constexpr std::string_view kRegexTooLarge = "ERR regular expression in a JSON path needs more than 1 MB";
// A replica must not guess which values its primary has matched.
constexpr std::string_view kRegexUnsupported = "ERR unsupported regular expression in a JSON path";

struct UnicodePattern {
  std::string text;
  bool is_exact = true;
};

// In Redis, \d, \s and \w cover all of Unicode, but in RE2 only ASCII. This spells them out. RE2 cannot
// express a Unicode word boundary, or a negated class within brackets.
UnicodePattern with_unicode_classes(std::string_view pattern) {
  constexpr std::string_view kLetters = "dswDSW";
  constexpr std::string_view kClasses[] = {R"(\p{Nd})", R"(\t-\r\x85\pZ)", R"(\pL\pM\p{Nd}\p{Nl}\p{Pc})"};
  UnicodePattern out;
  std::size_t brackets = 0;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] != '\\' || i + 1 == pattern.size()) {
      if (pattern[i] == '[' && (brackets == 0 || pattern.substr(i, 2) == "[:")) ++brackets;
      if (pattern[i] == ']' && brackets > 0) --brackets;
      out.text += pattern[i];
      continue;
    }
    const char letter = pattern[++i];
    const std::size_t row = kLetters.find(letter);
    if (row < kLetters.size() && brackets == 0) {
      out.text.append(row < 3 ? "[" : "[^").append(kClasses[row % 3]).append("]");
    } else if (row < 3) {
      out.text += kClasses[row];
    } else {
      if (row < kLetters.size() || letter == 'b' || letter == 'B') out.is_exact = false;
      out.text += pattern.substr(i - 1, 2);
    }
  }
  return out;
}

// RE2's memory limit does not cover parsing, in which each Unicode class expands to hundreds of ranges.
std::size_t parsing_steps(std::string_view pattern) {
  std::size_t steps = 200 + 32 * pattern.size();
  for (std::size_t i = 1; i < pattern.size(); ++i) {
    if (pattern[i - 1] == '\\' && (pattern[i] == 'p' || pattern[i] == 'P')) steps += 5000;
  }
  return steps;
}

}  // namespace

struct RegexCache::Programs {
  static constexpr std::size_t kMaxKept = 64;
  static constexpr std::size_t kMaxMemory = 1024 * 1024;
  static constexpr std::size_t kMaxParsingSteps = 4'000'000;

  // Returns null if the budget has failed.
  const RE2* compile(std::string_view pattern, Budget& budget) {
    if (const auto found = by_pattern.find(pattern); found != by_pattern.end()) return &found->second;
    const std::size_t steps = parsing_steps(pattern);
    if (budget.is_limited() && steps > kMaxParsingSteps) budget.fail(kRegexTooLarge);
    if (!budget.spend(steps)) return nullptr;
    if (by_pattern.size() == kMaxKept) by_pattern.erase(by_pattern.begin());
    RE2::Options options;
    options.set_log_errors(false);
    options.set_never_capture(true);
    options.set_max_mem(budget.is_limited() ? kMaxMemory : 32 * kMaxMemory);
    const std::string source(pattern);
    const RE2& program = by_pattern.try_emplace(source, source, options).first->second;
    if (!program.ok() && !budget.is_limited()) budget.fail(kRegexUnsupported);
    if (program.error_code() == RE2::ErrorPatternTooLarge) budget.fail(kRegexTooLarge);
    return budget.spend(program.ok() ? 16 * static_cast<std::size_t>(program.ProgramSize()) : 0) ? &program
                                                                                                 : nullptr;
  }

  std::map<std::string, RE2, std::less<>> by_pattern;
};

RegexCache::RegexCache() = default;
RegexCache::~RegexCache() = default;

bool RegexCache::matches(std::string_view text, std::string_view pattern, Budget& budget) {
  if (!budget.spend(8 + (pattern.size() + text.size()) / 4)) return false;
  if (programs_ == nullptr) programs_ = std::make_unique<Programs>();
  const RE2* program = programs_->compile(pattern, budget);
  if (program == nullptr || !program->ok()) return false;
  // At worst, RE2 runs the whole program for each byte.
  if (!budget.spend(text.size() * (1 + static_cast<std::size_t>(program->ProgramSize()) / 64))) return false;
  if (pattern.find('\\') != std::string_view::npos &&
      std::ranges::any_of(text, [](char c) { return (c & 0x80) != 0; })) {
    const UnicodePattern unicode = with_unicode_classes(pattern);
    if (!unicode.is_exact && !budget.is_limited()) return budget.fail(kRegexUnsupported);
    program = programs_->compile(unicode.text, budget);
  }
  return program != nullptr && program->ok() && RE2::PartialMatch({text.data(), text.size()}, *program);
}

}  // namespace skein::json
