#include <skein/persist/rdb_writer.h>

#include <algorithm>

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

constexpr std::uint64_t kProgressKeys = 1024;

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

class KeyWriter {
 public:
  KeyWriter(Encoder& out, rdb::Form form, const RdbWriteOptions& options)
      : out_(out), form_(form), options_(options) {}

  void write(const Database& db) {
    out_.byte(opcode::kSelectDb);
    out_.length(static_cast<std::uint64_t>(db.index()));
    if (!options_.slots.empty()) return write_slots(db);
    out_.byte(opcode::kResizeDb);
    out_.length(db.size());
    out_.length(db.expiring());
    db.walk([&](const Entry& entry) {
      if (!out_.failed()) write(db, entry);
    });
  }

  void report() const {
    if (options_.progress) options_.progress(written_);
  }

 private:
  void write_slots(const Database& db) {
    for (const Slot slot : options_.slots) {
      db.walk_slot(slot, [&](const Entry& entry) {
        if (!out_.failed()) write(db, entry);
      });
    }
  }

  void write(const Database& db, const Entry& entry) {
    if (entry.has_expiry()) {
      out_.byte(opcode::kExpiryMillis);
      out_.little_endian(entry.expiry().value);
    }
    if (options_.use == RdbWriteOptions::Use::kIdle) {
      out_.byte(opcode::kIdle);
      out_.length(static_cast<std::uint64_t>(std::max<std::int64_t>(db.idle_time(entry).count(), 0)));
    } else if (options_.use == RdbWriteOptions::Use::kFrequency) {
      out_.byte(opcode::kFrequency);
      out_.byte(static_cast<std::uint8_t>(db.frequency(entry)));
    }
    out_.byte(rdb::type_in(form_, entry));
    out_.string(entry.key());
    rdb::encode_in(form_, out_, entry);
    if (options_.discards_values) entry.discard_value_pages();
    if (++written_ % kProgressKeys == 0) report();
  }

  Encoder& out_;
  rdb::Form form_;
  const RdbWriteOptions& options_;
  std::uint64_t written_ = 0;
};

void write_databases(Encoder& out, rdb::Form form, const Keyspace& keyspace, const RdbWriteOptions& options) {
  KeyWriter writer(out, form, options);
  for (int i = 0; i < keyspace.count() && !out.failed(); ++i) {
    if (keyspace.db(i).size() > 0) writer.write(keyspace.db(i));
  }
  writer.report();
}

}  // namespace

int rdb_version_for(const Keyspace& keyspace, RdbAudience audience) {
  return static_cast<int>(rdb::choose_form(audience, {.field_expiries = keyspace.expiring_hashes() != 0,
                                                      .functions = !keyspace.libraries().all().empty()}));
}

Result<void> write_rdb(const Keyspace& keyspace, const RdbFacts& facts, const RdbWriteOptions& options,
                       ByteSink& sink) {
  Encoder out(&sink, {.compress = options.compress,
                      .checksum = options.checksum,
                      .backlen = options.audience.backlen});
  const rdb::Form form =
      rdb::choose_form(options.audience,
                       {.field_expiries = options.with_keys && keyspace.expiring_hashes() != 0,
                        .functions = options.with_functions && !facts.functions.empty()});
  const std::string_view magic = form == rdb::Form::kValkey9 ? rdb::kValkeyMagic : rdb::kMagic;
  out.raw(fmt::format("{}{:0{}}", magic, static_cast<int>(form), rdb::kHeaderSize - magic.size()));
  write_facts(out, facts);
  if (options.with_keys && options.slots.empty() && !facts.saved_slots.empty())
    write_aux(out, "skein-slots", facts.saved_slots);
  if (options.with_functions) write_functions(out, facts);
  if (options.with_keys) write_databases(out, form, keyspace, options);
  out.byte(opcode::kEof);
  // The sum covers what comes before it, so that has to be through.
  if (auto flushed = out.flush(); !flushed) return flushed;
  out.little_endian(options.checksum ? out.checksum() : std::uint64_t{0});
  return out.flush();
}

}  // namespace skein
