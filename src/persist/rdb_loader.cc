// The loader's place in the file and what each record does there. Where records end is
// rdb_framer.h's business, what values look like rdb_types.h's, how keys get into the keyspace
// key_inserter.h's, what AUX fields mean records/file_metadata.h's.
#include <skein/persist/rdb_loader.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>
#include <skein/persist/rdb_writer.h>

#include "key_inserter.h"
#include "rdb_framer.h"
#include "rdb_refusals.h"
#include "records/file_metadata.h"
#include "records/long_operands.h"
#include "unsupported_data.h"

namespace skein {

namespace {

using rdb::Framer;
using rdb::Reader;
namespace opcode = rdb::opcode;

// The input is parsed and summed up in slices that stay in the processor's cache between the two. The values
// of one slice are made together.
constexpr std::size_t kSlice = 256UL * 1024;
// An unpacked key up to this length is copied, so that its value can wait for others.
constexpr std::size_t kLongestKept = 1024;
// A buffer that held one large record is not kept for small ones.
constexpr std::size_t kKeptBuffer = 1024UL * 1024;

}  // namespace

class RdbLoader::State {
 public:
  State(Keyspace* into, RdbLoadOptions options)
      : keyspace_(into), options_(std::move(options)), inserter_(into, options_.seed, options_.on_entry) {
    if (into != nullptr) rules_ = into->context().rules.values;
  }

  Result<void> feed(std::string_view bytes) {
    if (failure_) return *failure_;
    while (!bytes.empty() && !failure_ && !is_over()) {
      feed_slice(bytes.substr(0, kSlice));
      bytes.remove_prefix(std::min(kSlice, bytes.size()));
    }
    return outcome();
  }

  [[nodiscard]] Result<void> finish() {
    if (failure_) return *failure_;
    insert_all();
    if (failure_ || is_complete()) return outcome();
    return error_at(offset(), "the data is truncated");
  }

  [[nodiscard]] bool cannot_hold() const { return failure_ && cannot_hold_; }
  [[nodiscard]] bool could_skip() const { return failure_ && could_skip_; }
  [[nodiscard]] bool is_tested() const { return rdb::is_tested(version_); }
  [[nodiscard]] bool is_complete() const { return phase_ == Phase::kComplete && !failure_; }
  [[nodiscard]] std::uint64_t offset() const { return taken_ + waiting_.size(); }
  [[nodiscard]] std::uint64_t scraps() const { return scraps_; }
  [[nodiscard]] std::uint64_t loaded() const { return inserter_.loaded(); }
  [[nodiscard]] std::uint64_t expired() const { return inserter_.expired(); }
  [[nodiscard]] std::uint64_t expiring() const { return expiring_; }
  [[nodiscard]] const RdbFacts& facts() const { return file_metadata_.facts(); }
  [[nodiscard]] std::string skipped() const { return unsupported_.summary(); }
  [[nodiscard]] std::vector<std::string> remarks() const {
    std::vector<std::string> lines = inserter_.losses().lines();
    if (idle_modules_.count() > 0)
      lines.push_back("skipped module data that contains only numbers: " + idle_modules_.summary());
    return lines;
  }

 private:
  enum class Phase : std::uint8_t { kHeader, kRecords, kOperands, kValue, kChecksum, kComplete };

  Result<void> outcome() {
    if (!failure_) return {};
    // The keyspace holds what came before the damage.
    inserter_.finish();
    return *failure_;
  }

  // The data set is complete; bytes behind it belong to the append-only file.
  [[nodiscard]] bool is_over() const { return phase_ == Phase::kComplete && options_.may_go_on; }

