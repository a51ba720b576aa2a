#include "key_copier.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/server/restore_marker.h>

#include "pieces.h"

namespace skein::copy {

namespace {

// A larger key is not copied after each change.
constexpr std::uint64_t kLargeKeyBytes = 64 << 10;

}  // namespace

void KeyCopier::Speed::add(double more_units, MonoTime began_at) {
  units += more_units;
  millis += std::chrono::duration<double, std::milli>(read_boot_clock() - began_at).count();
}

std::vector<std::vector<std::string_view>> KeyCopier::group_by_owner(Keys keys) const {
  std::vector<std::vector<std::string_view>> groups(source_.nodes().size());
  for (const std::string& key : keys) groups[source_.owner_of(key)].push_back(key);
  return groups;
}

Result<void> KeyCopier::remove(int db, std::string_view key) {
  return target_.owner_of(key).writer.remove(context_.selection.target_db(db), key);
}

Result<void> KeyCopier::write_dump(int db, const SizedKey& key, const Reply& payload, const Reply& expiry) {
  if (payload.kind == Reply::Kind::kNull || expiry.number == kMissing) return remove(db, key.name);
  std::string loss;
  // The text begins with the key's name, which would make each warning different.
  const auto warn = [&](std::string_view text) { loss = text.substr(text.rfind("): ") + 1); };
  const auto entry = is_dump_payload(payload.text)
                         ? restore_value(payload.text, key.name, expiry_in(expiry), rules_, warn)
                         : Error("its DUMP payload has an unknown version or a wrong checksum");
  if (!entry)
    return context_.console.fail(fmt::format("the key {} in database {} cannot be copied: {}",
                                             show_key(key.name), db, entry.error().message()));
  if (!loss.empty()) {
    if (!context_.completeness.allows_incomplete())
      return context_.console.fail(fmt::format(
          "the key {} in database {} can only be copied with a loss{}. To accept that, add --allow-incomplete",
          show_key(key.name), db, loss.substr(0, loss.find_last_not_of('.') + 1)));
    context_.completeness.mark_incomplete();
    context_.console.warn_once("some keys are copied with a loss" + loss);
  }
  if ((*entry)->type() == ValueType::kStream) streams_[std::string(key.name)] = key.bytes;
  has_seen_expiring_fields_ = has_seen_expiring_fields_ || (*entry)->has_expiring_fields();
  return target_.write(context_.selection.target_db(db), **entry);
}

Result<void> KeyCopier::copy_whole(SourceNode& node, int db, std::span<const SizedKey> keys) {
  if (keys.empty()) return {};
  std::vector<BlockingClient::Words> commands;
  commands.reserve(2 * keys.size());
  for (const SizedKey& key : keys) {
    commands.push_back({"DUMP", key.name});
    commands.push_back({"PEXPIRETIME", key.name});
  }
  const auto replies = node.ask(db, commands);
  if (!replies) return replies.error();
  const bool may_share_names = reports_keys_ && !source_.list_other_databases().empty();
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const Reply& payload = (*replies)[2 * i];
    const Reply& expiry = (*replies)[2 * i + 1];
    if (auto written = write_dump(db, keys[i], payload, expiry); !written) return written;
    if (!reports_keys_) continue;
    // An estimated expiry time differs each time that it is read.
    const std::size_t digest =
        std::hash<std::string>{}(payload.text) +
        static_cast<std::size_t>(node.abilities().has_expiry_times ? expiry.number : 0);
    context_.writers.on_announced(keys[i].name, may_share_names ? std::optional(digest) : std::nullopt,
                                  read_boot_clock());
  }
  context_.console.progress().copied += keys.size();
  return {};
}

Result<void> KeyCopier::copy_large(SourceNode& node, int db, const SizedKey& key) {
  const MonoTime began_at = read_boot_clock();
  const std::function<Result<void>()> between_pieces = [&] { return wait_(milliseconds{0}); };
  const auto outcome = key.bytes > node.limits().largest_dump
                           ? copy_in_pieces({node, target_, db, context_.selection.target_db(db), key.name,
                                             key.bytes, between_pieces})
                           : PieceOutcome{.needs_dump = true};
  if (!outcome) return outcome.error();
  if (outcome->has_changed) feed_.add(std::string(key.name));
  has_abandoned_ = has_abandoned_ || outcome->has_changed;
  if (outcome->is_stream) streams_[std::string(key.name)] = key.bytes;
  has_seen_expiring_fields_ = has_seen_expiring_fields_ || outcome->has_expiring_fields;
  if (!outcome->needs_dump) {
    ++context_.console.progress().copied;
  } else if (auto copied = copy_whole(node, db, {&key, 1}); !copied) {
    return copied;
  }
  byte_speed_.add(static_cast<double>(key.bytes), began_at);
  return wait_(milliseconds{0});
}

