// A closed-loop load generator: so many connections, each with so many requests in flight,
// the next batch of a connection sent when its last one is answered. With -R, batches are due at a fixed rate
// instead, and their latency includes the time that they wait for a free connection.
//
// It has to keep a faster server than redis busy from one core of the same machine, so it
// does as little as it can per operation: requests are rendered before the clock starts, and
// of a reply only its length is looked at. With --pid it also reads that process's CPU time,
// over all threads, while nothing is in flight at the window's two ends.

#include <fcntl.h>
#include <getopt.h>
#include <sys/epoll.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <fstream>
#include <optional>
#include <random>
#include <sstream>
#include <utility>
#include <vector>

#include "server_cpu.h"
#include "tcp_client.h"
#include "tls_client.h"

namespace skein::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

enum class Mode { kGet, kSet, kMixed, kPrefill, kWords, kMix };

constexpr std::size_t kShortValue = 16;

struct Options {
  std::string host = "127.0.0.1";
  std::uint16_t port = 6379;
  std::string password;
  std::string identity;  // for TLS
  unsigned connections = 50;
  unsigned pipeline = 1;
  std::uint64_t operations = 0;
  double seconds = 0;
  std::uint64_t warmup = 0;  // operations
  double warmup_seconds = 0;
  double rate = 0;  // Requests per second, or 0 for as many as possible.
  std::uint64_t first_key = 0;
  std::uint64_t keys = 1'000'000;
  std::uint64_t expire_seconds = 0;
  std::uint64_t seed = 1;
  std::size_t value_size = kShortValue;
  bool measures_latency = false;
  Mode mode = Mode::kGet;
  std::vector<std::string> words;  // kWords: the call, with kAnyNumber for a random one
  std::string mix;                 // The path of a file that read_mix accepts.
  std::string beginning;           // calls that each connection begins with
  std::vector<int> pids;           // whose CPU time is told
};

// As redis-benchmark has it: twelve digits, another number each time.
constexpr std::string_view kAnyNumber = "__rand_int__";
constexpr std::size_t kDigits = 12;
static_assert(kAnyNumber.size() == kDigits);

// Keys are 16 bytes, and values of that size say whose they are.
std::string render_get(std::uint64_t key) {
  return fmt::format("*2\r\n$3\r\nGET\r\n$16\r\nkey:{:012}\r\n", key);
}

std::string render_set(std::uint64_t key, const Options& options) {
  const std::string value = options.value_size == kShortValue ? fmt::format("val:{:012}", key)
                                                              : std::string(options.value_size, 'v');
  if (options.expire_seconds == 0) {
    return fmt::format("*3\r\n$3\r\nSET\r\n$16\r\nkey:{:012}\r\n${}\r\n{}\r\n", key, value.size(), value);
  }
  const std::string seconds = std::to_string(options.expire_seconds);
  return fmt::format("*5\r\n$3\r\nSET\r\n$16\r\nkey:{:012}\r\n${}\r\n{}\r\n$2\r\nEX\r\n${}\r\n{}\r\n", key,
                     value.size(), value, seconds.size(), seconds);
}

std::string render_words(const std::vector<std::string>& words) {
  std::string request = fmt::format("*{}\r\n", words.size());
  for (const std::string& word : words) request += fmt::format("${}\r\n{}\r\n", word.size(), word);
  return request;
}

// A step of a mix is one or more commands that are sent together. It counts as one operation.
struct Step {
  std::string bytes;
  unsigned replies = 0;
};

// Each line of the file is a step, with tabs between its commands and spaces between their arguments.
std::vector<Step> read_mix(const std::string& path) {
  std::vector<Step> steps;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    Step& step = steps.emplace_back();
    std::istringstream commands(line);
    for (std::string command; std::getline(commands, command, '\t'); ++step.replies) {
      std::istringstream words(command);
      step.bytes += render_words({std::istream_iterator<std::string>(words), {}});
    }
  }
  if (steps.empty()) give_up(path);
  return steps;
}

