#include "restore_plan.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include <skein/cluster/topology/slot_ranges.h>

#include "file_relations.h"

namespace skein {

namespace {

class RestorePlanner {
 public:
  RestorePlanner(std::span<const FoundFile> files, const HaveSameData& have_same_data,
                 const SlotBitmap& wanted)
      : files_(files), wanted_(wanted), ages_(files.size()) {
    plan_.steps.resize(files.size());
    for (Index i = 0; i < files.size(); ++i) {
      if (files[i].source) readable_.push_back(i);
    }
    for (const Index i : readable_) {
      ages_[i].resize(files.size(), FileAge::kEqual);
      for (const Index j : readable_) {
        if (i != j) ages_[i][j] = find_age(i, j, have_same_data);
      }
    }
  }

  RestorePlan run() {
    choose_candidates();
    choose_newest();
    for (const Index i : used_) drop_moved_slots(i);
    for (const Index i : used_) {
      for (const Index j : used_) {
        if (i < j && !are_in_one_backup(i, j)) check_merge(i, j);
      }
    }
    warn_of_unknown_slots();
    const bool is_covered = check_coverage();
    for (Index i = 0; i < files_.size(); ++i) check_file(i, is_covered);
    return std::move(plan_);
  }

 private:
  using Index = std::size_t;
  using Intent = FoundFile::Intent;

  [[nodiscard]] const DumpSummary& data(Index i) const { return files_[i].source->summary(); }
  [[nodiscard]] const std::string& path(Index i) const { return files_[i].path; }
  [[nodiscard]] bool is_named(Index i) const { return files_[i].intent == Intent::kNamed; }
  [[nodiscard]] bool are_in_one_backup(Index i, Index j) const {
    return !files_[i].backup.empty() && files_[i].backup == files_[j].backup;
  }
  [[nodiscard]] bool are_versioned(Index i, Index j) const {
    return data(i).position.version && data(j).position.version;
  }
  [[nodiscard]] bool is_obsolete_aof(Index aof, Index dump) const {
    return files_[aof].own_dump == path(dump) && files_[aof].modified < data(dump).created;
  }
  [[nodiscard]] SlotBitmap restored_slots(Index i) const { return data(i).used_slots & plan_.steps[i].slots; }
  // Returns the slots whose content the file defines, as far as they are known.
  [[nodiscard]] SlotBitmap covered_slots(Index i) const {
    return (data(i).owned ? data(i).owned->slots : data(i).used_slots) & plan_.steps[i].slots;
  }

  template <typename Test>
  static std::optional<Index> find_among(const std::vector<Index>& indexes, const Test& test) {
    const auto found = std::ranges::find_if(indexes, test);
    return found == indexes.end() ? std::nullopt : std::optional(*found);
  }

  [[nodiscard]] FileAge find_age(Index i, Index j, const HaveSameData& have_same_data) const {
    if (are_in_one_backup(i, j)) return FileAge::kUnrelated;
    const FileAge age = compare_files(data(i), data(j));
    if (age != FileAge::kUndecided && age != FileAge::kUnrelated) return age;
    if (is_obsolete_aof(i, j)) return FileAge::kOlder;
    if (is_obsolete_aof(j, i)) return FileAge::kNewer;
    if (age == FileAge::kUnrelated && are_versioned(i, j)) return age;
    return data(i).key_samples == data(j).key_samples && have_same_data(i, j) ? FileAge::kEqual : age;
  }

  [[nodiscard]] bool is_new_shard(Index i) const {
    bool has_proof = false;
    for (const Index j : candidates_) {
      if (!is_named(j)) continue;
      if (ages_[i][j] != FileAge::kUnrelated) return false;
      if (are_different_shards(data(i), data(j))) {
        has_proof = true;
      } else if (!(data(i).used_slots & data(j).used_slots).empty()) {
        return false;
      }
    }
    return has_proof;
  }

