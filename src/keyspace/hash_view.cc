// Implements HashView, which reads a hash and skips fields that have expired but are not deleted yet.
#include <skein/keyspace/hash_entry.h>

#include <skein/keyspace/packed/listpack_index.h>
#include <skein/keyspace/values/prefetch.h>

namespace skein {

void HashView::load_expiries(UnixMillis expired_before) {
  expired_before_ = expired_before;
  if (table_ != nullptr) {
    earliest_ = table_->expiries()->front().time;
    return;
  }
  const std::string_view bytes = list_.bytes();
  times_ = packed::FieldTimes(bytes);
  list_ = packed::Listpack(bytes.substr(0, bytes.size() - times_.bytes()));
  earliest_ = times_.earliest();
}

std::optional<std::string_view> HashView::find(std::string_view field, Scratch& scratch) const {
  if (table_ != nullptr) {
    const auto found = table_->find(field);
    return found && shows(*found) ? std::optional(found->value) : std::nullopt;
  }
  return value_at(locate(list_, is_coded_, list_.begin(), field), scratch);
}

void HashView::find_all(std::span<const std::string_view> fields,
                        const std::function<void(const std::optional<std::string_view>&)>& visit) const {
  constexpr std::size_t kSearchesPerIndex =
      12;  // Building an index costs about as much as this many searches.
  Scratch scratch;
  if (table_ == nullptr && fields.size() > kSearchesPerIndex && stored() > 2 * kSearchesPerIndex) {
    const packed::ListpackIndex index(list_, 2, is_coded_);
    for (const std::string_view field : fields) visit(value_at(index.find(field), scratch));
    return;
  }
  each_prefetched(
      table_, fields.size(), [&](std::size_t i) { return fields[i]; },
      [&](std::size_t i) { visit(find(fields[i], scratch)); });
}

std::optional<UnixMillis> HashView::expiry_of(std::string_view field) const {
  if (!has_expiries()) return std::nullopt;
  if (table_ == nullptr) return times_.find(locate(list_, is_coded_, list_.begin(), field));
  const auto found = table_->find(field);
  return found ? found->expiry() : std::nullopt;
}

std::size_t HashView::count_hidden() const {
  if (table_ != nullptr) {
    if (hidden_count_ == 0) hidden_count_ = table_->expiries()->count_before(expired_before_);
    return hidden_count_;
  }
  std::size_t count = 0;
  for (std::size_t i = 0; i < times_.size(); ++i) count += times_.at(i).expiry < expired_before_ ? 1 : 0;
  return count;
}

bool HashView::is_all_hidden() const {
  if (!hides_fields()) return false;
  if (table_ == nullptr) return count_hidden() == stored();
  const ExpiryQueue& expiries = *table_->expiries();
  return expiries.size() == stored() && expiries.back().time < expired_before_;
}

std::vector<std::string> HashView::hidden(std::size_t limit) const {
  std::vector<std::string> names;
  if (!hides_fields()) return names;
  if (table_ != nullptr) {
    table_->expiries()->walk_before(expired_before_, [&](const ExpiryQueue::Item& item) {
      names.emplace_back(FieldTable::field_of(item).name);
      return names.size() < limit;
    });
  }
  Scratch scratch;
  for (std::size_t i = 0; i < times_.size() && names.size() < limit; ++i) {
    const packed::FieldTime time = times_.at(i);
    if (time.expiry < expired_before_)
      names.emplace_back(packed::name_at(list_, time.offset, is_coded_, scratch));
  }
  return names;
}

FieldTable::Field HashView::pick_in_table(Random& random) const {
  constexpr int kTries = 256;
  for (int i = 0; i < kTries && shown_.empty(); ++i) {
    const FieldTable::Field field = table_->pick(random);
    if (shows(field)) return field;
  }
  if (shown_.empty())
    table_->each_unexpired(expired_before_, [&](const FieldTable::Field& field) { shown_.push_back(field); });
  return shown_[random.below(shown_.size())];
}

std::size_t HashView::pick_in_list(Random& random) const {
  std::uint64_t rank = random.below(size());
  if (!hides_fields()) return list_.seek(static_cast<std::int64_t>(2 * rank));
  std::size_t at = list_.begin();
  while (!shows(at) || rank-- > 0) at = list_.next(list_.next(at));
  return at;
}

}  // namespace skein
