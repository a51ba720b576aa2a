// A primary's lease in the server: when writers wait, and when replies may leave.
//
// The member decides (skein/cluster/failover/lease.h). Here the lease's end is compared with the clock:
// before anything of a turn is executed, and once more before the replies of a turn that wrote leave, since
// the process may have been stopped in between.
#pragma once

#include <cstdint>

#include <skein/base/time.h>

namespace skein {

class Front;
class Role;

class LeaseWatch {
 public:
  struct Parts {
    const Role& role;
    Front& front;
  };
  explicit LeaseWatch(Parts parts) : parts_(parts) {}

  // Shuts or opens the lease's gate.
  void judge(MonoTime now);
  [[nodiscard]] bool may_acknowledge() const;
  // Role, slots, state or lease have changed, or a client waits and time has passed.
  void follow();

 private:
  Parts parts_;
  // As of the last `follow`.
  bool owned_slots_ = false;
  std::uint64_t slots_seen_ = 0;
};

}  // namespace skein
