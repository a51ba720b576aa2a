// Calls on data, a line each, with small thresholds so that few elements see every encoding. A second node is
// sent what replicas are, and in the end both hold the same; each value can be dumped and taken back as well.
// And calls as a primary says them, with the words that clients do not have.
#include <fmt/ranges.h>

#include <skein/base/text.h>
#include <skein/command/table/spec.h>
#include <skein/dispatch/stream_calls.h>

#include <algorithm>
#include <string>
#include <vector>

#include "../command/fixture.h"
#include "targets.h"

namespace skein::fuzz {

namespace {

constexpr std::size_t kMaxReply = 1UL << 20;
constexpr int kMaxLines = 200;

// What is told to replicas, carried out on another node as a replica does it.
class Follower final : public EffectSink {
 public:
  void add(int db, std::span<const std::string_view> arguments) override {
    Session& link = link_.session;
    link.db = db;
    bed.dispatcher.begin_batch();
    Prepared request{.arguments = arguments};
    bed.dispatcher.prepare(request, db);
    expect(request.command != nullptr, "a replica is told commands");
    bed.dispatcher.apply(link, request);
    const std::string reply = link_.take_output();
    if (!reply.empty() && reply[0] != '-' && !link_.suspended()) return;
    throw Finding(fmt::format("a replica is told {}, and that gives {}", fmt::join(arguments, " "), reply));
  }
  void begin_unit() override {}
  void end_unit() override {}

  CommandBed bed;

 private:
  BedClient& link_ = bed.connect();
};

// Takes one whole reply off the front. False when there is none.
bool skip_reply(std::string_view& bytes) {
  std::uint64_t elements = 1;
  while (elements > 0) {
    const std::size_t line = bytes.find("\r\n");
    if (line == std::string_view::npos || line == 0) return false;
    const char kind = bytes[0];
    const auto count = parse_int64(bytes.substr(1, line - 1));
    bytes.remove_prefix(line + 2);
    --elements;
    if (kind == '*' && count && *count > 0) elements += static_cast<std::uint64_t>(*count);
    if (kind != '$' || !count || *count < 0) continue;
    const auto size = static_cast<std::size_t>(*count);
    if (bytes.size() < size + 2 || bytes.substr(size, 2) != "\r\n") return false;
    bytes.remove_prefix(size + 2);
  }
  return true;
}

void set_up(CommandBed& bed, bool small) {
  (void)bed.config.set("proto-max-bulk-len", "1mb");
  (void)bed.config.set("enable-debug-command", "yes");
  if (!small) return;
  ValueRules& rules = bed.keyspace.context().rules.values;
  rules.hash_entries = rules.set_integers = rules.zset_entries = 3;
  rules.hash_value = rules.zset_value = 8;
  rules.list_bytes = 64;
  rules.stream_entries = 3;
  rules.hll_sparse_bytes = 40;
}

// Not what asks about the node, needs other nodes, or takes long to prove itself.
bool is_on_data(const Command* command) {
  if (command == nullptr || command->is(flag::kAdmin) || command->traits.moves_slot) return false;
  const std::string_view name = command->name;
  if (name == "select" || name == "swapdb" || name == "flushall" || name == "flushdb") return true;
  switch (command->spec->group) {
    case Group::kGeneric: return name != "wait";
    case Group::kString:
    case Group::kList:
    case Group::kSet:
    case Group::kSortedSet:
    case Group::kHash:
    case Group::kHyperLogLog:
    case Group::kTransactions:
    case Group::kGeo:
    case Group::kStream:
    case Group::kModule:
    case Group::kBitmap: return true;
    default: return false;
  }
}

// Clients of one node, of whom some wait. Who speaks next is the first that can.
class Crowd {
 public:
  explicit Crowd(CommandBed& bed) : bed_(bed) { speaking_ = &bed.client(); }

  void say(std::span<const std::string_view> words) {
    speaking_->session.output().set_bound(kMaxReply);
    const std::string bytes = speaking_->run(words);
    if (speaking_->suspended()) {
      expect(bytes.empty(), "who waits has no reply yet");
      speaking_ = &bed_.connect();
      return;
    }
    if (speaking_->session.output().has_passed_bound()) {
      speaking_ = &bed_.connect();
      return;
    }
    std::string_view left = bytes;
    expect(skip_reply(left) && left.empty(), "one whole reply");
  }