  // Part of a record or of a value's part waits in a buffer of its own, to which just as much is added as its
  // framing asks for; what is whole is taken where it lies.
  void feed_slice(std::string_view slice) {
    slice_ = slice;
    slice_at_ = offset();
    summed_ = 0;
    std::size_t used = 0;
    while (used < slice.size() && !failure_ && !is_over()) {
      if (waiting_.empty()) {
        used += take_records(slice.substr(used));
        if (used < slice.size() && !failure_ && !is_over()) {
          waiting_.assign(slice.substr(used));
          used = slice.size();
        }
        continue;
      }
      const std::size_t more = std::min(wanted_ - waiting_.size(), slice.size() - used);
      waiting_.append(slice.substr(used, more));
      used += more;
      if (waiting_.size() < wanted_ || take_records(waiting_) == 0) continue;
      if (inserter_.needs_bytes()) insert_all();
      waiting_.clear();
      if (waiting_.capacity() > kKeptBuffer) waiting_.shrink_to_fit();
    }
    inserter_.begin_decoding();
    if (phase_ <= Phase::kValue) sum_up_to(slice.size());
    inserter_.end_decoding();
    // Then it may take long until the next comes.
    if (slice.size() < kSlice) inserter_.insert_decoded();
    take_refusal();
  }

  void sum_up_to(std::size_t end) {
    if (wants_checksum()) checksum_ = crc64(checksum_, slice_.substr(summed_, end - summed_));
    summed_ = end;
  }
  // Before the version is known there might be one.
  [[nodiscard]] bool wants_checksum() const {
    return options_.verify_checksum && (version_ == 0 || version_ >= rdb::kChecksumVersion);
  }

  // Takes the whole records at the beginning of `bytes` and returns their size. The rest needs `wanted_`
  // bytes to go on.
  std::size_t take_records(std::string_view bytes) {
    std::size_t taken = 0;
    while (taken < bytes.size() && !failure_ && !is_over()) {
      const std::size_t size = take_one(bytes.substr(taken));
      if (size == 0) break;
      taken += size;
      taken_ += size;
    }
    return taken;
  }

  std::size_t take_one(std::string_view bytes) {
    switch (phase_) {
      case Phase::kHeader: return take_fixed(bytes, rdb::kHeaderSize, &State::on_header);
      case Phase::kChecksum: return take_fixed(bytes, rdb::kChecksumSize, &State::on_checksum);
      case Phase::kComplete: return take_scraps(bytes.size());
      case Phase::kOperands: return take_operands(bytes);
      case Phase::kValue: return take_value(bytes);
      case Phase::kRecords: break;
    }
    switch (const Framer::Look look = framer_.look(lineage_, bytes)) {
      case Framer::Look::kWhole: break;
      case Framer::Look::kMore: wanted_ = framer_.extent().wanted; return 0;
      default:
        insert_all();
        if (!failure_)
          cannot_hold_ =
              look == Framer::Look::kUnreadable || (look == Framer::Look::kUnknown && !is_tested());
        fail(Error(rdb::refuse_record(lineage_, framer_, look, bytes, taken_)));
        return 0;
    }
    const std::size_t size = framer_.extent().at;
    const rdb::TypeRow* type = framer_.type();
    framer_.restart();
    if (type != nullptr) return take_key(*type, bytes, size);
    on_opcode(static_cast<std::uint8_t>(bytes[0]), bytes.substr(1, size - 1), size);
    return failure_ ? 0 : size;
  }

  std::size_t take_scraps(std::size_t size) {
    if (options_.allows_scraps && (has_checksum_ || scraps_ + size <= RdbLoadOptions::kFewScraps)) {
      scraps_ += size;
      return size;
    }
    fail_at(
        taken_ - scraps_,
        options_.allows_scraps
            ? "extra bytes follow the EOF marker, and there is no checksum to confirm that the data is complete. If it is, truncate a copy at this offset"
            : "extra bytes follow the EOF marker");
    return 0;
  }

  std::size_t take_fixed(std::string_view bytes, std::size_t size, void (State::*act)(std::string_view)) {
    if (bytes.size() < size) {
      wanted_ = size;
      return 0;
    }
    (this->*act)(bytes.substr(0, size));
    return failure_ ? 0 : size;
  }

