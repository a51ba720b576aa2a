#include "select_sources.h"

#include <algorithm>
#include <cstdio>
#include <map>

#include <fmt/format.h>

#include <skein/cluster/topology/slot_ranges.h>

#include "content_checksum.h"
#include "restore_plan.h"

namespace skein {

namespace {

// A file that cannot be read loses its source, and gets the error as its note.
void verify_found_files(std::vector<FoundFile>& files, const RestoreOptions& options) {
  std::uint64_t total = 0;
  for (const FoundFile& file : files) total += file.source ? file.source->size_on_disk() : 0;
  const auto count =
      std::ranges::count_if(files, [](const FoundFile& file) { return file.source.has_value(); });
  ProgressLine progress("Verifying", total);
  std::uint64_t done = 0;
  for (FoundFile& file : files) {
    if (!file.source) continue;
    auto valid = file.source->verify(options, [&](std::uint64_t more) { progress.update(done += more); });
    if (count > 1) file.source->release_memory();
    if (valid) continue;
    file.note = valid.error().message();
    file.source.reset();
  }
}

void print_restore_plan(const std::filesystem::path& root, const std::vector<FoundFile>& files,
                        const RestorePlan& plan) {
  std::error_code error;
  const std::filesystem::path directory =
      std::filesystem::is_directory(root, error) ? root : root.parent_path();
  const auto shorten = [&](const std::filesystem::path& path) {
    return path.lexically_relative(directory).string();
  };
  fmt::print("Files in {}:\n", directory.string());
  for (std::size_t i = 0; i < files.size(); ++i) {
    const FoundFile& file = files[i];
    const RestorePlan::Step& step = plan.steps[i];
    std::string text = file.note;
    if (step.is_used) {
      text = "used";
      if (!(file.source->summary().used_slots - step.slots).empty())
        text += fmt::format(", except for slots {}, which have another owner",
                            format_slot_ranges(backup::every_slot() - step.slots));
    } else if (step.superseded_by) {
      text = fmt::format("superseded by {}, which {}", shorten(files[*step.superseded_by].path),
                         step.is_duplicate ? "has the same data" : "is newer");
    } else if (file.intent != FoundFile::Intent::kNone) {
      text = file.source ? "left out, because it is not provably newer or from another shard"
                         : "left out, because it cannot be read";
    }
    const std::string size =
        file.source ? " (" + counted(file.source->summary().keys, "key", "keys") + ")" : "";
    fmt::print("  {}{}: {}\n", shorten(file.path), size, text);
    for (const std::string& part : file.parts) fmt::print("  {}: part of that AOF\n", shorten(part));
  }
  // The warnings and errors on standard error refer to the plan, so it must come first in a log.
  std::fflush(stdout);
}

}  // namespace

Result<std::vector<RestoreSource>> select_sources(const std::filesystem::path& path,
                                                  std::vector<FoundFile> files,
                                                  const RestoreOptions& options) {
  verify_found_files(files, options);
  std::map<std::size_t, Result<std::uint64_t>> checksums;
  const auto checksum = [&](std::size_t i) -> const Result<std::uint64_t>& {
    if (!checksums.contains(i)) checksums.emplace(i, content_checksum(*files[i].source, options));
    return checksums.at(i);
  };
  const RestorePlan plan = plan_restore(
      files,
      [&](std::size_t i, std::size_t j) {
        return checksum(i) && checksum(j) && *checksum(i) == *checksum(j);
      },
      options.slots);
  print_restore_plan(path, files, plan);
  for (const FoundFile& file : files) {
    if (file.intent == FoundFile::Intent::kNamed && !file.source) return Error(file.note);
  }
  for (const std::string& warning : plan.warnings) print_warning(warning);
  if (std::ranges::none_of(plan.steps, &RestorePlan::Step::is_used)) {
    for (const std::string& loss : plan.losses) print_warning(loss);
    return Error(path.string() + " contains no RDB file or AOF that can be restored");
  }
  for (const std::string& loss : plan.losses) {
    if (auto allowed = options.completeness.note_missing(loss); !allowed) return allowed.error();
  }
  std::vector<RestoreSource> sources;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (!plan.steps[i].is_used) continue;
    RestoreSource& source = sources.emplace_back(std::move(*files[i].source));
    source.restrict_to(plan.steps[i].slots);
    warn_of_unfinished_restore(source.name(), source.summary(), options.completeness);
  }
  if (auto complete = check_origins(sources, options.completeness); !complete) return complete.error();
  for (RestoreSource& source : sources) source.restrict_to(options.slots);
  return sources;
}

}  // namespace skein