Result<void> KeyCopier::copy_from(SourceNode& node, int db, const std::vector<std::string_view>& keys,
                                  Large large) {
  const MonoTime began_at = read_boot_clock();
  const auto sizes = measure_keys(node, db, keys);
  if (!sizes) return sizes.error();
  return copy_measured(node, db, keys, *sizes, large, began_at);
}

// A key that moves between the databases meanwhile may be missed, but is announced.
Result<void> KeyCopier::copy_merged(SourceNode& node, const std::vector<std::string_view>& keys,
                                    Large large) {
  MonoTime began_at = read_boot_clock();
  std::vector<int> holders(keys.size(), *source_.databases().begin());
  KeySizes sizes(keys.size());
  for (const int db : source_.databases()) {
    const auto measured = measure_keys(node, db, keys);
    if (!measured) return measured.error();
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (!(*measured)[i]) continue;
      const auto collision = sizes[i] ? node.describe_collision(keys[i], holders[i], db) : std::string();
      if (!collision) return collision.error();
      if (!collision->empty()) return context_.console.fail(*collision);
      holders[i] = db;
      sizes[i] = (*measured)[i];
    }
  }
  for (const int db : source_.databases()) {
    std::vector<std::string_view> own_keys;
    KeySizes own_sizes;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (holders[i] != db) continue;
      own_keys.push_back(keys[i]);
      own_sizes.push_back(sizes[i]);
    }
    if (auto copied = copy_measured(node, db, own_keys, own_sizes, large, began_at); !copied) return copied;
    began_at = read_boot_clock();
  }
  return {};
}

Result<void> KeyCopier::copy_measured(SourceNode& node, int db, const std::vector<std::string_view>& keys,
                                      const KeySizes& sizes, Large large, MonoTime began_at) {
  const ReadLimits limits = node.limits();
  std::vector<SizedKey> batch;
  std::vector<SizedKey> large_keys;
  std::uint64_t batch_bytes = 0;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const SizedKey key{keys[i], sizes[i].value_or(0)};
    const bool exists = sizes[i].has_value();
    const bool is_large = key.bytes > std::min(kLargeKeyBytes, limits.largest_dump);
    if (is_large && reports_keys_) context_.writers.on_announced(key.name, std::nullopt, began_at);
    Result<void> done;
    if (key.name == backup::kCopyMarker && context_.selection.target_db(db) == 0) {
      if (exists) return context_.console.fail("another copy has begun to write to the source");
    } else if (!exists) {
      done = remove(db, key.name);
    } else if (key.bytes > kLargeKeyBytes && large == Large::kDefer) {
      Deferred& deferred = deferred_[std::string(key.name)];
      deferred = {deferred.bytes + key.bytes, began_at};
    } else if (is_large) {
      large_keys.push_back(key);
    } else {
      if ((batch_bytes += key.bytes) > limits.batch_bytes) {
        done = copy_whole(node, db, std::exchange(batch, {}));
        batch_bytes = key.bytes;
      }
      batch.push_back(key);
    }
    if (!done) return done;
  }
  if (auto copied = copy_whole(node, db, batch); !copied) return copied;
  key_speed_.add(static_cast<double>(keys.size()), began_at);
  for (const SizedKey& key : large_keys) {
    if (auto copied = copy_large(node, db, key); !copied) return copied;
  }
  return pace(keys.size());
}

Result<void> KeyCopier::pace(std::size_t keys) {
  if (keys_per_second_) {
    const auto time = std::chrono::microseconds(keys * 1'000'000 / *keys_per_second_);
    next_batch_at_ = std::max(next_batch_at_ + time, read_boot_clock());
  }
  do {
    const auto left = std::chrono::ceil<milliseconds>(next_batch_at_ - read_boot_clock());
    if (auto continued = wait_(std::max(left, milliseconds{0})); !continued) return continued;
  } while (keys_per_second_ && read_boot_clock() < next_batch_at_);
  return {};
}

Result<void> KeyCopier::copy(int source_db, Keys keys, Large large) {
  const auto groups = group_by_owner(keys);
  for (std::size_t i = 0; i < groups.size(); ++i) {
    if (groups[i].empty()) continue;
    SourceNode& node = source_.nodes()[i];
    auto copied = context_.selection.merges_databases() ? copy_merged(node, groups[i], large)
                                                        : copy_from(node, source_db, groups[i], large);
    if (!copied) return copied;
  }
  return {};
}

