#include <skein/append_only/base_writer.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <initializer_list>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <skein/append_only/checksum_record.h>
#include <skein/base/text.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/stream_entry.h>
#include <skein/keyspace/zset_entry.h>
#include <skein/persist/dump_payload.h>
#include <skein/resp/request_text.h>

namespace skein::append_only {

namespace {

constexpr std::size_t kPiece = 64UL * 1024;
constexpr std::uint64_t kChecksumInterval = 1024UL * 1024;
constexpr std::uint64_t kProgressKeys = 1024;
// A large collection is split into several commands, so that no single command takes long to load.
constexpr std::size_t kElementsPerCommand = 64;

// Encodes commands and writes them to a sink, inserting checksum records between them.
class Commands {
 public:
  // With an empty secret, there are no checksum records.
  Commands(ByteSink& sink, const RdbFacts& facts, const std::string& secret)
      : sink_(sink), facts_(facts), secret_(secret) {
    if (!secret.empty()) write(ChecksumRecord::begin_line(secret));
  }

  void line(std::string_view line) { text_.append(line); }
  // Starts a command with this many arguments, including its name.
  void begin(std::size_t words) {
    if (block_size_ >= kChecksumInterval) seal();
    request_text::append_head(text_, '*', words);
  }
  void word(std::string_view word) {
    if (word.size() < kPiece) {
      request_text::append_word(text_, word);
    } else {
      // Write a large argument directly, without copying it into the buffer.
      request_text::append_head(text_, '$', word.size());
      flush();
      put(word);
      text_ = "\r\n";
    }
    if (text_.size() >= kPiece) flush();
  }
  void whole(std::initializer_list<std::string_view> words) {
    begin(words.size());
    for (const std::string_view each : words) word(each);
  }

  Result<void> finish() {
    seal();
    return status_;
  }
  [[nodiscard]] bool failed() const { return !status_; }

 private:
  void flush() {
    put(text_);
    text_.clear();
  }
  void put(std::string_view bytes) {
    if (!secret_.empty()) {
      block_.add(bytes);
      block_size_ += bytes.size();
    }
    write(bytes);
  }
  void write(std::string_view bytes) {
    if (status_ && !bytes.empty()) status_ = sink_.write(bytes);
  }
  void seal() {
    flush();
    if (secret_.empty()) return;
    // If the dataset has no replication ID, the checksum record has "-" in its place.
    const auto& repl = facts_.replication;
    write(block_.seal(secret_, repl ? repl->id.view() : "-", repl ? repl->offset : ReplOffset{}));
    block_size_ = 0;
  }

  ByteSink& sink_;
  const RdbFacts& facts_;
  std::string text_;
  std::string secret_;
  Block block_;
  std::uint64_t block_size_ = 0;
  Result<void> status_;
};

// Writes a collection as commands such as RPUSH, starting a new command whenever the current one is full.
class Elements {
 public:
  Elements(Commands& out, std::string_view name, std::string_view key, std::size_t count,
           std::size_t words_each)
      : out_(out), name_(name), key_(key), left_(count), words_each_(words_each) {}

  void add(std::initializer_list<std::string_view> words) {
    if (left_in_command_ == 0) {
      left_in_command_ = std::min(left_, kElementsPerCommand);
      left_ -= left_in_command_;
      out_.begin(2 + left_in_command_ * words_each_);
      out_.word(name_);
      out_.word(key_);
    }
    --left_in_command_;
    for (const std::string_view word : words) out_.word(word);
  }