  void choose_candidates() {
    has_named_ = std::ranges::any_of(readable_, [&](Index i) { return is_named(i); });
    for (const Index i : readable_) {
      if (is_named(i) || !has_named_) candidates_.push_back(i);
    }
    for (const Index i : readable_) {
      if (!is_named(i) && is_new_shard(i)) candidates_.push_back(i);
    }
    for (std::size_t next = 0; next < candidates_.size(); ++next) {
      for (const Index i : readable_) {
        if (ages_[i][candidates_[next]] == FileAge::kNewer && std::ranges::count(candidates_, i) == 0)
          candidates_.push_back(i);
      }
    }
    // The plan uses the first of any duplicates, so prefer files that record their slots and position.
    std::ranges::stable_sort(candidates_, std::greater{}, [&](Index i) {
      return std::tuple(data(i).keys > 0, data(i).owned ? data(i).owned->time.value : 0,
                        !data(i).position.id.is_none(), is_named(i));
    });
  }

  [[nodiscard]] std::optional<Index> find_successor(Index i) const {
    if (const auto newer = find_among(candidates_, [&](Index j) { return ages_[i][j] == FileAge::kOlder; }))
      return newer;
    const auto equal = find_among(candidates_, [&](Index j) { return ages_[i][j] == FileAge::kEqual; });
    return equal == i ? std::nullopt : equal;
  }

  void choose_newest() {
    std::vector<std::optional<Index>> successors(files_.size());
    for (const Index i : readable_) successors[i] = find_successor(i);
    for (const Index i : readable_) {
      Index last = i;
      for (std::size_t hops = 0; successors[last] && hops < readable_.size(); ++hops)
        last = *successors[last];
      if (successors[last]) {
        plan_.losses.push_back(
            fmt::format("the histories of {} and {} contradict each other. Move one of them away", path(last),
                        path(*successors[last])));
        successors[last].reset();
      }
      if (last == i) continue;
      plan_.steps[i].superseded_by = last;
      plan_.steps[i].is_duplicate = ages_[i][last] == FileAge::kEqual;
    }
    for (const Index i : readable_) {
      plan_.steps[i].is_used = !successors[i] && std::ranges::count(candidates_, i) > 0;
      if (plan_.steps[i].is_used) used_.push_back(i);
    }
  }

  // As on the cluster bus, a slot belongs to the shard that has claimed it in the highest config epoch.
  // That claim must also be the later one, because nodes keep their epochs when a cluster is reset and
  // rebuilt.
  void drop_moved_slots(Index i) {
    SlotBitmap& slots = plan_.steps[i].slots;
    for (const Index j : readable_) {
      if (ages_[i][j] != FileAge::kUnrelated || are_in_one_backup(i, j)) continue;
      if (are_of_one_cluster(data(i), data(j)) && data(i).owned->epoch < data(j).owned->epoch &&
          data(i).owned->time.value <= data(j).owned->time.value)
        slots = slots - (data(i).owned->slots & data(j).owned->slots);
      if (plan_.steps[j].is_used)
        slots = slots - (data(i).hidden_slots & (covered_slots(j) - data(j).hidden_slots));
    }
  }

  // Returns whether the files seem to be different states of the same keys, which a merge would mix up.
  // `second` is written last.
  [[nodiscard]] bool is_ambiguous(Index first, Index second) const {
    if (ages_[first][second] == FileAge::kUndecided) return true;
    const DumpSummary& a = data(first);
    const DumpSummary& b = data(second);
    const SlotBitmap in_a = restored_slots(first);
    const SlotBitmap in_b = restored_slots(second);
    // If no name asks for a merge, the files must be provably from different shards.
    if (!has_named_ && !in_a.empty() && !in_b.empty() && !are_different_shards(a, b)) return true;
    if (a.owned && b.owned && !are_of_one_cluster(a, b)) return false;
    if (are_versioned(first, second) && (a.owned || b.owned))
      return !((in_a & covered_slots(second)) | (in_b & covered_slots(first))).empty();
    if (!is_named(first) && !is_named(second) && !(in_a & in_b).empty()) return true;
    const std::size_t common = count_common_samples(a, b, in_a & in_b);
    if (common == 0) return false;
    if (are_versioned(first, second) || are_different_shards(a, b)) return true;
    const bool look_alike = 2 * common > std::min(in_a.count(), in_b.count());
    return look_alike && ((!a.position.id.is_none() && !b.position.id.is_none()) || b.created < a.created);
  }

