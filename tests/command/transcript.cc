#include "transcript.h"

#include <algorithm>
#include <set>
#include <vector>

#include <fmt/ranges.h>

#include <skein/base/text.h>
#include <skein/config/settings.h>

namespace skein {
namespace {

std::string with_bytes_escaped(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) {
    text +=
        c >= ' ' && c <= '~' ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  }
  return text;
}

// Takes one reply off the front of `bytes`.
std::string take_written_reply(std::string_view& bytes, bool sorted = false) {
  const std::size_t end = bytes.find("\r\n");
  if (end == std::string_view::npos) return "(waits)";
  const char kind = bytes[0];
  const std::string head(bytes.substr(1, end - 1));
  bytes.remove_prefix(end + 2);
  if (kind == ':') return head;
  if (kind == '_') return "null";
  if (kind == ',') return "double(" + head + ")";
  // A few of redis's errors end with a blank, which a line of a transcript cannot.
  if (kind == '+' || kind == '-') return kind + head.substr(0, head.find_last_not_of(' ') + 1);
  if (head == "-1") return kind == '$' ? "nil" : "nil-array";
  const std::size_t size = std::stoul(head);
  if (kind == '$') {
    const std::string text = with_bytes_escaped(bytes.substr(0, size));
    bytes = bytes.substr(size + 2);
    return "'" + text + "'";
  }
  std::vector<std::string> elements(size);
  for (std::string& element : elements) {
    element = take_written_reply(bytes);
    if (kind == '%') element += ": " + take_written_reply(bytes);
  }
  if (sorted) std::sort(elements.begin(), elements.end());
  const std::string inside = fmt::format("{}", fmt::join(elements, ", "));
  if (kind == '%') return "{" + inside + "}";
  return (kind == '*' ? "[" : kind == '~' ? "set[" : "push[") + inside + "]";
}

std::string written_reply(std::string_view bytes, bool sorted = false) {
  const std::string reply = take_written_reply(bytes, sorted);
  return bytes.empty() ? reply : reply + " and then " + with_bytes_escaped(bytes);
}

std::vector<std::string> words_of_request(std::string_view request) {
  std::vector<std::string> words = split_words(request).value();
  for (std::string& word : words) {
    if (word.size() > 4 && word[0] == '<' && word[2] == '*') word.assign(std::stoul(word.substr(3)), word[1]);
  }
  return words;
}

std::vector<std::string> steps_of_transcript(std::string_view transcript) {
  std::vector<std::string> steps;
  std::size_t margin = std::string_view::npos;
  while (!transcript.empty()) {
    const std::string_view line = transcript.substr(0, transcript.find('\n'));
    transcript.remove_prefix(std::min(line.size() + 1, transcript.size()));
    const std::size_t indent = line.find_first_not_of(' ');
    if (indent == std::string_view::npos) continue;
    margin = std::min(margin, indent);
    if (indent == margin) steps.emplace_back(line.substr(indent));
    if (indent > margin) steps.back() += line.substr(indent - 1);
  }
  return steps;
}

std::string titled_list(std::string_view title, const std::vector<std::string>& items) {
  return items.empty() ? "" : with_bytes_escaped(fmt::format(" | {}: {}", title, fmt::join(items, "; ")));
}

// Without their database, and without the MULTI and EXEC around several.
std::vector<std::string> calls_among_effects(const std::vector<std::string>& effects) {
  std::vector<std::string> calls;
  for (const std::string& effect : effects) {
    if (effect.starts_with("0 ")) calls.push_back(effect.substr(2));
  }
  return calls;
}

std::vector<std::string> events_among_messages(std::string_view messages) {
  // Each has four texts: pmessage, the pattern, a channel that ends with the event, and the key.
  const std::vector<std::string> texts = texts_of(messages);
  std::vector<std::string> events;
  for (std::size_t i = 0; i + 3 < texts.size(); i += 4) {
    events.push_back(texts[i + 2].substr(texts[i + 2].find(':') + 1) + " " + texts[i + 3]);
  }
  return events;
}

}  // namespace

TranscriptTest::TranscriptTest() {
  EXPECT_EQ(run("CONFIG", "SET", "notify-keyspace-events", "EA"), ok());
  notices_.set(config.settings().notify_keyspace_events);
  subscriber_.run("PSUBSCRIBE", "__keyevent@*");
}

void TranscriptTest::play(std::string_view transcript) {
  for (const std::string& step : steps_of_transcript(transcript)) play_step(step);
}

void TranscriptTest::play_step(const std::string& step) {
  if (step.ends_with(" ms later)")) return advance(milliseconds{std::stol(step.substr(1))});
  const std::size_t arrow = std::min({step.find(" -> "), step.find(" ~> "), step.find(" => ")});
  if (arrow == std::string::npos) {
    const std::string reply = send(step);
    EXPECT_FALSE(reply.empty() || reply[0] == '-') << step << ": " << reply;
    return;
  }
  const std::string request = step.substr(0, arrow);
  const std::string expected = step.substr(arrow + 4);
  const char kind = step[arrow + 1];
  const std::string got =
      kind == '=' ? reply_and_all_else(request) : written_reply(send(request), kind == '~');
  EXPECT_EQ(got, expected) << request;
}

std::string TranscriptTest::send(std::string request) {
  const std::string first = request.substr(0, request.find(' '));
  if (first.ends_with(':')) {
    BedClient*& other = named_clients_[first];
    if (other == nullptr) other = &connect();
    request.erase(0, first.size());
    return request.empty() ? other->take_output() : other->run(words_of_request(request));
  }
  if (!first.starts_with('(')) return client().run(words_of_request(request));
  request.erase(0, first.size());
  std::string reply;
  const int last = std::stoi(first.substr(first.find("..") + 2));
  for (int number = std::stoi(first.substr(1)); number <= last; ++number) {
    std::string numbered;
    for (const char c : request) numbered += c == '#' ? std::to_string(number) : std::string(1, c);
    reply = client().run(words_of_request(numbered));
  }
  return reply;
}

std::string TranscriptTest::reply_and_all_else(const std::string& request) {
  // Any argument may be a key, so each has a client that watches it.
  const std::vector<std::string> words = words_of_request(request);
  std::map<std::string, BedClient*> watchers;
  for (const std::string& word : std::set<std::string>(words.begin() + 1, words.end())) {
    watchers[word] = &connect();
    watchers[word]->run("WATCH", word);
  }
  take_effects();
  subscriber_.take_output();

  const std::string reply = written_reply(send(request));
  std::string all_else = titled_list("replicas", calls_among_effects(take_effects()));
  all_else += titled_list("events", events_among_messages(subscriber_.take_output()));
  std::vector<std::string> touched;
  for (const auto& [key, watcher] : watchers) {
    watcher->run("MULTI");
    if (watcher->run("EXEC") == null_array()) touched.push_back(key);
    disconnect(*watcher);
  }
  all_else += titled_list("watch", touched);
  return reply + (all_else.empty() ? " | nothing else" : all_else);
}

}  // namespace skein