 private:
  Commands& out_;
  std::string_view name_;
  std::string_view key_;
  std::size_t left_;
  std::size_t words_each_;
  std::size_t left_in_command_ = 0;
};

void write_string(Commands& out, const Entry& entry) {
  Entry::Scratch scratch;
  out.whole({"SET", entry.key(), entry.bytes(scratch)});
}

void write_list(Commands& out, const Entry& entry) {
  const ListView list(entry);
  Elements elements(out, "RPUSH", entry.key(), list.size(), 1);
  list.each([&](std::string_view element) { elements.add({element}); });
}

void write_set(Commands& out, const Entry& entry) {
  const SetView set(entry);
  Elements members(out, "SADD", entry.key(), set.size(), 1);
  set.each([&](std::string_view member) { members.add({member}); });
}

void write_zset(Commands& out, const Entry& entry) {
  const ZsetView set(entry);
  Elements members(out, "ZADD", entry.key(), set.size(), 2);
  std::array<char, 32> text;  // Holds the shortest decimal form that parses back to the same score.
  set.each([&](std::string_view member, double score) {
    const char* const end = std::to_chars(text.begin(), text.end(), score).ptr;
    members.add({std::string_view(text.data(), static_cast<std::size_t>(end - text.data())), member});
  });
}

void write_hash(Commands& out, const Entry& entry) {
  const HashView hash(entry);
  Elements fields(out, "HSET", entry.key(), hash.size(), 2);
  hash.each([&](std::string_view field, std::string_view value) { fields.add({field, value}); });
  if (!hash.has_expiries()) return;
  hash.each_with_expiry([&](std::string_view field, std::string_view, std::optional<UnixMillis> expiry) {
    if (expiry) out.whole({"HPEXPIREAT", entry.key(), Digits(expiry->value), "FIELDS", "1", field});
  });
}

// Returns whether a consumer group has a pending entry that was deleted from the stream. XCLAIM cannot
// recreate such an entry.
bool has_deleted_pending(const Stream& stream) {
  return std::any_of(stream.groups().begin(), stream.groups().end(), [&](const auto& group) {
    bool has_lost = false;
    group.second.pending().walk({}, [&](const PendingEntry& entry) {
      has_lost = !stream.has(entry.id);
      return !has_lost;
    });
    return has_lost;
  });
}

void write_entries(Commands& out, std::string_view key, const Stream& stream) {
  // Create an empty stream by adding an entry that MAXLEN 0 trims immediately.
  if (stream.size() == 0)
    return out.whole(
        {"XADD", key, "MAXLEN", "0", StreamIdText(std::max(stream.last_id(), StreamId{0, 1})), "-", "-"});
  stream.walk({}, kLastStreamId, [&](const Stream::Entry& entry) {
    out.begin(3 + 2 * entry.pairs());
    for (const std::string_view word : {std::string_view("XADD"), key}) out.word(word);
    out.word(StreamIdText(entry.id()));
    entry.each([&](const packed::Element& field, const packed::Element& value) {
      packed::Element::Scratch scratch;
      out.word(field.bytes(scratch));
      out.word(value.bytes(scratch));
    });
    return !out.failed();
  });
}

void write_group(Commands& out, std::string_view key, std::string_view name, const StreamGroup& group) {
  const std::int64_t read = group.entries_read ? static_cast<std::int64_t>(*group.entries_read) : -1;
  out.whole({"XGROUP", "CREATE", key, name, StreamIdText(group.last_id), "ENTRIESREAD", Digits(read)});
  for (const auto& consumer : group.consumers()) {
    if (!consumer.second.is_placeholder()) out.whole({"XGROUP", "CREATECONSUMER", key, name, consumer.first});
  }
  group.pending().walk({}, [&](const PendingEntry& entry) {
    out.whole({"XCLAIM", key, name, entry.consumer->name, "0", StreamIdText(entry.id), "TIME",
               Digits(entry.delivered.value), "RETRYCOUNT",
               Digits(static_cast<std::int64_t>(entry.deliveries)), "JUSTID", "FORCE"});
    return !out.failed();
  });
}

// Falls back to RESTORE if commands cannot recreate the stream. For example, Redis 6.2 lacks the options that
// set a stream's counters.
void write_stream(Commands& out, const Entry& entry, RdbAudience audience) {
  const Stream& stream = stream_of(entry);
  if (audience.age == PeerAge::kRedis62 || has_deleted_pending(stream) ||
      stream.last_id() < stream.max_deleted_id()) {
    ValueDumper dumper(false, audience);
    return out.whole({"RESTORE", entry.key(), "0", dumper.dump(entry)});
  }
  write_entries(out, entry.key(), stream);
  out.whole({"XSETID", entry.key(), StreamIdText(stream.last_id()), "ENTRIESADDED",
             Digits(static_cast<std::int64_t>(stream.entries_added())), "MAXDELETEDID",
             StreamIdText(stream.max_deleted_id())});
  for (const auto& [name, group] : stream.groups()) write_group(out, entry.key(), name, group);
}

void write_value(Commands& out, const Entry& entry, RdbAudience audience) {
  switch (entry.type()) {
    case ValueType::kString: return write_string(out, entry);
    case ValueType::kList: return write_list(out, entry);
    case ValueType::kSet: return write_set(out, entry);
    case ValueType::kZset: return write_zset(out, entry);
    case ValueType::kHash: return write_hash(out, entry);
    case ValueType::kStream: return write_stream(out, entry, audience);
  }
}

void write_key(Commands& out, const Entry& entry, const BaseOptions& options, std::uint64_t& written) {
  if (out.failed()) return;
  write_value(out, entry, options.audience);
  if (entry.has_expiry()) out.whole({"PEXPIREAT", entry.key(), Digits(entry.expiry().value)});
  if (++written % kProgressKeys == 0 && options.progress) options.progress(written);
}

}  // namespace

Result<void> write_slots(const Database& db, std::span<const Slot> slots, const BaseOptions& options,
                         ByteSink& sink) {
  const RdbFacts no_facts;
  Commands out(sink, no_facts, {});
  std::uint64_t written = 0;
  for (const Slot slot : slots)
    db.walk_slot(slot, [&](const Entry& entry) { write_key(out, entry, options, written); });
  return out.finish();
}

Result<void> write_base(const Keyspace& keyspace, const RdbFacts& facts, const BaseOptions& options,
                        ByteSink& sink) {
  Commands out(sink, facts, ChecksumRecord::make_secret());
  if (options.with_time) out.line(fmt::format("#TS:{}\r\n", facts.created.value / 1000));
  std::uint64_t written = 0;
  for (int i = 0; i < keyspace.count() && !out.failed(); ++i) {
    const Database& db = keyspace.db(i);
    if (db.size() == 0) continue;
    out.whole({"SELECT", Digits(i)});
    db.walk([&](const Entry& entry) { write_key(out, entry, options, written); });
  }
  if (options.progress) options.progress(written);
  // End by selecting the replication stream's current database, so that replication can resume from here.
  if (facts.replication) out.whole({"SELECT", Digits(facts.replication->selected_db)});
  return out.finish();
}

}  // namespace skein::append_only