// Where batches of requests come from: a ring of random ones rendered beforehand, or, when
// filling, each key once in turn.
class Requests {
 public:
  explicit Requests(const Options& options)
      : options_(options), next_key_(options.first_key), random_(options.seed) {
    if (options.mode == Mode::kPrefill) return;
    if (options.mode == Mode::kWords) {
      render_calls();
      return;
    }
    if (options.mode == Mode::kMix) {
      render_steps(read_mix(options.mix));
      return;
    }
    const std::size_t largest = options.mode == Mode::kGet ? 64 : options.value_size + 64;
    const std::uint64_t fitting = std::min<std::uint64_t>(kRingRequests, kRingBytes / largest);
    const std::uint64_t count = std::max<std::uint64_t>(fitting, options.pipeline);
    rewrites_keys_ = count < kRingRequests && options.mode == Mode::kSet;
    for (std::uint64_t i = 0; i < count; ++i) {
      const std::uint64_t key = random_key();
      const bool write = options.mode == Mode::kSet || (options.mode == Mode::kMixed && random_() % 2 == 0);
      starts_.push_back(bytes_.size());
      bytes_ += write ? render_set(key, options) : render_get(key);
    }
    starts_.push_back(bytes_.size());
  }

  // The bytes of the next `count` requests; with prefill written to `own`, else a view of the ring.
  std::string_view take(unsigned count, std::string& own) {
    if (options_.mode == Mode::kPrefill) {
      own.clear();
      for (unsigned i = 0; i < count; ++i) own += render_set(next_key_++, options_);
      return own;
    }
    if (next_ + count >= starts_.size()) next_ = 0;
    const std::size_t from = starts_[next_];
    for (unsigned i = 0; rewrites_keys_ && i < count; ++i) rewrite_key(starts_[next_ + i]);
    next_ += count;
    return std::string_view(bytes_).substr(from, starts_[next_] - from);
  }

  // Returns the number of replies to the last `count` requests that were taken.
  [[nodiscard]] unsigned replies_to(unsigned count) const {
    return replies_before_.empty() ? count : replies_before_[next_] - replies_before_[next_ - count];
  }

 private:
  // As many as there are keys by default; a longer ring would only cost memory.
  static constexpr std::uint64_t kRingRequests = 1'000'000;
  // Of large values fewer, whose keys are written anew each time they come round: so few would stay in a
  // cache.
  static constexpr std::uint64_t kRingBytes = 128ULL << 20;

  void render_calls() {
    const std::string call = render_words(options_.words);
    const std::uint64_t count =
        std::max<std::uint64_t>(std::min<std::uint64_t>(kRingRequests, kRingBytes / call.size()),
                                options_.pipeline);
    for (std::uint64_t i = 0; i < count; ++i) {
      starts_.push_back(bytes_.size());
      bytes_ += call;
      for (std::size_t at = bytes_.find(kAnyNumber, starts_.back()); at != std::string::npos;
           at = bytes_.find(kAnyNumber, at + kDigits)) {
        write_number(bytes_.data() + at, random_key());
      }
    }
    starts_.push_back(bytes_.size());
  }

  // Draws steps at random. All keys of one step get the same number.
  void render_steps(const std::vector<Step>& steps) {
    constexpr std::size_t kRingSteps = 50'000;
    replies_before_.push_back(0);
    while (starts_.size() < kRingSteps + options_.pipeline) {
      const Step& step = steps[random_() % steps.size()];
      const std::uint64_t key = random_key();
      starts_.push_back(bytes_.size());
      bytes_ += step.bytes;
      replies_before_.push_back(replies_before_.back() + step.replies);
      for (std::size_t at = starts_.back(); (at = bytes_.find(kAnyNumber, at)) != std::string::npos;)
        write_number(bytes_.data() + at, key);
    }
    starts_.push_back(bytes_.size());
  }

  static void write_number(char* digits, std::uint64_t number) {
    for (int place = kDigits - 1; place >= 0; --place, number /= 10) {
      digits[place] = static_cast<char>('0' + number % 10);
    }
  }

  std::uint64_t random_key() { return options_.first_key + random_() % options_.keys; }

  // It may be on its way on another connection still. Keys have one length, so that does no harm.
  void rewrite_key(std::size_t start) {
    write_number(bytes_.data() + bytes_.find("key:", start) + 4, random_key());
  }

  const Options& options_;
  std::uint64_t next_key_;
  std::mt19937_64 random_;
  bool rewrites_keys_ = false;
  std::size_t next_ = 0;
  std::string bytes_;
  std::vector<std::size_t> starts_;
  std::vector<unsigned> replies_before_;  // For a mix, the number of replies to the ring before each step.
};

struct Tally {
  std::uint64_t operations = 0;
  std::uint64_t misses = 0;
  std::uint64_t errors = 0;
  std::string first_error;
  std::vector<std::chrono::nanoseconds> round_trips;  // One per batch, if latency is measured.
};

// Returns a percentile of the sorted `times` in nanoseconds, or 0 if there are none.
std::int64_t percentile(const std::vector<std::chrono::nanoseconds>& times, std::size_t percent) {
  return times.empty() ? 0 : times[std::min(times.size() * percent / 100, times.size() - 1)].count();
}

