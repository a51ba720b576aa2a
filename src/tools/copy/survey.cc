#include "survey.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/builtin_modules.h>
#include <skein/base/text.h>

namespace skein::copy {

namespace {

// Surveys one primary.
class NodeSurvey {
 public:
  NodeSurvey(const SurveyJob& job, SourceNode& node)
      : job_(job), selection_(job.context.selection), node_(node) {}

  // Adds the node's keys and bytes.
  Result<void> count(Survey& survey) {
    const NodeStatus& status = node_.status();
    const bool is_whole =
        !selection_.has_filters() && std::ranges::all_of(status.databases, [&](const auto& db) {
          return selection_.has_database(db.first);
        });
    const bool needs_names = selection_.has_filters() || selection_.merges_databases();
    double estimate = 0;
    for (const auto& [db, keys] : status.databases) {
      if (!selection_.has_database(db)) continue;
      Part& part = parts_.emplace_back(Part{.db = db, .keys = keys.total});
      if (auto read = needs_names || !is_whole ? read_sample(part, needs_names, survey) : Result<void>();
          !read)
        return read;
      survey.keys += part.keys;
      estimate += part.scale(part.sample_bytes);
    }
    bytes_ = static_cast<std::uint64_t>(estimate);
    // A sample can miss a few large keys, or overrate them.
    if (status.data_bytes > 0) bytes_ = is_whole ? status.data_bytes : std::min(bytes_, status.data_bytes);
    survey.bytes += bytes_;
    return {};
  }

  // Adds the size of the contents. Requires count().
  Result<void> weigh(Survey& survey) {
    double contents = 0;
    double memory = 0;
    for (Part& part : parts_) {
      if (auto read = part.sample.empty() ? read_sample(part, false, survey) : Result<void>(); !read)
        return read;
      std::uint64_t bytes = 0;
      for (std::size_t first = 0, count = 0; first < part.sample.size(); first += count) {
        count = std::min(part.sample.size() - first, job_.source.batch_size());
        const auto names = std::span(part.sample).subspan(first, count);
        const auto sizes =
            estimate_contents(node_, part.db, std::vector<std::string_view>(names.begin(), names.end()));
        if (!sizes) return sizes.error();
        for (std::size_t i = 0; i < count; ++i)
          bytes += std::min((*sizes)[i].value_or(0), part.sizes[first + i]);
        if (auto paced = job_.pace(count); !paced) return paced;
      }
      contents += part.scale(bytes);
      memory += part.scale(part.sample_bytes);
    }
    // If the sample overrates the memory, it overrates the contents as much.
    if (memory > 0)
      survey.least_bytes +=
          static_cast<std::uint64_t>(contents * std::min(1.0, static_cast<double>(bytes_) / memory));
    return {};
  }

 private:
  // The selected keys of one database. SCAN returns names in hash order, so the first ones are a fair sample.
  struct Part {
    int db;
    std::uint64_t keys;
    std::vector<std::string> sample{};
    std::size_t name_bytes = 0;
    std::vector<std::uint64_t> sizes{};
    std::uint64_t sample_bytes = 0;

    [[nodiscard]] bool is_full() const { return sample.size() >= 5000 || name_bytes >= 1 << 20; }
    [[nodiscard]] double scale(std::uint64_t bytes) const {
      return sample.empty() ? 0
                            : static_cast<double>(bytes) * static_cast<double>(keys) /
                                  static_cast<double>(sample.size());
    }
  };

  Result<void> read_sample(Part& part, bool reads_all, Survey& survey) {
    std::uint64_t selected = 0;
    const auto take = [&](std::vector<std::string> keys) -> Result<void> {
      std::erase_if(keys, [&](const std::string& key) { return !job_.source.is_owner(node_, key); });
      const auto filtered =
          std::erase_if(keys, [&](const std::string& key) { return !selection_.has_key(key); });
      const std::vector<std::string_view> names(keys.begin(), keys.end());
      selected += names.size();
      survey.filtered_keys += reads_all ? filtered : 0;
      const bool compares = reads_all && selection_.merges_databases() && survey.collision.empty();
      if (auto compared = compares ? find_collision(part.db, names, survey) : Result<void>(); !compared)
        return compared;
      if (part.is_full()) return job_.pace(compares ? names.size() : 0);
      const auto sizes = measure_keys(node_, part.db, names);
      if (!sizes) return sizes.error();
      for (std::size_t i = 0; i < keys.size(); ++i) {
        part.name_bytes += part.sample.emplace_back(std::move(keys[i])).size();
        part.sample_bytes += part.sizes.emplace_back((*sizes)[i].value_or(0));
      }
      return job_.pace(keys.size());
    };
    // The page size 0 ends the scan.
    const auto page_size = [&] { return reads_all || !part.is_full() ? job_.source.batch_size() : 0; };
    auto scanned =
        scan_keys([&](const BlockingClient::Words& command) { return node_.call(part.db, command); },
                  page_size, take);
    if (reads_all && selection_.has_filters()) part.keys = selected;
    return scanned;
  }

