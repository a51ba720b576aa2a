#include <fmt/format.h>

#include <skein/acl/user.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/command/table/command.h>
#include <skein/session/session.h>
#include <skein/session/session_line.h>

namespace skein {

namespace {

// The size that redis gives a reply buffer before it begins a list of them.
constexpr std::size_t kReplyBlock = 16 * 1024;

// Bytes that a replica has still to be sent. They are in the replication log.
std::size_t owed_to(const Session& session) { return session.is_replica() ? session.replica->owed : 0; }

std::string library_fields(const Session& session, const Compat& compat) {
  if (session.library == nullptr && !compat.shows_empty_client_library) return {};
  const ClientLibrary library = session.library != nullptr ? *session.library : ClientLibrary{};
  return fmt::format(" lib-name={} lib-ver={}", library.name, library.version);
}

std::size_t count_of(const Session& session, ChannelKind kind) {
  return session.subscriptions != nullptr ? session.subscriptions->count(kind) : 0;
}

std::size_t queue_memory(const Session& session) {
  return session.transaction == nullptr ? 0 : session.transaction->memory;
}

std::int64_t seconds_since(MonoTime then, MonoTime now) {
  return std::chrono::duration_cast<seconds>(now - then).count();
}

}  // namespace

std::optional<ClientClass> parse_client_class(std::string_view word) {
  if (equals_ignore_case(word, "normal")) return ClientClass::kNormal;
  if (equals_ignore_case(word, wire_words::kReplica) || equals_ignore_case(word, wire_words::kNewReplica))
    return ClientClass::kReplica;
  if (equals_ignore_case(word, "pubsub")) return ClientClass::kPubsub;
  if (equals_ignore_case(word, wire_words::kPrimary) || equals_ignore_case(word, "primary"))
    return ClientClass::kPrimary;
  return std::nullopt;
}

std::string client_flags(const Session& session) {
  std::string flags;
  if (session.is_replica()) flags += 'S';
  if (session.is_monitor) flags += 'O';
  if (session.is_primary_link) flags += 'M';
  if (session.subscriptions != nullptr) flags += 'P';
  if (session.transaction != nullptr) flags += 'x';
  if (session.suspended != nullptr) flags += 'b';
  if (session.tracking != nullptr) {
    flags += 't';
    if (session.tracking->is_redirect_broken) flags += 'R';
    if (session.tracking->broadcasts) flags += 'B';
  }
  if (session.dirty_watch) flags += 'd';
  if (session.closing) flags += 'c';
  if (session.unix_socket) flags += 'U';
  if (session.readonly) flags += 'r';
  if (session.no_evict) flags += 'e';
  if (session.no_touch) flags += 'T';
  return flags.empty() ? "N" : flags;
}

ClientClass class_of(const Session& session) {
  if (session.is_primary_link) return ClientClass::kPrimary;
  if (session.is_replica()) return ClientClass::kReplica;
  return session.subscriptions != nullptr ? ClientClass::kPubsub : ClientClass::kNormal;
}

std::size_t memory_of(const Session& session) {
  std::size_t bytes = session.output().memory() + session.name.capacity() + queue_memory(session);
  if (session.peer() != nullptr) bytes += session.peer()->input_figures().memory;
  bytes += session.watched_memory;
  if (const auto& library = session.library)
    bytes += sizeof *library + library->name.capacity() + library->version.capacity();
  if (session.subscriptions != nullptr) bytes += session.subscriptions->memory();
  if (session.tracking != nullptr) bytes += sizeof *session.tracking + session.tracking->prefixes_memory;
  if (session.suspended != nullptr) bytes += session.suspended->call.memory();
  return bytes;
}

std::string describe_session(const Session& session, MonoTime now, std::size_t argument_bytes,
                             const Compat& compat) {
  const Peer::InputFigures input =
      session.peer() != nullptr ? session.peer()->input_figures() : Peer::InputFigures{};
  const Output& output = session.output();
  const std::size_t owed = owed_to(session);
  const bool waits_to_send = session.peer() != nullptr && session.peer()->waits_to_send();
  return fmt::format(
      "id={} addr={} laddr={} fd={} name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} multi={}{} "
      "qbuf={} qbuf-free={} argv-mem={} multi-mem={} rbs={} rbp={} obl={} oll={} omem={} tot-mem={} "
      "events={} cmd={} user={} redir={} resp={}{}\n",
      session.id(), session.address, session.local_address, session.descriptor, session.name,
      seconds_since(session.created, now), seconds_since(session.last_active, now), client_flags(session),
      session.db, count_of(session, ChannelKind::kPlain), count_of(session, ChannelKind::kPattern),
      count_of(session, ChannelKind::kShard),
      session.transaction != nullptr ? static_cast<std::int64_t>(session.transaction->calls.size()) : -1,
      compat.shows_client_watch
          ? fmt::format(" watch={}", session.watch_is_spent ? 0 : session.watched.size())
          : "",
      input.unread, input.memory - std::min(input.memory, input.unread), argument_bytes,
      queue_memory(session), output.memory(), output.memory(), output.size(),
      (output.size() + owed) / kReplyBlock, output.memory() + owed,
      sizeof session + memory_of(session) + owed + argument_bytes, waits_to_send ? "rw" : "r",
      session.last_command != nullptr ? std::string_view(session.last_command->name) : "NULL",
      session.user != nullptr ? std::string_view(session.user->name) : "(superuser)",
      session.tracking != nullptr ? static_cast<std::int64_t>(session.tracking->redirect) : -1,
      session.protocol(), library_fields(session, compat));
}

}  // namespace skein