// Length of the element at the front of `bytes`, of which the end may still be to come; 0 when that cannot be
// told yet. Of a collection it is the first line, and its elements are added to `elements`.
std::size_t element_length(std::string_view bytes, std::uint64_t& elements, Tally& tally) {
  constexpr std::size_t kSixteenByteBulk = 23;
  if (bytes.size() >= kSixteenByteBulk && bytes.starts_with("$16\r\n")) return kSixteenByteBulk;
  const std::size_t line = bytes.find("\r\n");
  if (line == std::string_view::npos) return 0;
  if (bytes[0] == '-') {
    if (tally.errors++ == 0) tally.first_error = bytes.substr(0, line);
    return line + 2;
  }
  if (bytes[0] == '_') ++tally.misses;
  if (bytes[0] != '$' && bytes[0] != '*' && bytes[0] != '>') return line + 2;
  const long length = std::strtol(bytes.data() + 1, nullptr, 10);
  if (length < 0) {
    ++tally.misses;
    return line + 2;
  }
  if (bytes[0] != '$') {
    elements += static_cast<std::uint64_t>(length);
    return line + 2;
  }
  return line + 2 + static_cast<std::size_t>(length) + 2;
}

struct Connection {
  int fd = -1;
  std::optional<TlsClient> tls;
  unsigned awaited = 0;
  SteadyClock::time_point batch_sent;
  bool waits_for_room = false;
  std::string own_requests;
  std::string_view unsent;
  std::string partial_reply;
  std::uint64_t elements = 1;  // still to come of the reply under way
  std::size_t to_come = 0;     // bytes of the first of them
  bool has_begun = false;      // it
  bool is_push = false;        // it is no reply
};

class Load {
 public:
  explicit Load(const Options& options) : options_(options), requests_(options) {
    poll_ = ::epoll_create1(EPOLL_CLOEXEC);
    connections_.resize(options.connections);
    for (Connection& connection : connections_) open(connection);
  }

  // Runs until `operations` are answered or, when that is 0, for `seconds`; returns with
  // nothing in flight.
  Tally run(std::uint64_t operations, double seconds) {
    tally_ = {};
    budget_ = operations ? operations : UINT64_MAX;
    const auto end = SteadyClock::now() + std::chrono::duration_cast<SteadyClock::duration>(
                                              std::chrono::duration<double>(seconds));
    next_due_ = SteadyClock::now();
    idle_.clear();
    for (Connection& connection : connections_) on_idle(connection);
    std::vector<epoll_event> events(connections_.size());
    while (busy_ > 0 || (options_.rate > 0 && budget_ > 0)) {
      const bool polls = options_.rate > 0 && budget_ > 0;
      if (polls) send_due_batches();
      const timespec timeout = polls ? time_until_due() : timespec{.tv_sec = 30, .tv_nsec = 0};
      const int ready =
          ::epoll_pwait2(poll_, events.data(), static_cast<int>(events.size()), &timeout, nullptr);
      if (ready < 0 && errno == EINTR) continue;
      if (ready <= 0 && !polls) {
        fmt::print(stderr, "no reply for 30 seconds\n");
        std::exit(1);
      }
      if (operations == 0 && SteadyClock::now() >= end) budget_ = 0;
      for (int i = 0; i < ready; ++i) {
        Connection& connection = connections_[events[i].data.u32];
        if (events[i].events & EPOLLOUT) flush(connection);
        if (events[i].events & ~std::uint32_t{EPOLLOUT}) receive(connection);
      }
    }
    return std::move(tally_);
  }

 private:
  void open(Connection& connection) {
    connection.fd = connect_to(options_.host, options_.port);
    if (!options_.identity.empty()) connection.tls.emplace(connection.fd, options_.identity);
    if (!options_.password.empty()) {
      const std::string request = fmt::format("AUTH {}\r\n", options_.password);
      connection.tls ? static_cast<void>(connection.tls->send(request)) : send_all(connection.fd, request);
      char reply[64];
      const ssize_t got = connection.tls ? connection.tls->receive(reply, sizeof reply)
                                         : ::recv(connection.fd, reply, sizeof reply, 0);
      if (got <= 0 || reply[0] != '+') give_up("AUTH");
    }
    if (!options_.beginning.empty()) ask_all(connection.fd, options_.beginning);
    ::fcntl(connection.fd, F_SETFL, O_NONBLOCK);
    watch(connection, EPOLL_CTL_ADD, EPOLLIN);
  }

