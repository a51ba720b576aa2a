#include <skein/server/clients/batches.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace skein {

namespace {
// When a batch has sent this many bytes, the next client is served. Writing megabytes in a row to one socket
// contends with the reader for the socket's lock, which costs a sixth more CPU time.
constexpr std::uint64_t kMaxBurstBytes = 256 * 1024;
// Zero-copy replies accumulate across batches up to this size. It is about what an empty socket buffer
// accepts, and anything that the socket does not accept must be copied.
constexpr std::size_t kMaxZeroCopyBytes = 2 * 1024 * 1024;
}  // namespace

std::size_t Batches::serve(std::span<ClientConnection* const> ready) {
  // Each pass of this loop fills batches from the ready clients in order. A client needs another pass in two
  // cases: it has reached kMaxBurstBytes, or parsing stopped at a request, such as SELECT, that must run
  // before the next is parsed.
  bool again = true;
  while (again) {
    again = false;
    for (std::size_t i = 0; i < ready.size(); ++i) {
      Client& client = Client::of(*ready[i]);
      while (gather(client)) {
        if (!batch_.is_full()) {
          again = true;
          break;
        }
        const std::uint64_t sent_before = parts_.clients.net().bytes_out;
        run_batch();
        const std::uint64_t sent = parts_.clients.net().bytes_out - sent_before;
        // Ignore the time budget while zero-copy replies accumulate, because kMaxZeroCopyBytes limits them.
        if (zero_copy_client_ != nullptr && sent == 0) continue;
        if (parts_.time.is_over()) {
          flush_zero_copy();
          return i + 1;
        }
        if (sent >= kMaxBurstBytes) {
          again = true;
          break;
        }
      }
      if (zero_copy_client_ != nullptr) [[unlikely]] {
        if (!batch_.empty()) run_batch();
        flush_zero_copy();
        if (parts_.time.is_over()) return i + 1;
      }
    }
    if (!batch_.empty()) run_batch();
    flush_zero_copy();
    if (again && parts_.time.is_over()) return 0;
  }
  return 0;
}

// Parses a client's requests into the batch. Returns true if the client may have more requests to parse after
// the batch has run.
bool Batches::gather(Client& client) {
  Session& session = client.session;
  if (!may_execute(client)) return false;
  const bool unauthenticated = session.is_untrusted();
  const OutputRoom room = parts_.outputs.room_of(session);
  session.output().set_bound(room.bound);
  if (session.output().size() >= room.take_below && !client.connection.waits_to_send()) return false;
  const RequestLimits limits{.max_bulk = parts_.settings.proto_max_bulk_len,
                             .unauthenticated = unauthenticated};
  const std::string_view whole = client.connection.input();
  // Parsing of a partial request resumes only when its large argument has been received completely.
  if (client.connection.awaits_large() && client.parser.in_request()) {
    client.turn.starved = true;
    return false;
  }
  while (!batch_.is_full()) {
    const std::string_view input = whole.substr(client.batch.parsed);
    if (input.empty()) {
      return false;
    }
    const std::size_t first = batch_.arguments().size();
    const SetAsides asides = client.connection.asides(client.batch.parsed);
    switch (client.parser.parse(input, limits, batch_.arguments(), asides)) {
      case RequestParser::Status::kNeedMore: client.turn.starved = true; return false;
      case RequestParser::Status::kNothing: client.batch.parsed += client.parser.consumed(); continue;
      case RequestParser::Status::kError:
        // Execute the client's earlier requests before reporting the protocol error.
        if (has_items(client)) return true;
        refuse_input(client);
        return false;
      case RequestParser::Status::kRequest: break;
    }
    client.batch.parsed += client.parser.consumed();
    Prepared& request = batch_.add(session, first, client.batch.parsed).request;
    request.may_be_large = !asides.list.empty() || client.parser.consumed() >= Output::kLargeSize;
    parts_.dispatcher.prepare(request, session.db);
    const Command* command = request.command;
    if (unauthenticated || client.parser.was_inline() || command == nullptr || command->changes_connection)
      return true;
  }
  return true;
}

bool Batches::has_items(Client& client) const {
  return !batch_.empty() && batch_.back().session == &client.session;
}

// Replies with a protocol error and disconnects the client, because the start of its next request is unknown.
void Batches::refuse_input(Client& client) {
  Session& session = client.session;
  session.begin_reply();  // CLIENT REPLY SKIP also applies to this error.
  session.writer().error(client.parser.error());
  parts_.log("protocol errors", LogLevel::kVerbose,
             fmt::format("{} from client: {}", client.parser.error().substr(4), Clients::describe(session)));
  parts_.clients.close(client, true);
}

