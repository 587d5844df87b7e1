// The threads that take sockets and TLS off a node's event loop while many clients keep it busy
// (docs/adr/0047-io-threads.md). Each runs an EventLoop of its own, and exchanges closures with the
// node's loop through two mailboxes.
//
//   IoThreads threads(loop, 4);
//   if (threads.loaded()) {
//     IoThread& thread = threads.Next();
//     thread.Send([&thread] { ...; thread.Reply([] { /* On `loop` again. */ }); });
//   }
//
// All methods belong to the node's loop unless they say otherwise. The threads end when that loop
// is shut down, and the object must outlive all streams that use it. Internal to net/env.
#ifndef QUADRAFT_NET_ENV_IO_THREADS_H_
#define QUADRAFT_NET_ENV_IO_THREADS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/env/executor.h"
#include "core/env/spreading_executor.h"
#include "net/env/event_loop.h"
#include "net/env/load_gauge.h"
#include "net/env/mailbox.h"

namespace quadraft::net {

// The name that `top -H` and /proc show.
inline constexpr const char* kIoThreadName = "quadraft-io";

class IoThread {
 public:
  // Throws std::system_error if the system refuses the thread.
  explicit IoThread(EventLoop& node_loop);
  ~IoThread() { Stop(); }

  // Runs `closure` on this thread. After Stop it runs at once, since nothing can race with it.
  void Send(Closure closure);
  // Runs what has been sent, ends the thread, and passes its last replies to the node's loop.
  void Stop();
  Duration busy_time() const { return loop_.busy_time(); }

  // These two are for the closures that run on this thread.
  void Reply(Closure closure) { replies_.Send(std::move(closure)); }
  EventLoop& loop() { return loop_; }

  // The number of connections that are on this thread, which their streams keep up to date.
  size_t connections = 0;

 private:
  EventLoop loop_{EventLoop::WithoutWorkers()};
  Mailbox requests_;
  Mailbox replies_;
  std::thread thread_;
};

// As an Executor, this is the node's loop with the ability to spread brief work over the threads.
class IoThreads final : public SpreadingExecutor {
 public:
  // Tests may pass `loaded`, which then decides in place of the gauge. Returns ResourceExhausted if
  // the system refuses a thread.
  static StatusOr<std::unique_ptr<IoThreads>> Start(EventLoop& loop, int count,
                                                    std::function<bool()> loaded = nullptr);

  // Notes that a client has connected or sent bytes, at most once in a round for each connection.
  void NoteArrival();
  // Returns true while work should go to the threads.
  bool loaded() const override { return loaded_ ? loaded_() : gauge_.loaded(); }
  void Spread(Closure work, Closure done) override;

  void Post(Closure fn) override { loop_.Post(std::move(fn)); }
  TimerId RunAfter(Duration delay, Closure fn) override {
    return loop_.RunAfter(delay, std::move(fn));
  }
  bool Cancel(TimerId timer) override { return loop_.Cancel(timer); }
  void Offload(Closure work, Closure done) override {
    loop_.Offload(std::move(work), std::move(done));
  }
  void OffloadUrgent(Closure work) override { loop_.OffloadUrgent(std::move(work)); }

  // Returns the threads in turn, for work that ends soon.
  IoThread& Next();
  // Returns the thread with the fewest connections.
  IoThread& Emptiest();
  // Returns the number of connections that are on the threads.
  size_t connections() const;
  EventLoop& node_loop() { return loop_; }

 private:
  IoThreads(EventLoop& loop, std::function<bool()> loaded)
      : loop_(loop), loaded_(std::move(loaded)) {}
  void BeginWindow();
  Duration BusyTime() const;

  EventLoop& loop_;
  const std::function<bool()> loaded_;
  std::vector<std::unique_ptr<IoThread>> threads_;
  size_t turns_ = 0;
  LoadGauge gauge_;
  bool measuring_ = false;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_IO_THREADS_H_
