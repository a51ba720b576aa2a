// The interface between the settings record, which the nodes agree on, and the code that edits and applies
// its document. See src/cluster/settings/README.md. All calls are made on the main thread.
//
// Callbacks run from the event loop, never inside a call to this interface, a command or a script.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/result.h>

namespace skein {

class SettingsRecord {
 public:
  struct Document {
    // Each CLUSTER APPLY, RELEASE or TAKEOVER adds one. Version 0 has no bytes, and means that nothing is
    // shared any more, because of CLUSTER RESET or `cluster-settings no`.
    std::uint64_t version = 0;
    std::string_view bytes;
    bool is_at_startup = false;  // No port is open, no data is loaded, and there is no ClusterNode yet.
    bool is_late = false;        // The node is catching up after a restart or partition.
  };
  // Applies a saved document. Versions can be skipped, and can fall after a TAKEOVER.
  using Apply = std::function<void(const Document&)>;

  struct Confirmation {
    std::uint64_t version = 0;
    std::vector<std::string> pending;  // The ip:port of each node that has not applied the version.
  };
  // Validates a command against the document that was applied last, which is empty before the first change,
  // and returns the next document. It must change nothing, and is called again after each lost round.
  using Edit = std::function<Result<std::string>(std::string_view current)>;
  // An error, here and from Edit, is a whole error reply without the leading `-`.
  using Done = std::function<void(const Result<Confirmation>&)>;
  using RequestId = std::uint64_t;

  struct NodeStatus {
    NodeId id;
    std::string address;  // ip:port
    bool takes_part = false;
    bool is_reachable = false;
    bool is_acceptor = false;
    std::uint64_t version = 0;  // The last version that it has reported as applied.
    // A long list of names is truncated, and then ends with "...".
    std::vector<std::string> ignored;
    std::vector<std::string> failed;
  };

  virtual ~SettingsRecord() = default;

  // Must be called before the server starts.
  virtual void on_document(Apply apply) = 0;
  // Reports the shared names that this node ignores or could not apply. Call it from Apply, and whenever the
  // lists change.
  virtual void report(std::vector<std::string> ignored, std::vector<std::string> failed) = 0;

  // These call `done` exactly once, within about 7 s, unless the request is cancelled.
  virtual RequestId propose(Edit edit, Done done) = 0;
  virtual RequestId take_over(Done done) = 0;
  // Drops the callbacks. A change that has been sent may still be chosen.
  virtual void cancel(RequestId request) = 0;

  // Returns all known nodes, with this node first.
  [[nodiscard]] virtual std::vector<NodeStatus> nodes() const = 0;
};

}  // namespace skein
