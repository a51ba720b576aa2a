#include "socket_batch.h"

#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <skein/base/system_filter.h>

namespace skein {

namespace {

// Returns whether io_uring supports recv and send. They were added in Linux 5.6, later than io_uring itself.
bool supports_sockets(io_uring& ring) {
  io_uring_probe* const known = ::io_uring_get_probe_ring(&ring);
  const bool knows = known != nullptr && ::io_uring_opcode_supported(known, IORING_OP_RECV) != 0 &&
                     ::io_uring_opcode_supported(known, IORING_OP_SEND) != 0;
  if (known != nullptr) ::io_uring_free_probe(known);
  return knows;
}

}  // namespace

bool SocketBatch::is_permitted() {
  // The kernel rejects the null pointer only after it has checked the permission.
  static const bool kIsPermitted =
      may_call(RiskyCall::kIoRing) && ::syscall(SYS_io_uring_setup, 0, nullptr) < 0 && errno == EFAULT;
  return kIsPermitted;
}

std::unique_ptr<SocketBatch> SocketBatch::make() {
  if (!may_call(RiskyCall::kIoRing)) return nullptr;
  // These flags need Linux 6.1. Older kernels get a ring without them, which is slightly slower.
  constexpr unsigned kForOneThread = IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN;
  std::unique_ptr<SocketBatch> batch(new SocketBatch);
  for (const unsigned flags : {kForOneThread, 0U}) {
    if (::io_uring_queue_init(kMost, &batch->ring_, flags) != 0) continue;
    batch->is_up_ = true;
    if (!supports_sockets(batch->ring_)) return nullptr;
    // Registering the ring saves a descriptor lookup per system call, on kernels that support it.
    ::io_uring_register_ring_fd(&batch->ring_);
    return batch;
  }
  return nullptr;
}

SocketBatch::~SocketBatch() {
  if (is_up_) ::io_uring_queue_exit(&ring_);
}

bool SocketBatch::receive(std::span<Part> parts) {
  for (std::size_t i = 0; i < parts.size(); ++i) {
    io_uring_sqe* const one = ::io_uring_get_sqe(&ring_);
    ::io_uring_prep_recv(one, parts[i].descriptor, parts[i].data, parts[i].size, MSG_DONTWAIT);
    one->user_data = i;
  }
  return run(parts);
}

bool SocketBatch::send(std::span<Part> parts) {
  for (std::size_t i = 0; i < parts.size(); ++i) {
    io_uring_sqe* const one = ::io_uring_get_sqe(&ring_);
    ::io_uring_prep_send(one, parts[i].descriptor, parts[i].data, parts[i].size, MSG_DONTWAIT | MSG_NOSIGNAL);
    one->user_data = i;
  }
  return run(parts);
}

// Submits the prepared operations and collects their results. The operations are non-blocking, so each
// submitted one has completed when io_uring_submit() returns. If the kernel accepts only some operations, the
// loop submits the rest.
bool SocketBatch::run(std::span<Part> parts) {
  for (std::size_t left = parts.size(); left > 0;) {
    const int taken = ::io_uring_submit(&ring_);
    unsigned head = 0;
    unsigned ended = 0;
    io_uring_cqe* one = nullptr;
    io_uring_for_each_cqe(&ring_, head, one) {
      parts[one->user_data].done = one->res;
      ++ended;
    }
    ::io_uring_cq_advance(&ring_, ended);
    left -= ended;
    if (taken <= 0 && ended == 0 && taken != -EINTR) return false;
  }
  return true;
}

}  // namespace skein
