#include <skein/modules/json/regex_cache.h>

#include <map>
#include <string>

#include <re2/re2.h>

#include "alphabet.h"

namespace skein::json {

namespace {

// RE2's memory limit does not cover parsing, in which each Unicode class expands to hundreds of ranges.
std::size_t parsing_steps(std::string_view pattern) {
  std::size_t steps = 200 + 32 * pattern.size();
  for (std::size_t i = 1; i < pattern.size(); ++i) {
    if (pattern[i - 1] == '\\' && (pattern[i] == 'p' || pattern[i] == 'P')) steps += 5000;
  }
  return steps;
}

// Returns whether an error shows that the pattern is invalid in Redis too, and not merely unknown to RE2.
bool is_malformed(RE2::ErrorCode code) {
  return code == RE2::ErrorMissingParen || code == RE2::ErrorUnexpectedParen ||
         code == RE2::ErrorMissingBracket || code == RE2::ErrorTrailingBackslash ||
         code == RE2::ErrorRepeatArgument;
}

RE2::Options regex_options(std::int64_t megabytes, const Budget& budget) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem((budget.is_limited() ? megabytes : 32) << 20);
  return options;
}

}  // namespace

// Runs a pattern directly where RE2's ASCII classes give the right result, and otherwise through an Alphabet.
class Regex {
 public:
  explicit Regex(std::string_view pattern) : pattern_(parse_pattern(pattern)) {}

  bool matches(std::string_view text, Budget& budget) {
    // As a replica of Redis, earlier versions executed and logged such patterns, and their AOFs must keep
    // that meaning.
    if (pattern_.is_misread && budget.sender() != Sender::kAof) return budget.fail(kRegexUnsupported);
    const auto is_ascii = [](char c) { return (c & 0x80) == 0; };
    if (pattern_.has_property || (pattern_.has_perl_class && !std::ranges::all_of(text, is_ascii)))
      return matches_translated(text, budget);
    if (!direct_) {
      std::string source;
      for (const Pattern::Token& token : pattern_.tokens) source += token.text;
      compile(direct_, source, budget);
    }
    return run(direct_, text, budget);
  }

 private:
  bool matches_translated(std::string_view text, Budget& budget) {
    if (!alphabet_) {
      for (const std::string& source : pattern_.classes) {
        if (!budget.spend(parsing_steps(source))) return false;
      }
      // A set of patterns counts its DFA states as part of its memory.
      alphabet_.emplace(pattern_, regex_options(4, budget), budget);
    }
    const std::size_t known = alphabet_->size();
    const std::string symbols = alphabet_->translate_text(text, budget);
    if (!translated_ || alphabet_->size() != known)
      compile(translated_, alphabet_->translate_pattern(budget), budget);
    return run(translated_, symbols, budget);
  }

  static void compile(std::optional<RE2>& program, const std::string& source, Budget& budget) {
    if (!budget.spend(source.size())) return;
    const RE2::ErrorCode code = program.emplace(source, regex_options(1, budget)).error_code();
    if (code == RE2::NoError) {
      budget.spend(16 * static_cast<std::size_t>(program->ProgramSize()));
    } else if (!is_malformed(code) || !budget.is_limited()) {
      // A replica must not guess which values its primary has matched.
      budget.fail(code == RE2::ErrorPatternTooLarge ? kRegexTooLarge : kRegexUnsupported);
    }
  }

  // At worst, RE2 runs the whole program for each byte.
  static bool run(const std::optional<RE2>& program, std::string_view text, Budget& budget) {
    return program && program->ok() &&
           budget.spend(text.size() * (1 + static_cast<std::size_t>(program->ProgramSize()) / 64)) &&
           RE2::PartialMatch({text.data(), text.size()}, *program);
  }

  Pattern pattern_;
  std::optional<RE2> direct_;
  std::optional<Alphabet> alphabet_;
  std::optional<RE2> translated_;
};

struct RegexCache::Programs {
  std::map<std::string, Regex, std::less<>> by_pattern;
};

RegexCache::RegexCache() = default;
RegexCache::~RegexCache() = default;

bool RegexCache::matches(std::string_view text, std::string_view pattern, Budget& budget) {
  constexpr std::size_t kMaxKept = 64;
  constexpr std::size_t kMaxParsingSteps = 4'000'000;
  if (!budget.spend(8 + (pattern.size() + text.size()) / 4)) return false;
  if (programs_ == nullptr) programs_ = std::make_unique<Programs>();
  auto& kept = programs_->by_pattern;
  auto found = kept.find(pattern);
  if (found == kept.end()) {
    const std::size_t steps = parsing_steps(pattern);
    if (budget.is_limited() && steps > kMaxParsingSteps) return budget.fail(kRegexTooLarge);
    if (!budget.spend(steps)) return false;
    if (kept.size() == kMaxKept) kept.erase(kept.begin());
    found = kept.try_emplace(std::string(pattern), pattern).first;
  }
  return found->second.matches(text, budget);
}

}  // namespace skein::json
