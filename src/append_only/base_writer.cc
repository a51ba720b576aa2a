#include <skein/append_only/base_writer.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include <skein/append_only/checksum_record.h>
#include <skein/append_only/key_commands.h>
#include <skein/base/text.h>
#include <skein/resp/request_text.h>

namespace skein::append_only {

namespace {

constexpr std::size_t kPiece = 64UL * 1024;
constexpr std::uint64_t kChecksumInterval = 1024UL * 1024;

// Collects bytes into pieces for a sink. The first error of the sink ends the output.
class CommandFile : public ChunkWriter {
 public:
  void begin(ByteSink& sink) override { sink_ = &sink; }
  Result<void> write(const SnapshotChunk& chunk, bool /*may_compress*/) override {
    append(chunk.bytes);
    return status_;
  }
  Result<void> finish() override {
    send(std::exchange(buffer_, {}));
    return status_;
  }
  [[nodiscard]] const Result<void>& status() const { return status_; }

 protected:
  void append(std::string_view bytes) {
    if (bytes.size() < kPiece) buffer_ += std::exchange(bytes, {});
    if (bytes.empty() && buffer_.size() < kPiece) return;
    send(buffer_);
    buffer_.clear();
    send(bytes);
  }

 private:
  void send(std::string_view bytes) {
    if (status_ && !bytes.empty()) status_ = sink_->write(bytes);
  }

  ByteSink* sink_ = nullptr;
  std::string buffer_;
  Result<void> status_;
};

// Adds what a base file has besides the commands of keys: SELECT, a timestamp and checksum records.
class BaseFile final : public CommandFile, public CommandSink {
 public:
  BaseFile(const RdbFacts& facts, const BaseOptions& options)
      : replication_(facts.replication),
        timestamp_(options.with_time ? fmt::format("#TS:{}\r\n", facts.created.value / 1000) : "") {}

  void begin(ByteSink& sink) override {
    CommandFile::begin(sink);
    append(ChecksumRecord::begin_line(secret_));
    append_to_block(timestamp_);
  }
  void select(int db) {
    if (std::exchange(selected_, db) != db) add({"SELECT", Digits(db)});
  }
  void write_command(std::span<const std::string_view> arguments) override {
    if (block_.size() >= kChecksumInterval) seal();
    request_text::append_head(text_, '*', arguments.size());
    for (const std::string_view argument : arguments) {
      if (argument.size() < kPiece) {
        request_text::append_word(text_, argument);
        continue;
      }
      // Write a large argument directly, without copying it.
      request_text::append_head(text_, '$', argument.size());
      append_to_block(text_);
      append_to_block(argument);
      text_ = "\r\n";
    }
    append_to_block(text_);
    text_.clear();
  }
  Result<void> write(const SnapshotChunk& chunk, bool /*may_compress*/) override {
    select(chunk.db);
    // The command of a long string starts in the chunk before its bytes, and ends in the one after them.
    const bool was_in_string = std::exchange(is_in_string_, chunk.long_string != 0);
    if (!was_in_string && !is_in_string_ && block_.size() >= kChecksumInterval) seal();
    append_to_block(chunk.bytes);
    return status();
  }
  Result<void> finish() override {
    // End by selecting the replication stream's current database, so that replication can resume from here.
    if (replication_) add({"SELECT", Digits(replication_->selected_db)});
    seal();
    return CommandFile::finish();
  }

 private:
  void append_to_block(std::string_view bytes) {
    block_.add(bytes);
    append(bytes);
  }
  // If the dataset has no replication ID, the checksum record has "-" in its place.
  void seal() {
    append(block_.seal(secret_, replication_ ? replication_->id.view() : "-",
                       replication_ ? replication_->offset : ReplOffset{}));
  }

  std::optional<RdbFacts::Replication> replication_;
  std::string timestamp_;
  std::string secret_ = ChecksumRecord::make_secret();
  Block block_;
  std::string text_;
  int selected_ = -1;
  bool is_in_string_ = false;
};

class CommandEncoder final : public KeyEncoder, private CommandSink {
 public:
  explicit CommandEncoder(const KeyCommandOptions& options) : options_(options) {}

  void encode(const Entry& entry) override { write_key_commands(entry, options_, *this); }
  void set_deferral(PartDeferral* deferral) override { deferral_ = deferral; }
  [[nodiscard]] std::size_t size() const override { return text_.size(); }
  [[nodiscard]] SnapshotChunk take() override {
    // The buffer is reused unless it has grown large.
    constexpr std::size_t kMaxKeptBuffer = 1024UL * 1024;
    SnapshotChunk chunk{.bytes = text_.capacity() > kMaxKeptBuffer ? std::exchange(text_, {}) : text_,
                        .long_string = std::exchange(long_string_, 0)};
    text_.clear();
    return chunk;
  }

 private:
  void write_command(std::span<const std::string_view> arguments) override {
    request_text::append_head(text_, '*', arguments.size());
    for (const std::string_view argument : arguments) {
      if (argument.size() < PartDeferral::kLongString || deferral_ == nullptr) {
        request_text::append_word(text_, argument);
        continue;
      }
      request_text::append_head(text_, '$', argument.size());
      deferral_->add_long_string(argument);
      text_ += "\r\n";
    }
  }
  PartDeferral* deferral() override { return deferral_; }
  void write_set(std::string_view key, std::string_view value) override {
    if (deferral_ == nullptr) return CommandSink::write_set(key, value);
    request_text::append_head(text_, '*', 3);
    request_text::append_word(text_, "SET");
    request_text::append_word(text_, key);
    request_text::append_head(text_, '$', value.size());
    deferral_->defer(value.size(), [this, total = value.size()](const ValuePart& part) {
      text_ += part.bytes;
      long_string_ = total;
    });
    text_ += "\r\n";
  }

  KeyCommandOptions options_;
  PartDeferral* deferral_ = nullptr;
  std::string text_;
  std::size_t long_string_ = 0;
};

KeyCommandOptions key_options_of(const BaseOptions& options) {
  return {.audience = options.audience, .avoids_restore = true};
}

}  // namespace

Result<void> write_base(const Keyspace& keyspace, const RdbFacts& facts, const BaseOptions& options,
                        ByteSink& sink) {
  BaseFile file(facts, options);
  file.begin(sink);
  for (int db = 0; db < keyspace.count(); ++db) {
    keyspace.db(db).walk([&](const Entry& entry) {
      if (!file.status()) return;
      file.select(db);
      write_key_commands(entry, key_options_of(options), file);
    });
  }
  return file.finish();
}

SnapshotFormat make_base_format(const RdbFacts& facts, const BaseOptions& options) {
  return {std::make_unique<CommandEncoder>(key_options_of(options)),
          std::make_unique<BaseFile>(facts, options)};
}

SnapshotFormat make_migration_format() {
  return {std::make_unique<CommandEncoder>(KeyCommandOptions{}), std::make_unique<CommandFile>()};
}

}  // namespace skein::append_only