// Executes one request of the batch, and may send a large or zero-copy reply early. This function is inlined
// because it runs for every request.
[[gnu::always_inline]] inline void Batches::run(RequestBatch::Item& item, std::size_t index) {
  Client& client = Client::of(*item.session);
  const Command* command = item.request.command;
  // Once a request has been skipped, the client's later requests in the batch must be skipped too, even if
  // the client has been unblocked since. Otherwise they would run out of order.
  if (client.batch.left_out || !may_execute(client) || !parts_.gate.before_request(client, command)) {
    client.batch.left_out = true;
    if (client.session.output().has_loans()) parts_.outputs.flush_early(client, false);
    return;
  }
  Output& output = client.session.output();
  client.turn.only_read = client.turn.only_read && command != nullptr && command->is(flag::kReadOnly) &&
                          !command->traits.updates_cached_value;
  output.set_lending(client.turn.only_read);
  parts_.dispatcher.dispatch(client.session, item.request);
  output.set_lending(false);
  client.batch.executed = item.end;
  if (parts_.waiting.has_ready_keys()) [[unlikely]] {
    // Serving blocked clients can expire or evict a value that a zero-copy reply points to, so copy it first.
    if (output.has_loans()) output.copy_loans();
    parts_.waiting.serve_ready_keys();
  }
  if ((output.size() < ClientOutputs::kLarge && !output.has_loans()) || !client.turn.only_read) [[likely]]
    return;
  // This reply may have to wait for the AOF or the replicas, and stored values may change during the wait. If
  // the reply points directly to stored values (zero-copy), copy them now.
  parts_.gate.settle(client);
  if (client.holds.is_held()) {
    if (output.has_loans()) output.copy_loans();
    return;
  }
  const bool is_last = index + 1 == batch_.size() || batch_[index + 1].session != &client.session;
  // If the client's next request is the same read-only command, do not send the zero-copy replies yet. That
  // request only reads more keys, as one long MGET would, so the values that the replies point to stay valid.
  if (!is_last && output.has_loans() && batch_[index + 1].request.command == command) return;
  const bool is_served = is_last && client.batch.parsed == client.connection.input().size();
  // If the client has a small hard output buffer limit, send its zero-copy replies now, because accumulated
  // replies would count against that limit.
  const bool may_wait = output.has_loans() && output.size() < kMaxZeroCopyBytes &&
                        (output.bound() == 0 || output.bound() >= 8 * kMaxZeroCopyBytes);
  if (may_wait && !is_served && index + 1 == batch_.size()) {
    zero_copy_client_ = &client;
    zero_copy_command_ = command;
    return;
  }
  parts_.outputs.flush_early(client, is_served);
}

// Returns true if the whole batch has the same client and command as the unsent zero-copy replies.
bool Batches::continues_zero_copy() {
  return std::ranges::all_of(batch_, [&](const RequestBatch::Item& item) {
    return item.session == &zero_copy_client_->session && item.request.command == zero_copy_command_;
  });
}

void Batches::flush_zero_copy() {
  if (zero_copy_client_ != nullptr) [[unlikely]]
    parts_.outputs.flush_early(*std::exchange(zero_copy_client_, nullptr), false);
}

void Batches::run_batch() {
  if (zero_copy_client_ != nullptr && continues_zero_copy()) [[unlikely]] {
    // Skip eviction and the clock update, because either could free a value that a zero-copy reply points to.
    // The cached time is still valid for these requests, which had already arrived when it was read.
    zero_copy_client_ = nullptr;
    batch_.start();
    parts_.dispatcher.begin_batch();
  } else {
    flush_zero_copy();
    parts_.turn.begin_batch();
    batch_.start();
    parts_.dispatcher.begin_batch();
    parts_.time.refresh_if_over();
  }
  const bool could_write = parts_.gate.may_write();
  for (std::size_t i = 0; i < batch_.size(); ++i) {
    batch_.fetch_ahead(i);
    run(batch_[i], i);
  }
  batch_.finish();
  // If writes were allowed either before or after the batch, treat the batch as having written. The write
  // lease may have expired midway, and the earlier writes then still need a lease check before they are
  // acknowledged.
  finish_batch(could_write || parts_.gate.may_write());
}

void Batches::finish_batch(bool may_have_written) {
  for (const RequestBatch::Item& item : batch_) {
    Client& client = Client::of(*item.session);
    if (may_have_written) ReplyGate::note_batched_write(client, item.request.command);
    if (parts_.settings.has_memory_limit()) [[unlikely]]
      parts_.clients.count_unsent(client);
    parts_.clients.count_queued(client);
    if (client.batch.parsed == 0) continue;  // An earlier item has consumed this client's input.
    if (client.batch.left_out) {
      // Some parsed requests were skipped. Keep their bytes, so that they are parsed again later.
      client.connection.consume(client.batch.executed);
      client.parser.start_over();
      client.turn.starved = false;
    } else {
      client.connection.consume(client.batch.parsed);
    }
    client.batch = {};
  }
  batch_.clear();
}

}  // namespace skein
