// Lines of a Sentinel's configuration, and behind each empty line what it is told then: hellos, and INFO of
// every server. Whatever that was, it can read what it has written.
#include <skein/config/rewrite.h>
#include <skein/sentinel/sentinel.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "targets.h"

namespace skein::fuzz {

namespace {

using sentinel::Channel;
using SentinelWords = std::vector<std::string>;

bool can_run(const std::string&) { return true; }

class Talk {
 public:
  void configure(std::string_view line) {
    SentinelWords words;
    while (!line.empty()) {
      const std::size_t end = std::min(line.find(' '), line.size());
      words.emplace_back(line.substr(0, end));
      line.remove_prefix(std::min(end + 1, line.size()));
    }
    if (words.size() > 1) (void)sentinel_.apply_line(words, can_run);
  }

  void start() { take(sentinel_.start(26379, now_)); }

  void hear(std::string_view text) {
    now_.mono += milliseconds{1100};
    now_.wall.value += 1100;
    take(sentinel_.tick(now_));
    if (!text.starts_with("run_id:")) {
      take(sentinel_.on_hello(text.substr(0, text.find('\n')), now_));
    }
    info_.clear();
    for (const char c : text) info_ += c == '\n' ? std::string("\r\n") : std::string(1, c);
    // What follows from an answer may be asked at once.
    for (int round = 0; round < 3; ++round) answer();
  }

  void check_written() const {
    const auto lines = sentinel_.generate_lines();
    const auto read = merge_sentinel_state(write_sentinel_state({}, lines), {});
    expect(read && *read == lines, "the file says what was to be written");
    sentinel::Sentinel again(Random(2), now_);
    auto sorted = lines;
    std::stable_sort(sorted.begin(), sorted.end(), [](const SentinelWords& a, const SentinelWords& b) {
      return sentinel::Sentinel::load_pass(a) < sentinel::Sentinel::load_pass(b);
    });
    for (const SentinelWords& words : sorted) {
      const auto taken = again.apply_line(words, can_run);
      if (!taken) throw Finding("written and not readable: " + words[0] + ": " + taken.error().message());
    }
    expect(again.generate_lines() == lines, "written again it is the same");
  }

 private:
  void take(sentinel::Effects effects) {
    for (const auto& effect : effects) {
      const auto* const send = std::get_if<sentinel::Send>(&effect);
      if (send != nullptr && send->channel == Channel::kRequests)
        asked_.emplace_back(send->link, send->words[0]);
    }
  }

  void answer() {
    for (const auto& [link, word] : std::exchange(asked_, {})) {
      const Reply reply = word == "INFO"
                              ? Reply{.kind = Reply::Kind::kText, .text = info_, .number = 0, .parts = {}}
                              : Reply{.kind = Reply::Kind::kStatus, .text = "PONG", .number = 0, .parts = {}};
      take(sentinel_.on_reply(link, Channel::kRequests, reply, now_));
    }
  }

  Now now_{MonoTime{seconds{1000}}, {1'700'000'000'000}};
  sentinel::Sentinel sentinel_{Random(1), now_};
  std::vector<std::pair<sentinel::LinkId, std::string>> asked_;
  std::string info_;
};

}  // namespace

void fuzz_sentinel(Input input) {
  const ExactBytes bytes(text_of(input));
  std::string_view text = bytes.view();
  Talk talk;
  bool is_configured = false;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(is_configured ? "\n\n" : "\n"), text.size());
    const std::string_view piece = text.substr(0, end);
    text.remove_prefix(std::min(end + (is_configured ? 2 : 1), text.size()));
    if (is_configured) {
      talk.hear(piece);
    } else if (piece.empty()) {
      talk.start();
      is_configured = true;
    } else {
      talk.configure(piece);
    }
  }
  if (is_configured) talk.check_written();
}

}  // namespace skein::fuzz
