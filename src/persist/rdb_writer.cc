#include <skein/persist/rdb_writer.h>

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include <skein/base/compat.h>
#include <skein/base/redis_version.h>
#include <skein/keyspace/keyspace.h>

#include "rdb_encoder.h"
#include "rdb_format.h"
#include "values/value_forms.h"

namespace skein {

namespace {

using rdb::Encoder;
namespace opcode = rdb::opcode;

void write_aux(Encoder& out, std::string_view name, std::string_view value) {
  out.byte(opcode::kAux);
  out.string(name);
  out.string(value);
}

void write_aux(Encoder& out, std::string_view name, std::int64_t value) {
  out.byte(opcode::kAux);
  out.string(name);
  out.integer(value);
}

void write_facts(Encoder& out, const RdbFacts& facts) {
  write_aux(out, "redis-ver", kDefaultCompat.version);
  write_aux(out, "redis-bits", 64);
  write_aux(out, "ctime", facts.created.value / 1000);
  write_aux(out, "used-mem", static_cast<std::int64_t>(facts.used_memory));
  if (facts.replication) {
    write_aux(out, "repl-stream-db", facts.replication->selected_db);
    write_aux(out, "repl-id", facts.replication->id.view());
    write_aux(out, "repl-offset", facts.replication->offset.value);
    if (!facts.replication->former_id.is_none()) {
      write_aux(out, "repl-former-id", facts.replication->former_id.view());
      write_aux(out, "repl-former-offset", facts.replication->former_until.value);
    }
  } else if (const auto& position = facts.unsealed_end) {
    write_aux(out, "skein-position", position->id.str() + std::to_string(position->offset.value));
  }
  write_aux(out, "aof-base", facts.aof_base ? 1 : 0);
  if (!facts.slot_migration.empty()) write_aux(out, "skein-slot-migration", facts.slot_migration);
  if (!facts.recovery_points.empty()) write_aux(out, "skein-recoveries", facts.recovery_points);
  if (facts.last_write) write_aux(out, "skein-last-write", facts.last_write->value);
  std::string ancestry;
  for (const auto& [id, until, ended_by_promotion] : facts.ancestry)
    ancestry += id.str() + (ended_by_promotion ? '>' : ':') + std::to_string(until.value) + ',';
  if (!ancestry.empty()) write_aux(out, "skein-ancestry", ancestry);
}

void write_functions(Encoder& out, const RdbFacts& facts) {
  for (const auto& code : facts.functions) {
    out.byte(opcode::kFunction);
    out.string(code);
  }
}

rdb::Form form_for(const Keyspace& keyspace, const RdbFacts& facts, const RdbWriteOptions& options) {
  return rdb::choose_form(options.audience,
                          {.field_expiries = options.with_keys && keyspace.expiring_hashes() != 0,
                           .functions = options.with_functions && !facts.functions.empty()});
}

void write_record(Encoder& out, rdb::Form form, RdbWriteOptions::Use use, const KeyspaceContext& context,
                  const Entry& entry) {
  if (entry.has_expiry()) {
    out.byte(opcode::kExpiryMillis);
    out.little_endian(entry.expiry().value);
  }
  if (use == RdbWriteOptions::Use::kIdle) {
    const seconds idle = context.rules.access.idle_time(entry.access_clock(), context.now);
    out.byte(opcode::kIdle);
    out.length(static_cast<std::uint64_t>(std::max<std::int64_t>(idle.count(), 0)));
  } else if (use == RdbWriteOptions::Use::kFrequency) {
    out.byte(opcode::kFrequency);
    out.byte(static_cast<std::uint8_t>(context.rules.access.frequency(entry.access_clock(), context.now)));
  }
  out.byte(rdb::type_in(form, entry));
  out.string(entry.key());
  rdb::encode_in(form, out, entry);
}

class RecordEncoder final : public KeyEncoder {
 public:
  RecordEncoder(const KeyspaceContext& context, rdb::Form form, const RdbWriteOptions& options)
      : out_(nullptr,
             {.compress = options.compress, .backlen = options.audience.backlen, .makes_chunks = true}),
        context_(context),
        form_(form),
        use_(options.use) {}

  void encode(const Entry& entry) override { write_record(out_, form_, use_, context_, entry); }
  void set_deferral(PartDeferral* deferral) override { out_.set_deferral(deferral); }
  [[nodiscard]] std::size_t size() const override { return out_.view().size(); }
  [[nodiscard]] SnapshotChunk take() override { return out_.take_chunk(); }

