#include <skein/acl/user.h>
#include <skein/base/concat.h>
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
  const std::size_t output_memory = output.memory();
  std::string line;
  line.reserve(400);
  append_all(line, {"id=", session.id(), " addr=", session.address, " laddr=", session.local_address, " fd=",
                    session.descriptor, " name=", session.name, " age=", seconds_since(session.created, now),
                    " idle=", seconds_since(session.last_active, now), " flags=", client_flags(session)});
  append_all(line, {" db=", session.db, " sub=", count_of(session, ChannelKind::kPlain),
                    " psub=", count_of(session, ChannelKind::kPattern),
                    " ssub=", count_of(session, ChannelKind::kShard),
                    " multi=", session.transaction != nullptr ? std::ssize(session.transaction->calls) : -1});
  if (compat.shows_client_watch)
    append_all(line, {" watch=", session.watch_is_spent ? 0 : session.watched.size()});
  append_all(line,
             {" qbuf=", input.unread, " qbuf-free=", input.memory - std::min(input.memory, input.unread),
              " argv-mem=", argument_bytes, " multi-mem=", queue_memory(session), " rbs=", output_memory,
              " rbp=", output_memory, " obl=", output.size(), " oll=", (output.size() + owed) / kReplyBlock,
              " omem=", output_memory + owed});
  append_all(line, {" tot-mem=", sizeof session + memory_of(session) + owed + argument_bytes,
                    " events=", waits_to_send ? "rw" : "r", " cmd=",
                    session.last_command != nullptr ? std::string_view(session.last_command->name) : "NULL",
                    " user=", session.user != nullptr ? std::string_view(session.user->name) : "(superuser)",
                    " redir=",
                    session.tracking != nullptr ? static_cast<std::int64_t>(session.tracking->redirect) : -1,
                    " resp=", session.protocol()});
  if (session.library != nullptr) {
    append_all(line, {" lib-name=", session.library->name, " lib-ver=", session.library->version});
  } else if (compat.shows_empty_client_library) {
    line += " lib-name= lib-ver=";
  }
  line += '\n';
  return line;
}

}  // namespace skein
