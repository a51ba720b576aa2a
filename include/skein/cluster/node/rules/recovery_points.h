// The positions from which a shard has continued after its latest recoveries. Each sync carries them, so
// that a node that missed a recovery can tell whether the shard has continued without some of its writes.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/data_version.h>

namespace skein {

class RecoveryPoints {
 public:
  static constexpr std::size_t kMaxPoints = 8;

  struct Point {
    ReplicationId id;  // The position of the data that won the recovery.
    ReplOffset offset;
    Generation next;  // The generation that the winner took.
    // If the recovery stayed open, `next` has no client writes up to this offset.
    std::optional<ReplOffset> idle_until{};
    // The winner had every write that its synchronous shard had acknowledged. Such a recovery is never open.
    bool is_proven = false;

    friend bool operator==(const Point&, const Point&) = default;
  };

  // Adds the newest point, and drops the oldest if there are too many.
  void add(const Point& point);
  [[nodiscard]] bool empty() const { return points_.empty(); }
  [[nodiscard]] std::span<const Point> all() const { return points_; }  // Oldest first.
  // Updates the point that led to `next`, and returns whether it has changed.
  bool set_idle_until(const Generation& next, std::optional<ReplOffset> offset);

  // Returns the position by which a recovery ranks `data`. Data from an open recovery has the position that
  // it was loaded with, until a client has written.
  [[nodiscard]] DataStamp ranked(DataStamp data) const;

  // The text has no spaces. parse() skips malformed points, because a node can run without them.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] static RecoveryPoints parse(std::string_view encoded);

  friend bool operator==(const RecoveryPoints&, const RecoveryPoints&) = default;

 private:
  std::vector<Point> points_;
};

}  // namespace skein
