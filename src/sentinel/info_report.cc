#include <skein/sentinel/info_report.h>

#include <algorithm>

#include <skein/base/host_text.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/sentinel/hello.h>

namespace skein::sentinel {

namespace {

// Parses the leading integer and ignores any suffix that older servers or other implementations may add.
std::int64_t leading_number(std::string_view text) {
  const std::size_t end = std::min(text.find_first_not_of("-0123456789"), text.size());
  return parse_int64(text.substr(0, end)).value_or(0);
}

std::string_view value_after(std::string_view text, std::string_view name) {
  const std::size_t at = text.find(name);
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + name.size());
  return text.substr(0, text.find(','));
}

// Parses a replica entry of the form "ip=10.0.0.1,port=6379,state=online,...".
void read_replica(std::string_view value, InfoReport& report) {
  const std::string_view host = value_after(value, "ip=");
  const std::string_view port = value_after(value, "port=");
  if (is_host_text(host) && !port.empty())
    report.replicas.push_back({std::string(host), static_cast<int>(leading_number(port))});
}

// Parses "ip=10.0.0.1,port=6379,reason=maxmemory", which follows the replica entries.
void read_unfit_replica(std::string_view value, InfoReport& report) {
  for (InfoReport::Listed& replica : report.replicas) {
    if (replica.host == value_after(value, "ip=") &&
        replica.port == leading_number(value_after(value, "port=")))
      replica.obstacle = parse_obstacle(value_after(value, "reason="));
  }
}

void read_field_of_replica(std::string_view name, std::string_view value, InfoReport& report) {
  if (name == "master_host") {
    report.primary_host = value;
  } else if (name == "master_port") {
    report.primary_port = static_cast<int>(leading_number(value));
  } else if (name == "master_link_status") {
    report.link_is_up = value == "up";
  } else if (name == "slave_priority") {
    report.priority = static_cast<int>(leading_number(value));
  } else if (name == "slave_repl_offset") {
    report.offset = static_cast<std::uint64_t>(std::max<std::int64_t>(leading_number(value), 0));
  } else if (name == "replica_announced") {
    report.is_announced = leading_number(value) != 0;
  }
}

bool is_numbered(std::string_view name, std::string_view word) {
  return name.size() > word.size() && name.starts_with(word) &&
         std::all_of(name.begin() + word.size(), name.end(), [](char c) { return c >= '0' && c <= '9'; });
}
bool is_replicas_name(std::string_view name) { return is_numbered(name, wire_words::kReplica); }
bool is_database_name(std::string_view name) { return is_numbered(name, "db"); }

void read_history(std::string_view name, std::string_view value, History& history) {
  const auto offset = [&] {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(leading_number(value), 0));
  };
  if (name == "master_replid") {
    if (is_run_id(value)) history.id = value;
  } else if (name == "master_replid2") {
    const bool is_one = is_run_id(value) && value.find_first_not_of('0') != std::string_view::npos;
    if (is_one) history.previous_id = value;
  } else if (name == "master_repl_offset") {
    history.end = offset();
  } else if (name == "second_repl_offset") {
    // Subtract one, because second_repl_offset is the first offset after the previous replication history.
    history.previous_end = offset() - (offset() > 0 ? 1 : 0);
  } else if (name == "dataset_last_write_offset") {
    history.last_write = offset();
  } else if (name == "dataset_origin_replid") {
    if (is_run_id(value)) history.origin_id = value;
  } else if (name == "dataset_origin_offset") {
    history.origin_end = offset();
  } else if (name == "repl_backlog_active") {
    history.has_backlog = value == "1";
  } else if (name == "keeps_copy_if_demoted") {
    history.keeps_copy_if_demoted = value == "1";
  } else if (name == "rdb_last_load_keys_loaded") {
    history.has_loaded_aof = leading_number(value) > 0;
  }
}

void read_field(std::string_view name, std::string_view value, InfoReport& report) {
  if (name == "run_id") {
    if (value.size() >= kRunIdSize) report.run_id = value.substr(0, kRunIdSize);
  } else if (name == "redis_version") {
    report.restart_loses_id = leading_number(value) < 7;
  } else if (name == "uptime_in_seconds") {
    constexpr std::int64_t kLongest = 3'000'000'000;  // About 95 years.
    report.uptime = seconds(std::clamp<std::int64_t>(leading_number(value), 0, kLongest));
  } else if (name == "role") {
    if (value == wire_words::kPrimary) report.role = Role::kPrimary;
    if (value == wire_words::kReplica) report.role = Role::kReplica;
  } else if (name == "master_link_down_since_seconds") {
    report.link_down =
        seconds(std::clamp<std::int64_t>(leading_number(value), 0, kLongestWait.count() / 1000));
    report.was_never_linked = value == "-1";
  } else if (name == "master_repl_offset" && report.role == Role::kPrimary) {
    report.end_of_data = static_cast<std::uint64_t>(std::max<std::int64_t>(leading_number(value), 0));
  } else if (is_database_name(name)) {
    report.has_keys = true;
  } else if (is_replicas_name(name)) {
    read_replica(value, report);
  } else if (is_numbered(name, "unfit_replica")) {
    read_unfit_replica(value, report);
  } else if (report.role == Role::kReplica) {
    read_field_of_replica(name, value, report);
  }
}

}  // namespace

InfoReport read_info(std::string_view info) {
  InfoReport report;
  History history;
  int unwritten = 0;  // Counts how many of rdb_changes_since_last_save and rdb_saves are 0.
  bool is_outdated = false;
  while (!info.empty()) {
    const std::size_t end = std::min(info.find("\r\n"), info.size());
    const std::string_view line = info.substr(0, end);
    info.remove_prefix(std::min(end + 2, info.size()));
    if (line == "# Keyspace") report.has_keys = false;
    if (line == "loading:1") report.is_loading = true;
    if (line == "aof_last_write_status:err" || line == "rdb_last_bgsave_status:err") report.disk_fails = true;
    if (line == "dataset_outdated:1") is_outdated = true;
    if (line == "aof_enabled:1") report.aof_enabled = true;
    if (line == "rdb_changes_since_last_save:0" || line == "rdb_saves:0") ++unwritten;
    if (const std::size_t colon = line.find(':'); colon != std::string_view::npos) {
      read_field(line.substr(0, colon), line.substr(colon + 1), report);
      read_history(line.substr(0, colon), line.substr(colon + 1), history);
    }
  }
  // A promotion would discard the keys that the server has loaded from the outdated file of a full sync.
  if (is_outdated) report.has_keys = false;
  if (report.is_loading) report.has_keys.reset();
  report.restart_loses_id = report.restart_loses_id || report.aof_enabled;
  history.is_untouched = unwritten == 2;
  history.has_keys = report.has_keys.value_or(false);
  history.has_loaded_aof = history.has_loaded_aof && report.aof_enabled;
  if (!history.id.empty() && report.has_keys) report.history = std::move(history);
  return report;
}

}  // namespace skein::sentinel
