// The connection is closed at once, before whatever follows could be taken for commands.
#include "http_words.h"

#include <skein/services/client_actions.h>
#include <skein/services/process_actions.h>
#include <skein/services/services.h>

namespace skein {

namespace {

void close_on_http(Call& call) {
  services_of(call).process.log_outsider(
      "connections that sent HTTP",
      fmt::format(
          "Closed the connection from {} because it sent an HTTP request. A web page may be attacking this server through a browser (cross protocol scripting); check who can reach this port.",
          call.session.address));
  services_of(call).clients.close_session(call.session, false);
}

constexpr CommandSpec word(std::string_view name) {
  CommandSpec spec;
  spec.name = name;
  spec.group = Group::kConnection;
  spec.arity = at_least(1);
  spec.flags =
      flag::kNoAuth | flag::kLoading | flag::kStale | flag::kAllowBusy | flag::kSkipSlowlog | flag::kNoScript;
  spec.traits = {.changes_connection = true, .runs_in_multi = true, .never_paused = true, .hidden = true};
  spec.handler = close_on_http;
  return spec;
}

}  // namespace

constexpr CommandSpec kPostWord = word("POST");
constexpr CommandSpec kHostWord = word("HOST:");

}  // namespace skein