  void on_header(std::string_view header) {
    const auto version = rdb::judge_header(header);
    if (!version) {
      cannot_hold_ = rdb::names_a_version(header);
      failure_ = version.error();
      return;
    }
    version_ = *version;
    lineage_ = rdb::lineage_of(version_).value_or(rdb::Lineage::kShared);
    phase_ = Phase::kRecords;
  }

  void on_checksum(std::string_view bytes) {
    const auto stored = rdb::load_le<std::uint64_t>(bytes.data());
    // A file whose writer did not sum up says 0.
    if (wants_checksum() && stored != 0 && stored != checksum_) {
      fail_at(taken_,
              fmt::format("the checksum is {:016x}, but the computed one is {:016x}", stored, checksum_));
      return;
    }
    complete();
    has_checksum_ = stored != 0 && wants_checksum();
    if (options_.tell)
      options_.tell(taken_ + bytes.size(), has_checksum_ ? "Checksum OK" : "The file has no checksum");
  }

  void on_end(std::size_t size) {
    inserter_.finish();
    take_refusal();
    if (keyspace_ != nullptr) keyspace_->libraries().add_texts(facts().functions);
    // One byte is never left waiting, so the record is in the slice, and the sum ends behind it.
    sum_up_to(static_cast<std::size_t>(taken_ + size - slice_at_));
    phase_ = Phase::kChecksum;
    if (version_ < rdb::kChecksumVersion) complete();
  }

  // The file is sound. It has been read on behind the first thing that cannot be held, to count them all.
  void complete() {
    phase_ = Phase::kComplete;
    if (!only_counts() || failure_) return;
    could_skip_ = true;
    refuse_at(unsupported_.first_at(), fmt::format("{}, which is not supported. All unsupported data: {}",
                                                   unsupported_.first(), unsupported_.summary()));
  }
  [[nodiscard]] bool only_counts() const { return unsupported_.count() > 0 && !options_.skips_unsupported; }

  void on_opcode(std::uint8_t code, std::string_view operands, std::size_t size) {
    const bool belongs_to_key = code == opcode::kExpiryMillis || code == opcode::kExpirySeconds ||
                                code == opcode::kIdle || code == opcode::kFrequency;
    if (!belongs_to_key) insert_all();
    if (failure_) return;
    if (!belongs_to_key && begin_operands(code)) return;
    Reader reader(operands, scratch_);
    switch (code) {
      case opcode::kEof: on_end(size); return;
      case opcode::kSelectDb:
        on_select(reader.length());
        if (options_.tell && !failure_) options_.tell(taken_ + size, fmt::format("Selecting DB ID {}", db_));
        break;
      case opcode::kResizeDb:
        if (const auto keys = reader.length()) inserter_.expect(*keys);
        break;
      case opcode::kExpiryMillis: set_expiry(reader.little_endian<std::int64_t>()); break;
      case opcode::kExpirySeconds:
        if (const auto at = reader.little_endian<std::int32_t>()) set_expiry(std::int64_t{*at} * 1000);
        break;
      case opcode::kIdle:
        if (const auto idle = reader.length()) {
          use_.idle = seconds{static_cast<std::int64_t>(std::min<std::uint64_t>(*idle, INT32_MAX))};
        }
        break;
      case opcode::kFrequency: use_.frequency = reader.little_endian<std::uint8_t>(); break;
      case opcode::kAux: on_aux(reader, size); break;
      case opcode::kFunction:
        if (const auto code_text = reader.text()) file_metadata_.take_library(*code_text);
        break;
      case opcode::kBlessed: losses_.add(rdb::Loss::kBlessing); break;
      case opcode::kReplicatedCommand:
        refuse_at(taken_, "commands embedded in a forkless Valkey snapshot are not supported");
        return;
      case opcode::kFunctionPreRelease:
        refuse_at(taken_, "a function library in a pre-release Redis 7.0 format is not supported");
        return;
      default: return;  // SLOT_INFO tells nothing that is needed
    }
    if (*reader.problem() != '\0')
      fail_at(taken_, fmt::format("{}: {}", rdb::opcode_name(lineage_, code), reader.problem()));
  }