  // Looks for the names in the later databases.
  Result<void> find_collision(int db, const std::vector<std::string_view>& names, Survey& survey) {
    std::vector<BlockingClient::Words> commands;
    commands.reserve(names.size());
    for (const std::string_view name : names) commands.push_back({"TYPE", name});
    for (const auto& other : node_.status().databases) {
      if (other.first <= db || !selection_.has_database(other.first)) continue;
      const auto types = node_.ask(other.first, commands);
      if (!types) return types.error();
      for (std::size_t i = 0; i < names.size(); ++i) {
        if ((*types)[i].text == "none") continue;
        auto collision = node_.describe_collision(names[i], db, other.first);
        if (!collision) return collision.error();
        survey.collision = std::move(*collision);
        if (!survey.collision.empty()) return {};
      }
    }
    return {};
  }

  const SurveyJob& job_;
  const Selection& selection_;
  SourceNode& node_;
  std::vector<Part> parts_;
  std::uint64_t bytes_ = 0;
};

}  // namespace

Result<Survey> survey_keys(const SurveyJob& job) {
  Survey survey;
  std::deque<NodeSurvey> nodes;
  for (SourceNode& node : job.source.nodes()) {
    if (auto counted = nodes.emplace_back(job, node).count(survey); !counted) return counted.error();
  }
  if (!job.is_tight(survey.bytes)) return survey;
  for (NodeSurvey& node : nodes) {
    if (auto weighed = node.weigh(survey); !weighed) return weighed.error();
  }
  return survey;
}

Result<std::optional<std::string>> find_key_of_type(const SurveyJob& job, std::string_view type) {
  std::optional<std::string> found;
  const auto take = [&](const std::vector<std::string>& keys) {
    for (const std::string& key : keys) {
      if (job.context.selection.has_key(key)) found = key;
    }
    return job.pace(0);
  };
  for (SourceNode& node : job.source.nodes()) {
    for (const int db : job.source.databases()) {
      const auto call = [&](BlockingClient::Words command) {
        command.insert(command.end(), {"TYPE", type});
        return node.call(db, command);
      };
      if (auto scanned = scan_keys(call, [&] { return found ? 0 : job.source.batch_size(); }, take); !scanned)
        return scanned.error();
    }
  }
  return found;
}

Result<std::string> find_foreign_key(const SurveyJob& job) {
  constexpr std::string_view kBasicTypes[] = {"none", "string", "list", "set", "zset", "hash", "stream"};
  std::string found;
  for (SourceNode& node : job.source.nodes()) {
    for (const int db : job.source.databases()) {
      const auto take = [&](const std::vector<std::string>& keys) -> Result<void> {
        std::vector<BlockingClient::Words> commands;
        for (const std::string& key : keys) {
          if (job.context.selection.has_key(key) && job.source.is_owner(node, key))
            commands.push_back({"TYPE", key});
        }
        const auto types = node.ask(db, commands);
        if (!types) return types.error();
        for (std::size_t i = 0; i < commands.size(); ++i) {
          const std::string& type = (*types)[i].text;
          if (!std::ranges::contains(kBasicTypes, type) &&
              !std::ranges::contains(kBuiltinModules, type, &BuiltinModule::type_name))
            found = fmt::format("the key {} in database {} has the type {}", show_key(commands[i][1]), db,
                                show_key(type));
        }
        return job.pace(commands.size());
      };
      const auto scanned =
          scan_keys([&](const BlockingClient::Words& command) { return node.call(db, command); },
                    [&] { return found.empty() ? job.source.batch_size() : 0; }, take);
      if (!scanned) return scanned.error();
    }
  }
  return found;
}

}  // namespace skein::copy
