#include "net/env/io_threads.h"

#include <pthread.h>

#include <algorithm>
#include <system_error>

namespace quadraft::net {

IoThread::IoThread(EventLoop& node_loop)
    : requests_(node_loop, loop_), replies_(loop_, node_loop), thread_([this] { loop_.Run(); }) {
  pthread_setname_np(thread_.native_handle(), kIoThreadName);
}

void IoThread::Send(Closure closure) {
  if (!thread_.joinable()) return closure();
  requests_.Send(std::move(closure));
}

void IoThread::Stop() {
  if (!thread_.joinable()) return;
  requests_.Flush();
  // The second step comes behind the writes to sockets that the last batch posts.
  loop_.Post([this] { loop_.Post([this] { loop_.Stop(); }); });
  thread_.join();
  loop_.Shutdown();
  replies_.Flush();
}

StatusOr<std::unique_ptr<IoThreads>> IoThreads::Start(EventLoop& loop, int count,
                                                      std::function<bool()> loaded) {
  std::unique_ptr<IoThreads> made(new IoThreads(loop, std::move(loaded)));
  try {
    for (int i = 0; i < count; ++i) made->threads_.push_back(std::make_unique<IoThread>(loop));
  } catch (const std::system_error& error) {
    return ResourceExhausted("cannot start ", count, " I/O threads: ", error.code().message(),
                             "; lower io-threads, or raise the limit on tasks (TasksMax)");
  }
  loop.BeforeShutdown([self = made.get()] {
    for (const auto& thread : self->threads_) thread->Stop();
  });
  return made;
}

void IoThreads::Spread(Closure work, Closure done) {
  IoThread& thread = Next();
  thread.Send([&thread, work = std::move(work), done = std::move(done)]() mutable {
    std::exchange(work, nullptr)();
    thread.Reply(std::move(done));
  });
}

void IoThreads::NoteArrival() {
  gauge_.NoteArrival(loop_.round());
  if (!measuring_) BeginWindow();
}

void IoThreads::BeginWindow() {
  measuring_ = true;
  loop_.RunAfter(LoadGauge::kWindow, [this, began = loop_.clock().Now(), busy = BusyTime()] {
    gauge_.EndWindow(loop_.clock().Now() - began, BusyTime() - busy);
    measuring_ = false;
    if (gauge_.active()) BeginWindow();
  });
}

Duration IoThreads::BusyTime() const {
  Duration sum = loop_.busy_time();
  for (const auto& thread : threads_) sum += thread->busy_time();
  return sum;
}

IoThread& IoThreads::Next() { return *threads_[turns_++ % threads_.size()]; }

IoThread& IoThreads::Emptiest() {
  return **std::ranges::min_element(threads_, {}, [](const auto& one) { return one->connections; });
}

size_t IoThreads::connections() const {
  size_t sum = 0;
  for (const auto& thread : threads_) sum += thread->connections;
  return sum;
}

}  // namespace quadraft::net