  void watch(Connection& connection, int operation, std::uint32_t what) {
    epoll_event event{};
    event.events = what;
    event.data.u32 = static_cast<std::uint32_t>(&connection - connections_.data());
    if (::epoll_ctl(poll_, operation, connection.fd, &event) != 0) give_up("epoll_ctl");
  }

  void on_idle(Connection& connection) {
    options_.rate > 0 ? idle_.push_back(&connection) : send_batch(connection);
  }

  // At a high rate the intervals are shorter than a timer's resolution, so the loop polls.
  [[nodiscard]] timespec time_until_due() const {
    constexpr double kMaxTimedRate = 5000;
    if (options_.rate > kMaxTimedRate * options_.pipeline) return {};
    if (idle_.empty()) return {.tv_sec = 1, .tv_nsec = 0};
    const std::int64_t left =
        std::clamp<std::int64_t>((next_due_ - SteadyClock::now()).count(), 0, 999'999'999);
    return {.tv_sec = 0, .tv_nsec = left};
  }

  void send_due_batches() {
    const auto interval = std::chrono::duration_cast<SteadyClock::duration>(
        std::chrono::duration<double>(options_.pipeline / options_.rate));
    for (const auto now = SteadyClock::now(); next_due_ <= now && !idle_.empty(); next_due_ += interval) {
      Connection& connection = *idle_.front();
      idle_.pop_front();
      send_batch(connection);
      connection.batch_sent = next_due_;
    }
  }

  void send_batch(Connection& connection) {
    const auto count = static_cast<unsigned>(std::min<std::uint64_t>(options_.pipeline, budget_));
    if (count == 0) return;
    if (budget_ != UINT64_MAX) budget_ -= count;
    tally_.operations += count;
    connection.unsent = requests_.take(count, connection.own_requests);
    connection.awaited = requests_.replies_to(count);
    ++busy_;
    if (options_.measures_latency) connection.batch_sent = SteadyClock::now();
    flush(connection);
  }

  // A batch nearly always fits the socket's buffer; the rest waits for room.
  void flush(Connection& connection) {
    const ssize_t sent = connection.tls ? connection.tls->send(connection.unsent)
                                        : ::send(connection.fd, connection.unsent.data(),
                                                 connection.unsent.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) give_up("send");
    if (sent > 0) connection.unsent.remove_prefix(static_cast<std::size_t>(sent));
    if (connection.waits_for_room == connection.unsent.empty()) {
      connection.waits_for_room = !connection.unsent.empty();
      watch(connection, EPOLL_CTL_MOD, connection.waits_for_room ? EPOLLIN | EPOLLOUT : EPOLLIN);
    }
  }

  void receive(Connection& connection) {
    const std::size_t kept = connection.partial_reply.size();
    std::memcpy(buffer_.data(), connection.partial_reply.data(), kept);
    char* const room = buffer_.data() + kept;
    const ssize_t got = connection.tls ? connection.tls->receive(room, buffer_.size() - kept)
                                       : ::recv(connection.fd, room, buffer_.size() - kept, 0);
    if (got < 0 && errno == EAGAIN) return;
    if (got <= 0) {
      if (got == 0) errno = ECONNRESET;
      give_up("recv");
    }
    std::string_view left(buffer_.data(), kept + static_cast<std::size_t>(got));
    const bool was_busy = connection.awaited != 0;
    while (!left.empty()) {
      if (!std::exchange(connection.has_begun, true)) connection.is_push = left[0] == '>';
      if (connection.to_come == 0) {
        connection.to_come = element_length(left, connection.elements, tally_);
      }
      if (connection.to_come == 0) break;
      const std::size_t here = std::min(connection.to_come, left.size());
      left.remove_prefix(here);
      connection.to_come -= here;
      if (connection.to_come != 0) break;
      if (--connection.elements != 0) continue;
      connection.elements = 1;
      connection.has_begun = false;
      if (connection.is_push) continue;
      --connection.awaited;
    }
    connection.partial_reply.assign(left);
    if (was_busy && connection.awaited == 0) {
      --busy_;
      if (options_.measures_latency) tally_.round_trips.push_back(SteadyClock::now() - connection.batch_sent);
      on_idle(connection);
    }
    if (connection.tls && connection.tls->has_hidden_bytes()) receive(connection);
  }

  const Options& options_;
  Requests requests_;
  std::vector<Connection> connections_;
  std::vector<char> buffer_ = std::vector<char>(1 << 20);
  Tally tally_;
  std::deque<Connection*> idle_;
  SteadyClock::time_point next_due_;
  std::uint64_t budget_ = 0;
  unsigned busy_ = 0;
  int poll_ = -1;
};

