// System calls that a service's filter may forbid, and that Skein can do without.
//
// systemd's SystemCallFilter kills a process that makes such a call, and no call asks a filter what it
// allows. So where there is a filter a short-lived child tries the call, once for each kind.
#pragma once

#include <cstdint>
#include <span>

namespace skein {

enum class RiskyCall : std::uint8_t { kChangeOwner, kChooseProcessors, kCloseRange, kMemfdCreate, kIoRing };

// False where the call would end the process; it may still fail. The first question about a call may fork,
// which takes the longer the more memory there is.
[[nodiscard]] bool may_call(RiskyCall call);

// Closes every descriptor from 3 on that is not in `keeps`, also on kernels without close_range. In a forked
// child only if the parent has asked may_call about kCloseRange.
void close_all_but(std::span<const int> keeps);

}  // namespace skein
