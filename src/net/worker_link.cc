#include "worker_link.h"

#include <pthread.h>

#include <ctime>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/quiet_thread.h>

#include "io_worker.h"
#include "remote_socket.h"

namespace skein {

namespace {

// Once this many bytes are queued, they are made visible to the I/O thread without waiting for the end of the
// event loop iteration, so that the thread can start sending.
constexpr std::size_t kPublishEarlyAt = 64 * 1024;

// Discards a message for a connection that no longer exists. If the message hands back a socket, that socket
// is closed.
void drop_message(const MessageRing<ToMain>::Message& message) {
  if (message.kind == ToMain::kReturned) delete payload_of<ByteStream*>(message.bytes);
}

}  // namespace

WorkerLink::WorkerLink(std::size_t ring_bytes, Doorbell& main_doorbell)
    : channel_(ring_bytes, main_doorbell) {}

Result<void> WorkerLink::start(std::size_t number) {
  auto started = start_quiet_thread([this, name = fmt::format("io_thd_{}", number)] {
    ::pthread_setname_np(::pthread_self(), name.c_str());
    run_io_worker(channel_);
  });
  if (!started) return started.error();
  thread_ = std::move(*started);
  channel_.has_started.wait();
  return {};
}

IoThreads::Figures WorkerLink::figures() {
  clockid_t clock{};
  timespec used{};
  if (thread_.joinable() && ::pthread_getcpuclockid(thread_.native_handle(), &clock) == 0 &&
      ::clock_gettime(clock, &used) == 0)
    figures_.cpu = seconds{used.tv_sec} + nanoseconds{used.tv_nsec};
  return figures_;
}

void WorkerLink::adopt(ClientConnection& connection) {
  if (needs_room() || !has_room()) return;
  if (free_numbers_.empty()) {
    free_numbers_.push_back(static_cast<std::uint32_t>(sockets_.size()));
    sockets_.push_back(nullptr);
  }
  const std::uint32_t number = free_numbers_.back();
  free_numbers_.pop_back();
  auto socket = std::make_unique<RemoteSocket>(*this, number, connection);
  sockets_[number] = socket.get();
  auto* const stream = new ByteStream(connection.replace_stream(std::move(socket)));
  std::memcpy(add(number, ToWorker::kOpen, sizeof stream), &stream, sizeof stream);
  ++figures_.connections;
}

void WorkerLink::receive() {
  for (std::size_t count = 0; count < LoopFront::kPerTurn; ++count) {
    const auto message = channel_.to_main.next();
    if (!message) break;
    figures_.reads += message->kind == ToMain::kData ? 1 : 0;
    if (RemoteSocket* const socket = sockets_[message->connection]) {
      socket->on_message(*message);
    } else {
      drop_message(*message);
      if (message->kind == ToMain::kClosed) free_numbers_.push_back(message->connection);
    }
  }
  channel_.to_main.release();
  if (needs_room()) use_room();
  for (const std::uint32_t number : std::exchange(scheduled_, {})) {
    if (sockets_[number] != nullptr) sockets_[number]->deliver_events();
  }
}

void WorkerLink::use_room() {
  while (!unposted_.empty() && try_to_post(unposted_.front())) unposted_.pop_front();
  for (std::size_t left = awaiting_room_.size(); left > 0 && has_room(); --left) {
    RemoteSocket* const socket = sockets_[awaiting_room_.front()];
    awaiting_room_.pop_front();
    if (socket != nullptr) socket->on_room();
  }
}

bool WorkerLink::has_work() {
  if (!scheduled_.empty() || channel_.to_main.has_messages()) return true;
  if (!needs_room()) return false;
  channel_.to_worker.request_room();
  return has_room();
}

char* WorkerLink::add(std::uint32_t number, ToWorker kind, std::size_t size) {
  if (channel_.to_worker.unpublished() >= kPublishEarlyAt) publish();
  return channel_.to_worker.add(number, kind, size);
}

char* WorkerLink::add_output(std::uint32_t number, std::size_t size) {
  constexpr microseconds kShutdownPoll{100};
  for (;;) {
    if (char* const bytes = add(number, ToWorker::kData, size)) {
      ++figures_.writes;
      return bytes;
    }
    if (!shutdown_deadline_ || read_boot_clock() >= *shutdown_deadline_) break;
    publish();
    discard_messages();
    std::this_thread::sleep_for(kShutdownPoll);
  }
  awaiting_room_.push_back(number);
  return nullptr;
}

bool WorkerLink::try_to_post(const Control& control) {
  char* const bytes = add(control.number, control.kind, sizeof control.payload);
  if (bytes != nullptr) std::memcpy(bytes, &control.payload, sizeof control.payload);
  return bytes != nullptr;
}

// Sends a control message to the I/O thread, or keeps it in `unposted_` if the ring buffer is full. Later
// output can overtake a kept message. The order does not matter for kCredit, and a connection sends no output
// while any other control message is outstanding.
void WorkerLink::post(std::uint32_t number, ToWorker kind, std::uint32_t payload) {
  const Control control{number, kind, payload};
  if (!unposted_.empty() || !try_to_post(control)) unposted_.push_back(control);
}

void WorkerLink::schedule(std::uint32_t number) { scheduled_.push_back(number); }

void WorkerLink::close(std::uint32_t number) {
  sockets_[number] = nullptr;
  --figures_.connections;
  post(number, ToWorker::kClose);
}

void WorkerLink::begin_shutdown(MonoTime deadline) {
  shutdown_deadline_ = deadline;
  for (RemoteSocket* const socket : sockets_) {
    if (socket != nullptr) socket->allow_last_write();
  }
}

void WorkerLink::discard_messages() {
  while (const auto message = channel_.to_main.next()) drop_message(*message);
  channel_.to_main.release();
}

void WorkerLink::stop() {
  if (!thread_.joinable()) return;
  publish();
  channel_.is_stopping = true;
  channel_.worker_doorbell.ring();
  thread_.join();
  discard_messages();
}

}  // namespace skein
