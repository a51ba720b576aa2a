// Records commands for SLOWLOG, LATENCY, COMMANDLOG, CLUSTER SLOT-STATS and HOTKEYS. Most commands skip this
// slow path; see stats/traffic_stats.h.
#include <skein/dispatch/dispatcher.h>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/command/table/key_finder.h>

namespace skein {

namespace {

// Returns the size in bytes of the request's RESP encoding, even if the client sent an inline command.
std::size_t request_size(std::span<const std::string_view> arguments) {
  const auto header = [](std::size_t number) { return fmt::format_int(number).size() + 3; };
  std::size_t bytes = header(arguments.size());
  for (const std::string_view argument : arguments) bytes += header(argument.size()) + argument.size() + 2;
  return bytes;
}

void add_to_log(Slowlog& log, std::span<const std::string_view> arguments, std::uint64_t secrets,
                const Session& session, std::int64_t amount, UnixMillis now) {
  std::vector<std::string_view> words(arguments.begin(), arguments.end());
  for (std::size_t i = 0; i < words.size() && i < 64; ++i) {
    if ((secrets >> i & 1) != 0) words[i] = "(redacted)";
  }
  log.add(words, amount, now, session.address, session.name);
}

}  // namespace

void Dispatcher::inspect(const Call& call, Ticks took, const char* reply_mark) {
  note_long(call, took);
  Output& output = call.reply.output();
  // Record traffic for each command in a transaction, but not for EXEC itself. For a script, record the EVAL
  // or FCALL, but not the commands that it calls.
  if (!call.is_of_script() && !call.command.traits.executes)
    note_traffic(call, took, output.bytes_since(reply_mark));
  output.update_large();
}

void Dispatcher::note_traffic(const Call& call, Ticks took, std::size_t reply_bytes) {
  TrafficStats& traffic = parts_.stats.traffic;
  const bool is_from_client = call.origin != CallOrigin::kPrimary;
  const CallCost cost{took, request_size(call.arguments), is_from_client ? reply_bytes : 0};
  const auto log_if_large = [&](Slowlog& log, std::uint64_t bytes, std::uint64_t threshold) {
    if (bytes < threshold || !is_from_client || call.command.is(flag::kSkipSlowlog)) return;
    add_to_log(log, call.arguments, call.secrets, call.session, static_cast<std::int64_t>(bytes),
               call.now.wall);
  };
  log_if_large(traffic.large_requests, cost.bytes_in, traffic.thresholds().large_request);
  log_if_large(traffic.large_replies, cost.bytes_out, traffic.thresholds().large_reply);

  if (!traffic.wants_keys() || (parts_.facts.gates & gate::kLoading) != 0) return;
  found_.clear();
  if (!find_keys(call.command, call.arguments, found_) || found_.empty()) return;
  key_names_.clear();
  for (const FoundKey& found : found_) {
    if ((found.use & key_use::kNotKey) == 0) key_names_.push_back(call.arg(found.position));
  }
  const bool has_slots = parts_.keyspace.context().rules.cluster_mode;
  traffic.record(key_names_, has_slots ? slot_of_key(call.arg(found_.front().position)) : Slot{}, cost);
}

void Dispatcher::note_long(const Call& call, Ticks took) {
  const TrafficStats::Thresholds& thresholds = parts_.stats.traffic.thresholds();
  if (took >= thresholds.slow && !call.command.is(flag::kSkipSlowlog))
    note_slow(call.arguments, call.secrets, call.session, took);
  if (took < thresholds.slow && took < thresholds.latency_event) return;
  const microseconds time{
      static_cast<std::int64_t>(static_cast<double>(took) / parts_.facts.ticks_per_micro)};
  parts_.stats.events.add(call.command.is(flag::kFast) ? "fast-command" : "command", time,
                          call.now.wall + std::chrono::duration_cast<milliseconds>(time));
}

void Dispatcher::note_slow(std::span<const std::string_view> arguments, std::uint64_t secrets,
                           const Session& session, Ticks took) {
  const auto micros = static_cast<std::int64_t>(static_cast<double>(took) / parts_.facts.ticks_per_micro);
  add_to_log(parts_.slowlog, arguments, secrets, session, micros, parts_.facts.now.wall);
}

}  // namespace skein
