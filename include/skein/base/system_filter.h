// Detects whether a seccomp filter forbids system calls that are optional for Skein.
//
// systemd's SystemCallFilter kills a process that makes a forbidden call, and a filter cannot be queried. So
// if a filter is active, a short-lived child process tries each call first.
#pragma once

#include <cstdint>
#include <span>

namespace skein {

enum class RiskyCall : std::uint8_t {
  kChangeOwner,
  kSetAffinity,
  kSetPriority,
  kCloseRange,
  kMemfdCreate,
  kIoRing
};

// Returns false if a seccomp filter would kill the process for making this system call. An allowed system
// call may still fail. The result is cached, because the check may fork, which is slow in a large process.
[[nodiscard]] bool may_call(RiskyCall call);

// Closes every descriptor from 3 up that is not in `keeps`, even on kernels without close_range. A forked
// child may use this only if its parent has already called may_call(kCloseRange).
void close_all_but(std::span<const int> keeps);

}  // namespace skein
