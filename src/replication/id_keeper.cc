#include <skein/replication/id_keeper.h>

#include <algorithm>

namespace skein {

ReplicationId IdKeeper::same_generation(const ReplicationId& id) {
  const auto decoded = VersionedId::decode(id);
  return decoded ? decoded->encode(random_) : make_unversioned_id(random_);
}

void IdKeeper::on_loaded(const ReplicationId& id, ReplOffset offset, bool may_resync) {
  on_replaced(may_resync ? id : same_generation(id));
  loaded_ = DataStamp{id, offset, offset};
  held_at_ = offset;
}

void IdKeeper::take(ReplicationId id, ReplOffset at) {
  history_.rename(id, at);
  granted_ = id;
  loaded_.reset();
  held_at_.reset();
  deferred_.reset();
  catching_up_.reset();
}

bool IdKeeper::follow_grant(const std::optional<IdGrant>& grant, ReplOffset end) {
  update(end);
  deferred_.reset();
  if (!uses_granted_id()) held_at_ = end;
  if (!grant || grant->id == granted_) return false;
  if (grant->is_deferred && held_at_) {
    deferred_ = grant->id;
    was_deferred_ = true;
    return false;
  }
  take(grant->id, end);
  return true;
}

void IdKeeper::release() {
  if (!held_at_) return;
  if (deferred_) return take(*deferred_, *held_at_);
  // Recovery has not finished, but commands without keys, such as FLUSHALL, and the loss of a slot still
  // change the data. The node keeps reporting its loaded position, so that these changes do not affect its
  // rank.
  if (history_.id != unversioned_) history_.rename(make_unversioned_id(random_), *held_at_);
  unversioned_ = history_.id;
  held_at_.reset();
  catching_up_.reset();
}

void IdKeeper::on_following(ReplOffset end) {
  update(end);
  held_at_.reset();
  deferred_.reset();
  granted_ = unversioned_ = {};
}

void IdKeeper::on_standalone(ReplOffset end) {
  release();
  on_following(end);
  loaded_.reset();
  was_deferred_ = false;
}

void IdKeeper::on_continued(const ReplicationId& id, ReplOffset begins_at, ReplOffset end,
                            const ReplicationId& previous_id) {
  loaded_.reset();
  if (id == history_.id) return;
  // The stream up to `begins_at` can span several generations, so the old ID itself could be wrong for it.
  catching_up_ = History::Former{same_generation(file_id(end)), begins_at};
  const bool has_missed_id = previous_id != history_.id;
  history_.rename(id, end);
  if (previous_id.is_none()) return;
  // Other nodes can have data under the missed ID. After a promotion, this node must show that it has theirs.
  if (has_missed_id) history_.add_ancestor({previous_id, std::min(end, begins_at)});
  history_.former_end = begins_at;
}

void IdKeeper::on_replaced(const ReplicationId& id) {
  history_ = {.id = id, .former = std::nullopt};
  loaded_.reset();
  catching_up_.reset();
}

void IdKeeper::randomize(ReplOffset end) {
  history_.rename(same_generation(history_.id), end);
  history_.forget_former_ids();
}

void IdKeeper::advance(ReplOffset end) {
  // An asynchronous series belongs to one process, which can therefore use its numbers without saving them.
  auto decoded = VersionedId::decode(history_.id);
  if (!decoded || decoded->generation.is_synchronous() || !uses_granted_id()) return randomize(end);
  ++decoded->generation.number;
  history_.rename(decoded->encode(random_), end);
  history_.forget_former_ids();
}

const ReplicationId& IdKeeper::file_id(ReplOffset end) const {
  return catching_up_ && end < catching_up_->until ? catching_up_->id : history_.id;
}

DataStamp IdKeeper::stamp(ReplOffset end, ReplOffset last_write) const {
  return loaded_.value_or(DataStamp{file_id(end), end, last_write});
}

}  // namespace skein