 private:
  Encoder out_;
  const KeyspaceContext& context_;
  rdb::Form form_;
  RdbWriteOptions::Use use_;
};

// Writes everything in an RDB file except the records of keys.
class RdbFileWriter final : public ChunkWriter {
 public:
  RdbFileWriter(const Keyspace& keyspace, const RdbFacts& facts, const RdbWriteOptions& options)
      : facts_(facts),
        form_(form_for(keyspace, facts, options)),
        encoding_{.compress = options.compress,
                  .checksum = options.checksum,
                  .backlen = options.audience.backlen},
        sizes_(static_cast<std::size_t>(keyspace.count())) {
    if (!options.with_functions) facts_.functions.clear();
    if (!options.with_keys || !options.slots.empty()) {
      facts_.saved_slots.clear();
      return;
    }
    for (int db = 0; db < keyspace.count(); ++db)
      sizes_[static_cast<std::size_t>(db)] = {keyspace.db(db).size(), keyspace.db(db).expiring()};
  }

  void begin(ByteSink& sink) override {
    out_ = std::make_unique<Encoder>(&sink, encoding_);
    const std::string_view magic = form_ == rdb::Form::kValkey9 ? rdb::kValkeyMagic : rdb::kMagic;
    out_->raw(fmt::format("{}{:0{}}", magic, static_cast<int>(form_), rdb::kHeaderSize - magic.size()));
    write_facts(*out_, facts_);
    if (!facts_.saved_slots.empty()) write_aux(*out_, "skein-slots", facts_.saved_slots);
    write_functions(*out_, facts_);
  }

  // Returns the encoder for the next records, which belong to this database. A background snapshot can
  // select a database several times.
  Encoder& select(int db) {
    if (std::exchange(selected_, db) == db) return *out_;
    out_->byte(opcode::kSelectDb);
    out_->length(static_cast<std::uint64_t>(db));
    if (const auto size = std::exchange(sizes_[static_cast<std::size_t>(db)], {}); size.keys > 0) {
      out_->byte(opcode::kResizeDb);
      out_->length(size.keys);
      out_->length(size.expiring);
    }
    return *out_;
  }

  Result<void> write(const SnapshotChunk& chunk, bool may_compress) override {
    select(chunk.db).write_chunk(chunk, may_compress);
    return out_->status();
  }

  [[nodiscard]] std::size_t memory() const override { return out_->kept_bytes(); }

  Result<void> finish() override {
    out_->byte(opcode::kEof);
    // The sum covers what comes before it, so that has to be through.
    if (auto flushed = out_->flush(); !flushed) return flushed;
    out_->little_endian(encoding_.checksum ? out_->checksum() : std::uint64_t{0});
    return out_->flush();
  }

 private:
  RdbFacts facts_;
  rdb::Form form_;
  Encoder::Options encoding_;
  std::vector<Database::Counts> sizes_;  // The sizes that have not been written yet.
  int selected_ = -1;
  std::unique_ptr<Encoder> out_;
};

}  // namespace

int rdb_version_for(const Keyspace& keyspace, RdbAudience audience) {
  return static_cast<int>(rdb::choose_form(audience, {.field_expiries = keyspace.expiring_hashes() != 0,
                                                      .functions = !keyspace.libraries().all().empty()}));
}

Result<void> write_rdb(const Keyspace& keyspace, const RdbFacts& facts, const RdbWriteOptions& options,
                       ByteSink& sink) {
  RdbFileWriter file(keyspace, facts, options);
  file.begin(sink);
  const rdb::Form form = form_for(keyspace, facts, options);
  for (int i = 0; options.with_keys && i < keyspace.count(); ++i) {
    const Database& db = keyspace.db(i);
    if (db.size() == 0) continue;
    Encoder& out = file.select(i);
    const auto write = [&](const Entry& entry) {
      if (!out.failed()) write_record(out, form, options.use, keyspace.context(), entry);
    };
    if (options.slots.empty()) db.walk(write);
    for (const Slot slot : options.slots) db.walk_slot(slot, write);
  }
  return file.finish();
}

SnapshotFormat make_rdb_format(const Keyspace& keyspace, const RdbFacts& facts,
                               const RdbWriteOptions& options) {
  SnapshotFormat format{.keys = nullptr, .writer = std::make_unique<RdbFileWriter>(keyspace, facts, options)};
  if (options.with_keys)
    format.keys =
        std::make_unique<RecordEncoder>(keyspace.context(), form_for(keyspace, facts, options), options);
  return format;
}

}  // namespace skein
