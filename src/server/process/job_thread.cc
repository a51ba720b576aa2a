#include <skein/server/process/job_thread.h>

#include <pthread.h>

#include <utility>

#include <asio/post.hpp>

#include <skein/base/quiet_thread.h>

namespace skein {

JobThread::JobThread(asio::io_context& loop) : loop_(loop) { (void)start(); }

bool JobThread::start() {
  if (thread_.joinable()) return true;
  if (auto started = start_quiet_thread([this] { run(); })) thread_ = std::move(*started);
  return thread_.joinable();
}

JobThread::~JobThread() {
  {
    const std::lock_guard hold(mutex_);
    ending_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void JobThread::submit(Job work, Job done) {
  if (!start()) {
    std::exchange(work, {})();
    if (done) asio::post(loop_, std::move(done));
    return;
  }
  {
    const std::lock_guard hold(mutex_);
    tasks_.push_back({std::move(work), std::move(done)});
    ++pending_;
  }
  wake_.notify_one();
}

std::size_t JobThread::pending() const {
  const std::lock_guard hold(mutex_);
  return pending_;
}

void JobThread::run() {
  pthread_setname_np(pthread_self(), "skein-jobs");
  std::unique_lock hold(mutex_);
  for (;;) {
    wake_.wait(hold, [this] { return ending_ || !tasks_.empty(); });
    if (tasks_.empty()) return;
    {
      Task task = std::move(tasks_.front());
      tasks_.pop_front();
      hold.unlock();
      task.work();
      // What the job holds is freed here and not on the node thread.
      task.work = {};
      if (task.done) asio::post(loop_, std::move(task.done));
    }
    hold.lock();
    --pending_;
  }
}

}  // namespace skein
