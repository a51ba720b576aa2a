#include <skein/replication/dataset_history.h>

#include <algorithm>
#include <utility>

namespace skein {

namespace {

// Returns the stream that a file's data has left last, if both belong to one synchronous series. Such a shard
// always has a backlog, so the offsets show whether the data has had writes since.
std::vector<DatasetPosition::Ancestor> synchronous_origin(const StoredPosition& file) {
  if (!file.is_exact || file.ancestry.empty()) return {};
  const auto own = VersionedId::decode(file.id);
  const auto previous = VersionedId::decode(file.ancestry.back().id);
  if (!own || !previous || !own->generation.is_synchronous() ||
      own->generation.first_of_series() != previous->generation.first_of_series())
    return {};
  return {file.ancestry.back()};
}

}  // namespace

DatasetHistory::DatasetHistory(Sources sources)
    : sources_(std::move(sources)),
      history_(sources_.history),
      log_(sources_.log),
      ids_(history_, sources_.random) {}

void DatasetHistory::on_loaded(const StoredPosition& file, Role role) {
  const History::Former end{file.id, file.offset};
  if (!role.is_replica) loaded_position_ = end;
  if (role.is_in_cluster) {
    ids_.on_loaded(file.id, file.offset, file.is_exact);
  } else if (!file.is_exact) {
    // The replication ID stays new, but Sentinels can still compare this data with that of other servers.
    unsealed_origin_ = end;
  } else if (role.is_replica) {
    history_.id = file.id;
  } else {
    // Replicas may have more of the old stream than was saved, so new writes need a new ID. A replica that
    // has no more can continue.
    history_.former = end;
  }
  adopt_ancestry(file);
  if (!role.is_in_cluster && history_.id != file.id) history_.add_ancestor({file.id, file.offset});
  const DataStamp loaded{file.id, file.offset,
                         file.is_exact ? file.last_write.value_or(file.offset) : file.offset};
  if (file.is_exact) loaded_stamp_ = loaded;
  remember(DatasetPosition::of(loaded, synchronous_origin(file)));
}

void DatasetHistory::on_sync_accepted() {
  has_history_ = true;
  if (remembered_) remembered_->has_synced = true;
  ids_.release();
}

void DatasetHistory::on_replaced(const StoredPosition& sent, bool is_in_cluster) {
  ids_.on_replaced(sent.id);
  adopt_ancestry(sent);
  remembered_.reset();
  unsealed_origin_.reset();
  // A primary that has had no write since its restart has sent a prefix of its previous stream.
  if (!is_in_cluster && sent.former && sent.last_write && *sent.last_write <= sent.former->until) {
    remember(DatasetPosition::of(DataStamp{sent.id, sent.offset, *sent.last_write},
                                 {{sent.former->id, sent.former->until}}));
  }
}

void DatasetHistory::on_continued(const ReplicationId& id, ReplOffset begins_at,
                                  const ReplicationId& previous_id) {
  remembered_ = Remembered{outgoing_position(), sources_.count_changes(), true};
  ids_.on_continued(id, begins_at, log_.end(), previous_id);
}

void DatasetHistory::on_history_lost() {
  remember(outgoing_position());
  ids_.on_replaced(make_unversioned_id(sources_.random));
}

DataStamp DatasetHistory::stamp() {
  ids_.update(log_.end());
  DataStamp position = ids_.stamp(log_.end(), log_.last_write());
  if (sources_.has_diverged()) position.id = diverged_id();
  return position;
}

DatasetPosition DatasetHistory::outgoing_position() {
  if (is_as_remembered() && !remembered_->has_synced) return remembered_->position;
  ids_.update(log_.end());
  const DataStamp position = without_messages(ids_.stamp(log_.end(), log_.last_write()));
  return has_history_ || VersionedId::decode(position.id) ? history_.position_at(position)
                                                          : DatasetPosition{};
}

ReplicationId DatasetHistory::file_id(ReplOffset offset) {
  ids_.update(log_.end());
  return sources_.has_diverged() ? diverged_id() : ids_.file_id(offset);
}

DataStamp DatasetHistory::file_stamp() {
  return without_messages({file_id(log_.end()), log_.end(), log_.last_write()});
}

StoredPosition DatasetHistory::describe_snapshot(bool is_replica) {
  const DataStamp end = file_stamp();
  // A restarted primary can be demoted between a sync request and its snapshot.
  const bool names_former = !is_replica || is_as_remembered();
  return {.id = end.id,
          .offset = end.offset,
          .is_exact = log_.is_open(),
          .last_write = end.last_write,
          .former = names_former ? history_.former : std::nullopt,
          .ancestry = history_.ancestry};
}

DatasetHistory::Info DatasetHistory::info() {
  ids_.update(log_.end());
  return {without_loaded_pings({history_.id, log_.end(), log_.last_write()}).last_write, unsealed_origin_};
}

void DatasetHistory::remember(DatasetPosition position) {
  remembered_ = Remembered{std::move(position), sources_.count_changes()};
}

bool DatasetHistory::is_as_remembered() const {
  return remembered_ && remembered_->changes == sources_.count_changes();
}

void DatasetHistory::adopt_ancestry(const StoredPosition& stored) {
  has_history_ = true;
  for (const DatasetPosition::Ancestor& ancestor : stored.ancestry) history_.add_ancestor(ancestor);
}

const ReplicationId& DatasetHistory::diverged_id() {
  if (diverged_id_.is_none()) diverged_id_ = make_unversioned_id(sources_.random);
  return diverged_id_;
}

DataStamp DatasetHistory::without_loaded_pings(DataStamp position) const {
  if (position.id == loaded_stamp_.id && position.last_write == loaded_stamp_.offset)
    position.last_write = std::min(position.last_write, loaded_stamp_.last_write);
  return position;
}

DataStamp DatasetHistory::without_messages(DataStamp position) const {
  position = without_loaded_pings(position);
  if (is_as_remembered() && !remembered_->position.id.is_none())
    position.last_write = std::min(position.last_write, remembered_->position.last_write);
  return position;
}

}  // namespace skein