[[noreturn]] void usage() {
  fmt::print(
      stderr,
      "skein-loadgen [-h host] [-p port] [-a password] [-c connections] [-P pipeline]\n"
      "              [-n operations | -t seconds] [-w warm-up operations | -W seconds] [-m get|set|mixed|prefill]\n"
      "              [-r keys] [-d value size] [-f first key] [-e expire seconds] [-s seed] [-i server pid]\n"
      "              [-b a call that each connection begins with]... | [-T a file with certificate and key, for TLS]\n"
      "              [-l, to measure the round-trip time of a pipeline] [-R requests per second]\n"
      "              [a call, with __rand_int__ for one of the keys' numbers | -M a file with a mix of calls]\n");
  std::exit(2);
}

Mode parse_mode(std::string_view name) {
  if (name == "get") return Mode::kGet;
  if (name == "set") return Mode::kSet;
  if (name == "mixed") return Mode::kMixed;
  if (name == "prefill") return Mode::kPrefill;
  usage();
}

Options parse_options(int argc, char** argv) {
  Options options;
  int letter = 0;
  while ((letter = ::getopt(argc, argv, "+h:p:a:c:P:n:t:w:W:m:r:d:f:e:s:i:b:T:R:M:l")) != -1) {
    const auto number = [] { return std::strtoull(optarg, nullptr, 10); };
    switch (letter) {
      case 'h': options.host = optarg; break;
      case 'p': options.port = static_cast<std::uint16_t>(number()); break;
      case 'a': options.password = optarg; break;
      case 'T': options.identity = optarg; break;
      case 'M': options.mix = optarg; break;
      case 'l': options.measures_latency = true; break;
      case 'c': options.connections = static_cast<unsigned>(number()); break;
      case 'P': options.pipeline = static_cast<unsigned>(number()); break;
      case 'n': options.operations = number(); break;
      case 't': options.seconds = std::strtod(optarg, nullptr); break;
      case 'w': options.warmup = number(); break;
      case 'W': options.warmup_seconds = std::strtod(optarg, nullptr); break;
      case 'R': options.rate = std::strtod(optarg, nullptr); break;
      case 'm': options.mode = parse_mode(optarg); break;
      case 'r': options.keys = number(); break;
      case 'd': options.value_size = number(); break;
      case 'f': options.first_key = number(); break;
      case 'e': options.expire_seconds = number(); break;
      case 's': options.seed = number(); break;
      case 'i': options.pids.push_back(static_cast<int>(number())); break;
      case 'b': options.beginning += fmt::format("{}\r\n", optarg); break;
      default: usage();
    }
  }
  options.words.assign(argv + optind, argv + argc);
  if (!options.words.empty()) options.mode = Mode::kWords;
  if (!options.mix.empty()) options.mode = Mode::kMix;
  if (options.mode == Mode::kPrefill) options.operations = options.keys;
  if (options.operations == 0 && options.seconds <= 0) usage();
  if (!options.identity.empty() && !options.beginning.empty()) usage();
  if (options.connections == 0 || options.pipeline == 0 || options.keys == 0) usage();
  return options;
}

// The output is one line of JSON, which bench_servers.py reads.
int run(const Options& options) {
  raise_descriptor_limit();
  Load load(options);
  if (options.warmup > 0 || options.warmup_seconds > 0) load.run(options.warmup, options.warmup_seconds);
  const std::uint64_t cpu_before = settled_cpu_time(options.pids);
  const std::uint64_t main_cpu_before = main_thread_cpu_time(options.pids);
  const auto start = SteadyClock::now();
  Tally tally = load.run(options.operations, options.seconds);
  const std::chrono::duration<double> took = SteadyClock::now() - start;
  const std::uint64_t cpu = settled_cpu_time(options.pids) - cpu_before;
  auto& times = tally.round_trips;
  std::sort(times.begin(), times.end());
  fmt::print(
      R"({{"ops": {}, "seconds": {:.6f}, "cpu_ns": {}, "main_cpu_ns": {}, "misses": {}, "errors": {}, )"
      R"("p50_ns": {}, "p99_ns": {}, "max_ns": {}}})"
      "\n",
      tally.operations, took.count(), cpu, main_thread_cpu_time(options.pids) - main_cpu_before, tally.misses,
      tally.errors, percentile(times, 50), percentile(times, 99), percentile(times, 100));
  if (tally.errors) fmt::print(stderr, "first error: {}\n", tally.first_error);
  return tally.errors ? 1 : 0;
}

}  // namespace
}  // namespace skein::bench

int main(int argc, char** argv) { return skein::bench::run(skein::bench::parse_options(argc, argv)); }