  // False where the opcode's record is all of it.
  bool begin_operands(std::uint8_t code) {
    const rdb::LongRecord record = rdb::long_record_of(lineage_, code);
    if (record == rdb::LongRecord::kNone) return false;
    operands_.begin(record);
    opcode_ = code;
    record_at_ = taken_;
    phase_ = Phase::kOperands;
    return true;
  }

  std::size_t take_operands(std::string_view bytes) {
    rdb::ValueReader& reader = operands_.reader();
    switch (reader.go_on(bytes)) {
      case rdb::ValueReader::Look::kWhole: on_operands(); break;
      case rdb::ValueReader::Look::kMore: wanted_ = reader.wanted(); break;
      case rdb::ValueReader::Look::kDamaged:
        fail_at(record_at_, fmt::format("{}: {}", rdb::opcode_name(lineage_, opcode_), reader.problem()));
        return 0;
    }
    return reader.taken();
  }

  void on_operands() {
    phase_ = Phase::kRecords;
    switch (operands_.record()) {
      case rdb::LongRecord::kKeyMetadata: losses_.add(rdb::Loss::kKeyMetadata); break;
      case rdb::LongRecord::kSlotImport:
        unsupported_.add_record(record_at_, "an unfinished slot import");
        break;
      case rdb::LongRecord::kModuleAux: {
        const rdb::ModuleSkipper& data = operands_.module_aux();
        (data.has_strings() ? unsupported_ : idle_modules_)
            .add_record(record_at_, "data of the module type " + quote(data.module()));
        break;
      }
      default: break;
    }
  }

  // Redis writes -1 where it has none.
  void set_expiry(std::optional<std::int64_t> millis) {
    expiry_ = millis && *millis != -1 ? std::optional(UnixMillis{*millis}) : std::nullopt;
    if (expiry_) ++expiring_;
  }

  [[nodiscard]] std::uint64_t database_limit() const {
    return static_cast<std::uint64_t>(keyspace_ != nullptr && !options_.on_entry ? keyspace_->count()
                                                                                 : options_.databases);
  }

  void on_select(std::optional<std::uint64_t> db) {
    if (!db) return;
    if (*db >= database_limit()) {
      refuse_at(taken_, fmt::format("database {} is selected, but 'databases' is {}", *db, database_limit()));
      return;
    }
    db_ = static_cast<int>(*db);
    inserter_.select(db_);
    take_refusal();
  }

  void on_aux(Reader& reader, std::size_t size) {
    const auto name_text = reader.text();
    if (!name_text) return;
    const std::string name(*name_text);
    const auto value = reader.text();
    if (!value) return;
    if (options_.tell) {
      options_.tell(taken_ + size,
                    fmt::format("AUX FIELD {} = '{}'", rdb::show_text(name), rdb::show_text(*value)));
    }
    file_metadata_.take_aux(name, *value, database_limit());
  }

