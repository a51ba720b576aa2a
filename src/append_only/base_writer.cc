#include <skein/append_only/base_writer.h>

#include <string>
#include <string_view>

#include <fmt/format.h>

#include <skein/append_only/checksum_record.h>
#include <skein/append_only/key_commands.h>
#include <skein/base/text.h>
#include <skein/resp/request_text.h>

namespace skein::append_only {

namespace {

constexpr std::size_t kPiece = 64UL * 1024;
constexpr std::uint64_t kChecksumInterval = 1024UL * 1024;
constexpr std::uint64_t kProgressKeys = 1024;

// Encodes commands and writes them to a sink, inserting checksum records between them.
class Commands final : public CommandSink {
 public:
  // `secret` is the random token to put in the checksum records. If it is empty, no records are written.
  Commands(ByteSink& sink, const RdbFacts& facts, const std::string& secret)
      : sink_(sink), facts_(facts), secret_(secret) {
    if (!secret.empty()) write(ChecksumRecord::begin_line(secret));
  }

  void line(std::string_view line) { text_.append(line); }
  void write_command(std::span<const std::string_view> arguments) override {
    if (failed()) return;
    if (block_size_ >= kChecksumInterval) seal();
    request_text::append_head(text_, '*', arguments.size());
    for (const std::string_view each : arguments) word(each);
  }

  Result<void> finish() {
    seal();
    return status_;
  }
  [[nodiscard]] bool failed() const { return !status_; }

 private:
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

void write_key(Commands& out, const Entry& entry, const BaseOptions& options, bool is_aof,
               std::uint64_t& written) {
  if (out.failed()) return;
  write_key_commands(entry, {options.audience, is_aof}, out);
  if (++written % kProgressKeys == 0 && options.progress) options.progress(written);
}

}  // namespace

Result<void> write_slots(const Database& db, std::span<const Slot> slots, const BaseOptions& options,
                         ByteSink& sink) {
  const RdbFacts no_facts;
  Commands out(sink, no_facts, {});
  std::uint64_t written = 0;
  for (const Slot slot : slots)
    db.walk_slot(slot, [&](const Entry& entry) { write_key(out, entry, options, false, written); });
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
    out.add({"SELECT", Digits(i)});
    db.walk([&](const Entry& entry) { write_key(out, entry, options, true, written); });
  }
  if (options.progress) options.progress(written);
  // End by selecting the replication stream's current database, so that replication can resume from here.
  if (facts.replication) out.add({"SELECT", Digits(facts.replication->selected_db)});
  return out.finish();
}

}  // namespace skein::append_only