  void check_merge(Index first, Index second) {
    if (is_ambiguous(first, second)) {
      plan_.losses.push_back(fmt::format(
          "{} and {} may be different states of the same keys, and nothing proves which is newer. Move the older one away. "
          "In a merge, deleted keys can return, and the first file loses any keys that both have",
          path(first), path(second)));
    } else if (!(restored_slots(first) & restored_slots(second)).empty()) {
      plan_.warnings.push_back(fmt::format(
          "{} has keys in the same slots as {}, and replaces any keys that both have. They are merged, because they show no common history",
          path(second), path(first)));
    }
  }

  // Without a record of its slots, a file does not show whether a key was deleted or has moved.
  void warn_of_unknown_slots() {
    const auto unknown = find_among(used_, [&](Index i) {
      return !data(i).owned && std::ranges::any_of(used_, [&](Index j) {
        return i != j && !are_in_one_backup(i, j) && are_different_shards(data(i), data(j));
      });
    });
    if (!unknown) return;
    plan_.warnings.push_back(fmt::format(
        "{} does not record its shard's slots. The result is complete only if every shard has a file, and no slots "
        "moved between the saves of the used files",
        path(*unknown)));
  }

  // With --slots, the other shards' files are not needed.
  bool check_wanted_slots(const SlotBitmap& missing) {
    if (missing.empty()) return true;
    const bool is_exact = std::ranges::all_of(used_, [&](Index i) { return data(i).owned.has_value(); });
    if (is_exact) {
      plan_.losses.push_back("no file has slots " + format_slot_ranges(missing));
    } else if (missing.count() == wanted_.count() || has_exclusive_range(missing, wanted_ - missing)) {
      plan_.losses.emplace_back(
          "a wide range of the given slots has no keys, so their shard's file may be missing");
    }
    return false;
  }

  // Looks for missing shards. Returns true if the used files are known to cover all slots.
  bool check_coverage() {
    // A backup's manifest has been checked already.
    if (std::ranges::all_of(used_, [&](Index i) { return are_in_one_backup(i, used_.front()); })) return true;
    SlotBitmap covered;
    SlotBitmap recorded;  // These slots are covered even without keys, so they would distort the statistics.
    std::vector<Index> shards;
    for (const Index i : used_) {
      covered = covered | covered_slots(i);
      if (data(i).owned) recorded = recorded | data(i).owned->slots;
      if (!data(i).owned || !data(i).owned->slots.empty()) shards.push_back(i);
    }
    const SlotBitmap missing = backup::every_slot() - covered;
    if (missing.empty()) return true;
    if (wanted_.count() < kSlotCount) return check_wanted_slots(missing & wanted_);
    const bool is_exact = std::ranges::all_of(shards, [&](Index i) { return data(i).owned.has_value(); });
    const auto former_owner = find_among(candidates_, [&](Index i) {
      const auto successor = plan_.steps[i].superseded_by;
      if (!successor) return false;
      const SlotBitmap gone = data(i).used_slots & missing;
      return is_exact ? !gone.empty() : has_exclusive_range(gone, data(i).used_slots - gone);
    });
    if (former_owner) {
      plan_.losses.push_back(fmt::format(
          "slots have moved to another shard since {} was saved, and no newer file has their keys. Add a newer file of that shard",
          path(*former_owner)));
    } else if (is_exact && !shards.empty()) {
      // The files of a single shard are restored on purpose, for example to inspect them.
      const bool is_cluster =
          shards.size() > 1 && are_of_one_cluster(data(shards.front()), data(shards.back()));
      (is_cluster ? plan_.losses : plan_.warnings)
          .push_back(
              fmt::format("no file has slots {}, so a shard's file is missing or older than a slot migration",
                          format_slot_ranges(missing)));
    } else if (shards.size() > 1 && has_exclusive_range(missing, covered - recorded)) {
      const bool is_cluster = std::ranges::any_of(shards, [&](Index i) {
        return i != shards.front() && are_different_shards(data(shards.front()), data(i));
      });
      // A file of Redis does not name its slots, so an empty one may be that shard's.
      const bool has_empty_file =
          std::ranges::any_of(candidates_, [&](Index i) { return data(i).used_slots.empty(); });
      (is_cluster && !has_empty_file ? plan_.losses : plan_.warnings)
          .emplace_back("a wide range of slots has no keys, so a shard's file may be missing");
    }
    return false;
  }