  // A record that is a key, up to `size`, and as much of its value as has come.
  std::size_t take_key(const rdb::TypeRow& type, std::string_view bytes, std::size_t size) {
    const auto expiry = std::exchange(expiry_, std::nullopt);
    type_ = &type;
    record_at_ = taken_;
    Reader key_reader(bytes.substr(1, size - 1), key_scratch_);
    const auto key = key_reader.text();
    if (!key || key->size() > UINT32_MAX) {
      fail_at(record_at_, fmt::format("a key of type {} ({}): {}", type.type, type.name,
                                      key ? "the record is too long" : key_reader.problem()));
      return 0;
    }
    if (db_ != 0 && keyspace_ != nullptr && keyspace_->context().rules.cluster_mode) {
      refuse_at(record_at_, fmt::format("key {} is in database {}, but cluster mode has only database 0",
                                        rdb::show_key(*key), db_));
      return 0;
    }
    is_gone_ = options_.drop_expired && expiry && *expiry < options_.now;
    if (is_gone_ && key->size() < owed_room_) {
      owed_room_ -= key->size() + 1;
      KeyspaceContext& context = keyspace_->context();
      context.owed.removals.emplace_back(db_, context.rules.removal.expired, *key);
    }
    is_unsupported_ = !type.is_held || operands_.is_being_imported(*key);
    const rdb::ValueTarget target{.key = *key,
                                  .expiry = expiry,
                                  .keep =
                                      keyspace_ != nullptr && !is_gone_ && !is_unsupported_ && !only_counts(),
                                  .rules = &rules_,
                                  .shared_names = &operands_.shared_names()};
    // A key that was not written as plain bytes has been unpacked, into memory that the next key will take.
    const bool stays = key->data() >= bytes.data() && key->data() < bytes.data() + size;
    const bool may_wait = (stays || key->size() <= kLongestKept) && !is_unsupported_;
    if (const std::size_t value_size = may_wait ? pass_over(type, bytes.substr(size)) : 0; value_size != 0) {
      rdb::KeyRecord record = record_of(target, bytes.substr(size, value_size));
      if (!stays) record.target.key = inserter_.keep_key(*key);
      inserter_.add(std::move(record));
      return size + value_size;
    }
    under_way_.begin(type, target);
    const std::size_t taken = take_value(bytes.substr(size));
    if (failure_) return 0;
    if (phase_ == Phase::kValue) {
      // The rest comes later, when these bytes are gone.
      key_.assign(*key);
      value_.set_key(key_);
    }
    return size + taken;
  }

  // The key under way.
  [[nodiscard]] rdb::KeyRecord record_of(const rdb::ValueTarget& target, std::string_view bytes) {
    return {.type = type_,
            .target = target,
            .bytes = bytes,
            .use = std::exchange(use_, {}),
            .at = record_at_,
            .is_expired = is_gone_,
            .losses = std::exchange(losses_, {})};
  }

  [[nodiscard]] std::size_t pass_over(const rdb::TypeRow& type, std::string_view bytes) {
    if (type.from_string == nullptr) return ahead_.pass_over(type.shape, bytes);
    rdb::Extent extent;
    return extent.pass_string(bytes) == rdb::Found::kWhole ? extent.at : 0;
  }

  std::size_t take_value(std::string_view bytes) {
    phase_ = Phase::kRecords;
    switch (value_.go_on(bytes)) {
      case rdb::ValueReader::Look::kWhole: on_value(); break;
      case rdb::ValueReader::Look::kMore:
        phase_ = Phase::kValue;
        wanted_ = value_.wanted();
        break;
      case rdb::ValueReader::Look::kDamaged:
        fail_at(record_at_, rdb::refuse_value(*type_, value_.target().key, value_.problem()));
        return 0;
    }
    return failure_ ? 0 : value_.taken();
  }

  // This key's place is behind the keys that wait for their values.
  void on_value() {
    rdb::KeyRecord record = record_of(value_.target(), {});
    const bool is_held = type_->is_held && value_.is_held();
    is_unsupported_ = is_unsupported_ || !is_held;
    if (is_unsupported_ && !is_gone_) {
      unsupported_.add_key(record_at_, record.target.key,
                           is_held ? "in a slot that is being imported"
                                   : rdb::show_type(*type_, value_.module()));
      return;
    }
    record.is_decoded = true;
    record.is_empty = value_.is_empty() && !is_unsupported_;
    record.losses.add(value_.losses());
    if (record.target.keep && !record.is_empty) record.entry = value_.finish();
    inserter_.add(std::move(record));
    // A dry run needs its key, which is about to go.
    if (keyspace_ == nullptr) insert_all();
  }

  // Puts every key that has come whole in its place.
  void insert_all() {
    inserter_.insert_all();
    take_refusal();
  }
  void take_refusal() {
    if (const auto& refusal = inserter_.refusal(); refusal && !failure_)
      failure_ = error_at(refusal->offset, refusal->what);
  }
  static Error error_at(std::uint64_t offset, std::string_view what) {
    return Error(fmt::format("RDB file, at offset {}: {}", offset, what));
  }