Result<void> KeyCopier::copy_everywhere(Keys keys, Large large) {
  while (!keys.empty()) {
    const Keys batch = keys.first(std::min(keys.size(), batch_size()));
    keys = keys.subspan(batch.size());
    for (const std::string& key : batch) {
      deferred_.erase(key);
      streams_.erase(key);
    }
    for (const int db : source_.databases()) {
      if (auto copied = copy(db, batch, large); !copied) return copied;
      if (context_.selection.merges_databases()) break;
    }
  }
  return {};
}

// If no key stays behind, the counters decide when the writers have stopped, and the names only inform the
// operator. They then include the keys that no longer exist, such as a short queue.
Result<void> KeyCopier::copy_announced(Keys keys, Large large) {
  if (!context_.options.fences && !context_.leaves_keys) {
    for (const std::string& key : keys) context_.writers.note_name(key);
  }
  reports_keys_ = !context_.options.fences && context_.leaves_keys;
  auto copied = copy_everywhere(keys, large);
  reports_keys_ = false;
  return copied;
}

// A key without an expiry is left to the scan, because its deletion will be announced. A key with one is not:
// SCAN skips it once it has expired, which can be long before the source deletes and announces it.
Result<void> KeyCopier::remove_stale(int target_db, Keys keys) {
  const Selection& selection = context_.selection;
  std::vector<int> databases;
  std::ranges::copy_if(source_.databases(), std::back_inserter(databases),
                       [&](int db) { return selection.target_db(db) == target_db; });
  std::vector<std::string> stale;
  for (const std::string& key : keys) {
    if (!databases.empty() && selection.has_key(key)) {
      stale.push_back(key);
    } else if (auto removed = target_.owner_of(key).writer.remove(target_db, key); !removed) {
      return removed;
    }
  }
  for (const int db : databases) {
    const std::vector<std::string> candidates = std::exchange(stale, {});
    const auto groups = group_by_owner(candidates);
    for (std::size_t i = 0; i < groups.size(); ++i) {
      std::vector<BlockingClient::Words> commands;
      commands.reserve(groups[i].size());
      for (const std::string_view key : groups[i]) commands.push_back({"PEXPIRETIME", key});
      const auto expiries = source_.nodes()[i].ask(db, commands);
      if (!expiries) return expiries.error();
      for (std::size_t k = 0; k < groups[i].size(); ++k) {
        if ((*expiries)[k].number == kMissing || expiry_in((*expiries)[k])) stale.emplace_back(groups[i][k]);
      }
    }
  }
  if (auto copied = stale.empty() ? Result<void>() : copy(databases.front(), stale, Large::kCopy); !copied)
    return copied;
  return pace(keys.size() - stale.size());
}

std::vector<std::string> KeyCopier::take_deferred(MonoTime time) {
  std::vector<std::string> keys;
  for (const auto& [key, deferred] : deferred_) {
    if (deferred.changed_at <= time) keys.push_back(key);
  }
  for (const std::string& key : keys) deferred_.erase(key);
  return keys;
}

std::vector<std::string> KeyCopier::list_streams() const {
  std::vector<std::string> keys;
  keys.reserve(streams_.size());
  for (const auto& stream : streams_) keys.push_back(stream.first);
  return keys;
}

KeyCopier::Estimate KeyCopier::estimate(std::size_t pending, bool with_streams) const {
  constexpr std::size_t kNamedKeys = 3;
  std::vector<SizedKey> large;
  large.reserve(deferred_.size());
  for (const auto& [key, deferred] : deferred_) large.push_back({key, deferred.bytes});
  if (with_streams) {
    pending += streams_.size();
    for (const auto& [key, bytes] : streams_) {
      if (bytes > kLargeKeyBytes) large.push_back({key, bytes});
    }
  }
  std::ranges::sort(large, std::greater{}, &SizedKey::bytes);
  Estimate estimate;
  double millis = key_speed_.millis_for(static_cast<double>(pending * source_.databases().size()));
  for (const SizedKey& key : large) {
    millis += byte_speed_.millis_for(static_cast<double>(key.bytes));
    if (estimate.largest_keys.size() < kNamedKeys) estimate.largest_keys.push_back(show_key(key.name));
  }
  estimate.millis = static_cast<std::uint64_t>(millis);
  return estimate;
}

}  // namespace skein::copy