 private:
  CommandBed& bed_;
  BedClient* speaking_;
};

// By a client of its own, as the others may wait or have begun a transaction.
std::string digest(CommandBed& bed) { return bed.connect().run("DEBUG", "DIGEST"); }

// Returns the IDs and names in every stream's XINFO, because DEBUG DIGEST ignores consumer groups. Times and
// counters are left out: as in Redis, reading a pending entry again updates them only on the primary.
std::vector<std::string> stream_states(CommandBed& bed) {
  BedClient& client = bed.connect();
  std::vector<std::string> states;
  for (int db = 0; db < bed.keyspace.count(); ++db) {
    if (bed.keyspace.db(db).size() == 0) continue;
    client.run("SELECT", std::to_string(db));
    for (const std::string& key : texts_of(client.run("KEYS", "*"))) {
      const auto texts = texts_of(client.run("XINFO", "STREAM", key, "FULL", "COUNT", "0"));
      if (!texts.empty()) states.push_back(fmt::format("{} {} {}", db, key, fmt::join(texts, " ")));
    }
  }
  std::ranges::sort(states);
  return states;
}

// Every value goes through its form on disk, and nothing has changed.
void dump_and_restore(CommandBed& bed) {
  // Fields that have expired would go at the first lookup, and KEYS names a hash that has no others.
  for (int db = 0; db < bed.keyspace.count();) db += bed.keyspace.db(db).expire_some_fields() ? 0 : 1;
  const std::string before = digest(bed);
  for (int db = 0; db < bed.keyspace.count(); ++db) {
    if (bed.keyspace.db(db).size() == 0) continue;
    bed.run("SELECT", std::to_string(db));
    for (const std::string& key : texts_of(bed.run("KEYS", "*"))) {
      const auto payload = texts_of(bed.run("DUMP", key));
      expect(payload.size() == 1, "every value can be dumped");
      const std::string expiry = bed.run("PEXPIRETIME", key);
      const std::string until = expiry == integer(-1) ? "0" : expiry.substr(1, expiry.size() - 3);
      expect(bed.run("RESTORE", key, until, payload[0], "REPLACE", "ABSTTL") == ok(), "and taken back");
    }
  }
  expect(digest(bed) == before, "and is what it was");
}

// A primary's offsets into strings are not held against proto-max-bulk-len, and may take gigabytes. So may
// its Bloom filters.
bool is_bounded(std::span<const std::string_view> words) {
  return !equals_ignore_case(words[0], "setbit") && !equals_ignore_case(words[0], "bitfield") &&
         !equals_ignore_case(words[0], "setrange") && !equals_ignore_case(words[0].substr(0, 3), "bf.");
}

// Calls `take(words)` for each line that has some.
template <typename Take>
void each_call(std::string_view rest, Take&& take) {
  for (int lines = 0; lines < kMaxLines && !rest.empty(); ++lines) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    const auto parsed = split_words(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (parsed && !parsed->empty()) take(std::vector<std::string_view>(parsed->begin(), parsed->end()));
  }
}

}  // namespace

void fuzz_calls(Input input) {
  const std::string_view rest = text_of(input);
  const bool small = !rest.starts_with("#");
  Follower follower;
  CommandBed bed;
  for (CommandBed* each : {&bed, &follower.bed}) set_up(*each, small);
  if (rest.find("#7.4") != std::string_view::npos) (void)bed.config.set("redis-compat-version", "7.4");
  bed.facts.lacks_room = [](std::size_t bytes, std::size_t) { return bytes > std::size_t{2} << 20; };
  bed.dispatcher.set_effects(&follower);
  Crowd crowd(bed);
  each_call(rest, [&](std::span<const std::string_view> words) {
    if (is_on_data(bed.commands.resolve(words))) crowd.say(words);
  });
  bed.dispatcher.set_effects(nullptr);
  (void)bed.config.set("redis-compat-version", "7.0");  // Digests and XINFO depend on the version.
  expect(digest(bed) == digest(follower.bed), "a replica holds the same");
  if (const auto own = stream_states(bed), copy = stream_states(follower.bed); own != copy) {
    throw Finding(fmt::format("the streams differ:\nprimary: {}\nreplica: {}", fmt::join(own, "; "),
                              fmt::join(copy, "; ")));
  }
  dump_and_restore(follower.bed);
}

void fuzz_primary_words(Input input) {
  CommandBed bed;
  set_up(bed, !text_of(input).starts_with("#"));
  bed.keyspace.context().rules.delete_expired = false;
  BedClient& link = bed.connect();
  link.session.output().set_bound(kMaxReply);
  each_call(text_of(input), [&](std::span<const std::string_view> words) {
    Prepared request{.arguments = words};
    bed.dispatcher.prepare_original(request, link.session.db);
    if (!is_on_data(request.command) || !refuse_in_stream(request, "").empty() || !is_bounded(words)) return;
    const std::uint64_t errors = link.session.writer().errors();
    const std::uint64_t changes = bed.keyspace.context().unsaved.total();
    bed.dispatcher.apply(link.session, request);
    const auto failures = bed.dispatcher.failures();
    expect(failures.empty() == (link.session.writer().errors() == errors), "no error goes unnoticed");
    if (!failures.empty() && request.command->traits.replication_only)
      expect(bed.keyspace.context().unsaved.total() == changes, "a word that is refused changes nothing");
    link.session.suspended.reset();
    link.session.output().clear();
  });
  bed.keyspace.context().rules.delete_expired = true;
  dump_and_restore(bed);
}

}  // namespace skein::fuzz