  void add_omissions(const ReplayReport& omissions) {
    for (const std::string& loss : omissions.losses) {
      if (std::ranges::count(plan_.losses, loss) == 0) plan_.losses.push_back(loss);
    }
    plan_.warnings.insert(plan_.warnings.end(), omissions.warnings.begin(), omissions.warnings.end());
  }

  // Returns whether a server's dump.rdb loses to another file beside it that is not that server's AOF.
  [[nodiscard]] bool is_replaced_dump(Index dump, Index newer) const {
    const std::filesystem::path name = path(dump);
    return name.filename() == "dump.rdb" && files_[newer].own_dump != path(dump) &&
           name.parent_path() == std::filesystem::path(path(newer)).parent_path();
  }

  void check_file(Index i, bool is_covered) {
    const FoundFile& file = files_[i];
    RestorePlan::Step& step = plan_.steps[i];
    const auto later_dump = find_among(candidates_, [&](Index j) { return is_obsolete_aof(i, j); });
    if (!file.source) step.superseded_by = later_dump;
    const bool is_expected = file.intent <= Intent::kExpected && !later_dump;
    // A damaged file counts even if it is superseded, because its missing part may be the newest.
    if (file.intent == Intent::kNone) add_omissions(file.omissions);
    if (file.source && (step.is_used || is_expected)) {
      add_omissions(file.omissions);
      add_omissions(file.source->omissions());
    }
    if (file.source && step.superseded_by && data(i).keys > 0 && data(*step.superseded_by).keys == 0)
      plan_.warnings.push_back(
          fmt::format("{} has no keys, but is newer than {}. To undo a flush, move the newer file away",
                      path(*step.superseded_by), file.path));
    if (const auto newer = step.superseded_by; newer && !step.is_duplicate && is_replaced_dump(i, *newer))
      plan_.warnings.push_back(
          fmt::format("{} is restored instead of {}, because it is newer. To restore the older file, name it",
                      path(*newer), file.path));
    if (step.is_used || step.superseded_by || file.intent > Intent::kPossible) return;
    // The file may well be a missing shard if others have unusual names too, or if it is a cluster node's.
    const bool may_be_shard =
        !is_covered && (!std::ranges::all_of(used_, [&](Index j) { return is_named(j); }) ||
                        (file.source && data(i).position.version));
    if (file.source) {
      SlotBitmap only_here = data(i).used_slots;
      for (const Index j : used_) only_here = only_here - covered_slots(j);
      // Unless the used files record their slots, a few extra slots may just be those of deleted keys.
      const bool is_exact = std::ranges::all_of(used_, [&](Index j) { return data(j).owned.has_value(); });
      const bool has_other_slots = only_here.count() > (is_exact ? 0 : data(i).used_slots.count() / 2);
      (is_expected || (may_be_shard && has_other_slots) ? plan_.losses : plan_.warnings)
          .push_back(fmt::format(
              "{} may have writes that the used files lack, but is not provably newer or from another shard. "
              "Name the file that you want, or move the other away. To merge dumps, give them names that end in .rdb",
              file.path));
      return;
    }
    (is_expected || may_be_shard ? plan_.losses : plan_.warnings)
        .push_back(fmt::format("{} may hold data, but cannot be read: {}", file.path, file.note));
  }

  std::span<const FoundFile> files_;
  SlotBitmap wanted_;
  std::vector<std::vector<FileAge>> ages_;  // ages_[i][j] is the age of file i relative to file j.
  std::vector<Index> readable_;
  std::vector<Index> candidates_;  // The readable files that are used unless they are superseded.
  std::vector<Index> used_;
  bool has_named_ = false;
  RestorePlan plan_;
};

}  // namespace

RestorePlan plan_restore(std::span<const FoundFile> files, const HaveSameData& have_same_data,
                         const SlotBitmap& wanted) {
  return RestorePlanner(files, have_same_data, wanted).run();
}

}  // namespace skein