  // The records that came before the error are judged first.
  void fail(Error error) {
    insert_all();
    if (!failure_) failure_ = std::move(error);
  }
  void fail_at(std::uint64_t offset, std::string_view what) { fail(error_at(offset, what)); }

  // Fails because of data that this node cannot hold.
  void refuse_at(std::uint64_t offset, std::string_view what) {
    insert_all();
    if (!failure_) cannot_hold_ = true;
    fail_at(offset, what);
  }

  Keyspace* keyspace_;
  RdbLoadOptions options_;
  ValueRules rules_;
  rdb::KeyInserter inserter_;
  std::optional<Error> failure_;
  bool cannot_hold_ = false;  // the failure is one of these
  bool could_skip_ = false;   // and skips_unsupported would have loaded the rest
  Phase phase_ = Phase::kHeader;
  int version_ = 0;
  rdb::Lineage lineage_ = rdb::Lineage::kShared;
  rdb::Unsupported unsupported_;
  rdb::Unsupported idle_modules_;  // whose data beside the keys says that they have none

  std::uint64_t taken_ = 0;  // bytes of whole records
  std::string waiting_;      // the beginning of the next
  std::size_t wanted_ = 0;   // how long that has to be before another look
  Framer framer_;
  rdb::Scratch scratch_;
  rdb::Scratch key_scratch_;
  rdb::LongOperands operands_;
  std::uint8_t opcode_ = 0;  // whose those are

  // Of the key under way.
  const rdb::TypeRow* type_ = nullptr;
  std::uint64_t record_at_ = 0;  // in the file
  std::string key_;              // while its value still comes
  bool is_gone_ = false;         // has expired, and is left out
  bool is_unsupported_ = false;
  rdb::Losses losses_;                              // by the opcodes in front of it
  std::size_t owed_room_ = options_.owed_removals;  // for names of keys that are gone
  rdb::ValueDecoder under_way_;                     // of a value of which more has to come
  rdb::ValueReader& value_ = under_way_.value();
  rdb::ValueReader ahead_{scratch_};

  std::string_view slice_;
  std::uint64_t slice_at_ = 0;  // its place in the file
  std::size_t summed_ = 0;      // of the slice
  std::uint64_t checksum_ = 0;
  bool has_checksum_ = false;  // and it agrees
  std::uint64_t scraps_ = 0;

  int db_ = 0;
  std::optional<UnixMillis> expiry_;
  KnownUse use_;
  rdb::FileMetadata file_metadata_;
  std::uint64_t expiring_ = 0;
};

bool begins_as_snapshot(std::string_view first_bytes) {
  return first_bytes.starts_with(rdb::kMagic) || first_bytes.starts_with(rdb::kValkeyMagic) ||
         first_bytes.starts_with(rdb::kEnvelopeMagic);
}

RdbLoader::RdbLoader(Keyspace* into, RdbLoadOptions options)
    : state_(std::make_unique<State>(into, std::move(options))) {}
RdbLoader::~RdbLoader() = default;

Result<void> RdbLoader::feed(std::string_view bytes) { return state_->feed(bytes); }
bool RdbLoader::is_complete() const { return state_->is_complete(); }
bool RdbLoader::cannot_hold() const { return state_->cannot_hold(); }
bool RdbLoader::could_skip() const { return state_->could_skip(); }
bool RdbLoader::is_tested() const { return state_->is_tested(); }
std::string RdbLoader::skipped() const { return state_->skipped(); }
std::vector<std::string> RdbLoader::remarks() const { return state_->remarks(); }
Result<void> RdbLoader::finish() { return state_->finish(); }
std::uint64_t RdbLoader::offset() const { return state_->offset(); }
std::uint64_t RdbLoader::scraps() const { return state_->scraps(); }
std::uint64_t RdbLoader::loaded() const { return state_->loaded(); }
std::uint64_t RdbLoader::expired() const { return state_->expired(); }
std::uint64_t RdbLoader::expiring() const { return state_->expiring(); }
const RdbFacts& RdbLoader::facts() const { return state_->facts(); }

}  // namespace skein
