#include <skein/cluster/settings/store.h>

#include <algorithm>
#include <utility>

#include <skein/base/assert.h>

namespace skein::settings_record {

namespace {

// Shortens a list of names, because it is sent in every heartbeat.
std::vector<std::string> abbreviate(std::vector<std::string> names) {
  constexpr std::size_t kMaxNames = 8;
  if (names.size() > kMaxNames) {
    names.resize(kMaxNames);
    names.emplace_back("...");
  }
  for (std::string& name : names) name.resize(std::min(name.size(), kMaxNameBytes));
  return names;
}

}  // namespace

template <typename T>
void Store::set_status(T& field, T value) {
  if (field != value) ++status_.revision;
  field = std::move(value);
}

// Every node must accept the first record, so a lost vote on it does no harm: the other nodes have theirs.
void Store::report_saved() {
  set_status(status_.saved, id_of(saved_.record));
  set_status(status_.can_vote, status_.takes_part && !(saved_.has_lost_votes && saved_.record));
}

void Store::restore(const State& loaded) {
  state_ = saved_ = loaded;
  // decide_start() may have changed such a state.
  is_file_outdated_ = loaded.has_lost_votes || (!loaded.record && !loaded.is_empty());
  report_saved();
}

void Store::reset(const NodeId& self) {
  is_file_outdated_ = is_file_outdated_ || !state_.is_empty();
  state_ = saved_ = State{self};
  has_left_ = true;
  late_ = {};
  received_at_.clear();
  report_saved();
}

void Store::retire() {
  if (!state_.retire({.password = true, .aof = true})) return;
  saved_ = State{state_.node};
  is_save_obsolete_ = saving_.has_value();
  has_left_ = status_.takes_part;
  late_ = {};
  received_at_.clear();
  report_saved();
}

void Store::limit_safeguards(Safeguards needed) {
  Safeguards& keeps = state_.retired.keeps;
  keeps = {keeps.password && needed.password, keeps.aof && needed.aof};
}

void Store::set_takes_part(bool takes_part) {
  set_status(status_.takes_part, takes_part);
  report_saved();
}

void Store::adopt(RecordPtr record, bool is_late, MonoTime now) {
  const RecordId before = id_of(state_.record);
  // A node never returns to an older record, or takes that of another cluster (rule 9).
  SKEIN_ASSERT(record->id.replaces(before) && !record->id.is_foreign_to(before));
  if (record->id.has_newer_document_than(before)) {
    if (is_late) late_ = record->id;
    if (is_late || !record->id.is_in_series_of(before)) received_at_.clear();
    const std::uint64_t added = record->id.is_in_series_of(before) ? record->id.version - before.version : 1;
    if (!is_late)
      received_at_.insert(received_at_.begin(), std::min<std::uint64_t>(added, kMaxListItems), now);
    received_at_.resize(std::min(received_at_.size(), kMaxListItems));
    // A late record is applied as late, and passed on as late (rule 8).
    SKEIN_ASSERT(!is_late || (late_ == record->id && received_at_.empty()));
  }
  // If this node has accepted the first record since it lost its file, it has lost no vote on this series.
  if (before.is_none() && state_.vote.value && state_.vote.value->id.cluster == record->id.cluster)
    resume_voting();
  state_.record = std::move(record);
  state_.vote = {};
  if (!before.is_none()) return;
  const RecordId id = state_.record->id;
  if (std::ranges::count(state_.former_clusters, id.cluster) > 0) state_.has_lost_votes = true;
  if (!state_.retired.record || id.is_foreign_to(state_.retired.record->id)) return;
  Retired resumed = std::exchange(state_.retired, {});
  state_.has_lost_votes = resumed.has_lost_votes;
  if (id.replaces(resumed.record->id)) return;
  state_.record = std::move(resumed.record);
  state_.vote = std::move(resumed.vote);
}

bool Store::vote(const RecordId& base, const Ballot& ballot, const RecordPtr& value) {
  if (!status_.can_vote || base != id_of(state_.record) || base != status_.saved) return false;
  state_.vote.apply(ballot, value);
  return true;
}

std::optional<MonoTime> Store::received_after(const RecordId& id) const {
  const RecordId own = id_of(state_.record);
  if (!id.is_none() && !id.is_in_series_of(own)) return std::nullopt;
  if (own.version <= id.version || own.version - id.version > received_at_.size()) return std::nullopt;
  return received_at_[own.version - id.version - 1];
}

std::optional<State> Store::take_save() {
  if (saving_ || (!is_file_outdated_ && state_ == saved_)) return std::nullopt;
  // An unreadable file stays in place while the node does not need it.
  if (!status_.takes_part && state_ == State{.node = state_.node, .has_lost_votes = true})
    return std::nullopt;
  is_file_outdated_ = false;
  return saving_ = state_;
}

void Store::on_saved() {
  if (!std::exchange(is_save_obsolete_, false) && saving_ && saving_->node == state_.node) saved_ = *saving_;
  saving_.reset();
  report_saved();
}

RecordPtr Store::to_apply() const { return status_.takes_part ? saved_.record : nullptr; }

bool Store::needs_apply() const {
  const RecordId wanted = id_of(to_apply());
  return !wanted.is_in_series_of(status_.applied) || wanted.version != status_.applied.version;
}

void Store::on_applied(const RecordId& id) { set_status(status_.applied, id); }

void Store::report(std::vector<std::string> ignored, std::vector<std::string> failed) {
  set_status(status_.ignored, abbreviate(std::move(ignored)));
  set_status(status_.failed, abbreviate(std::move(failed)));
}

}  // namespace skein::settings_record
