#include <skein/server/clients/client_outputs.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/memory.h>

namespace skein {

void ClientOutputs::expect_flush(Client& client) {
  if (client.life == Client::Life::kClosed || client.holds.is_held() || client.session.is_replica()) return;
  Output& output = client.session.output();
  if (output.empty() || !output.is_one_piece() || output.has_loans() || output.has_passed_bound()) return;
  if (client.connection.is_open() && !client.connection.waits_to_send())
    expected_.push_back({&client.connection, &output});
}

void ClientOutputs::send_expected() {
  clients_.net().send_together(expected_);
  expected_.clear();
}

bool ClientOutputs::flush(Client& client) {
  Session& session = client.session;
  if (session.is_replica()) [[unlikely]] {
    if (client.life != Client::Life::kClosed && flush_replica_) flush_replica_(session);
    return client.life != Client::Life::kClosed;
  }
  Output& output = session.output();
  if (output.has_passed_bound()) [[unlikely]] {
    cut(client);
    return false;
  }
  if (client.holds.is_held()) [[unlikely]] {
    if (const std::size_t sendable = client.holds.sendable(); sendable != 0)
      client.holds.on_sent(client.connection.flush_prefix(output, sendable));
    throttle(client);
    return client.life != Client::Life::kClosed;
  }
  if (!output.empty() && !client.connection.flush(output) && client.life != Client::Life::kClosed) {
    if (is_over_limit(session)) {
      cut(client);
      return false;
    }
    client.is_throttled = client.is_throttled || output.size() > kThrottleAbove;
  }
  clients_.count_unsent(client);
  if (client.is_throttled && output.size() <= kThrottleAbove / 2) {
    client.is_throttled = false;
    // Reading resumes when the buffered requests have been executed.
    if (std::exchange(client.is_stalled, false)) client.connection.set_reading(false);
  }
  if (session.closing && output.empty() && client.connection.confirm_sent()) clients_.close(client, false);
  return client.life != Client::Life::kClosed;
}

// Output that may not leave yet grows with each request that is answered.
void ClientOutputs::throttle(Client& client) const {
  if (client.session.output().size() >= room_of(client.session).take_below) client.is_throttled = true;
}

// Each send costs the kernel a round through its stack.
void ClientOutputs::flush_early(Client& client, bool is_served) {
  Output& output = client.session.output();
  if (output.has_loans()) {
    flush(client);
    output.copy_loans();
  } else if (is_served || output.size() >= kVeryLarge) {
    flush(client);
  }
}

OutputRoom ClientOutputs::room_of(const Session& session) const {
  if (session.is_replica()) [[unlikely]]
    return kReplicaReplies;
  if (session.is_untrusted() && session.authenticated()) [[unlikely]]
    return kDiscoveryReplies;
  return output_room(!session.is_untrusted(), limit_of(session), kThrottleAbove);
}

OutputLimit ClientOutputs::limit_of(const Session& session) const {
  const bool is_normal = session.subscriptions == nullptr && !session.is_monitor;
  OutputLimit limit = settings_.client_output_buffer_limit[is_normal ? kNormalClients : kPubsubClients];
  if (has_default_limit(session)) limit.hard = default_limit_;
  return limit;
}

bool ClientOutputs::has_default_limit(const Session& session) const {
  return default_limit_ != 0 && session.subscriptions == nullptr && !session.is_monitor &&
         settings_.client_output_buffer_limit[kNormalClients].hard == 0;
}

void ClientOutputs::update_default_limit() {
  constexpr std::uint64_t kMinLimit = std::uint64_t{16} << 20;
  const std::uint64_t container = settings_.container_memory_limit;
  const std::uint64_t unused = container - std::min<std::uint64_t>(container, allocated_bytes());
  default_limit_ = container == 0 ? 0 : std::max(unused / 2, kMinLimit);
}

// Of what its socket has left over.
bool ClientOutputs::is_over_limit(Session& session) const {
  const OutputLimit limit = limit_of(session);
  const std::size_t owed = session.output().size() + Client::of(session).connection.backlog();
  const std::size_t left_over = room_of(session).left_over;
  if (left_over != 0 && owed > left_over) return true;
  if (limit.hard != 0 && owed >= limit.hard) return true;
  if (limit.soft == 0 || owed < limit.soft) {
    session.above_soft_limit = {};
    return false;
  }
  const MonoTime now = facts_.now.mono;
  if (session.above_soft_limit == MonoTime{}) session.above_soft_limit = now;
  return now - session.above_soft_limit > limit.soft_for;
}

void ClientOutputs::cut(Client& client) {
  if (client.life == Client::Life::kClosed) return;
  ++disconnections_;
  const Output& output = client.session.output();
  if (output.has_passed_bound() && output.bound() == 0) {
    log_("no memory for replies", LogLevel::kWarning,
         fmt::format("Out of memory while buffering replies. Disconnecting the client: {}",
                     Clients::describe(client.session)));
  } else {
    std::string line =
        fmt::format("Client {} scheduled to be closed ASAP for overcoming of output buffer limits.",
                    Clients::describe(client.session));
    if (has_default_limit(client.session) && !client.session.is_untrusted()) {
      line += fmt::format(
          " The container's free memory allows {} MiB of replies per client. Raise its memory limit, or set a "
          "hard client-output-buffer-limit for normal clients.",
          default_limit_ >> 20);
    }
    log_("output buffer limits", LogLevel::kWarning, line);
  }
  clients_.close(client, false);
}

}  // namespace skein
