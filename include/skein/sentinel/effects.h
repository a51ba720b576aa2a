// The actions (effects) that the Sentinel state machine asks its caller to perform. The caller must perform
// them in order, so that the state is on disk before any effect that follows a Save.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include <skein/sentinel/address.h>

namespace skein::sentinel {

// Identifies the link to one instance: a command connection and, for a server, a Pub/Sub connection. IDs are
// never reused.
struct LinkId {
  std::uint64_t value = 0;
  friend constexpr auto operator<=>(LinkId, LinkId) = default;
};
enum class Channel : std::uint8_t { kRequests, kMessages };

// Opens a connection, buffering requests until it is established. The caller calls on_closed() if the attempt
// fails or the connection closes later.
struct Open {
  LinkId link;
  Channel channel = Channel::kRequests;
  Address to;
};
// Closes a connection. The caller must report no further events for it.
struct Close {
  LinkId link;
  Channel channel = Channel::kRequests;
};
// Sends a command. The caller passes the replies to on_reply() in request order.
struct Send {
  LinkId link;
  Channel channel = Channel::kRequests;
  std::vector<std::string> words;
};

// A placeholder in a hello message. The sender replaces it with the local IP address of the connection.
inline constexpr char kOwnIp[] = "\x01ip\x01";

enum class Level : std::uint8_t { kDebug, kVerbose, kNotice, kWarning };

// Logs a Sentinel event and, unless its level is kDebug, publishes it on the Pub/Sub channel named `type`.
struct Event {
  Level level = Level::kNotice;
  std::string type;
  std::string text;
};
// Writes a line to the log without publishing it.
struct Say {
  Level level = Level::kNotice;
  std::string text;
};
// Saves the Sentinel's persistent state to disk now.
struct Save {};
// Resolves a hostname. The caller passes the result to on_resolved().
struct Resolve {
  std::string host;
};

struct ScriptId {
  std::uint64_t value = 0;
  friend constexpr auto operator<=>(ScriptId, ScriptId) = default;
};
// Starts a script. The caller calls on_script_started() or on_script_failed(), and on_script_ended() when the
// script exits.
struct StartScript {
  ScriptId script;
  std::vector<std::string> words;
};
struct KillScript {
  ScriptId script;
};
// Crashes the process, as requested by SENTINEL SIMULATE-FAILURE.
struct Crash {};

using Effect = std::variant<Open, Close, Send, Event, Say, Save, Resolve, StartScript, KillScript, Crash>;
using Effects = std::vector<Effect>;

}  // namespace skein::sentinel
