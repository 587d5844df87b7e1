// Carries closures from one event loop to another in batches, so that the requests of a whole round
// cost one lock and at most one wake-up.
//
//   Mailbox to_thread(loop, thread_loop);
//   to_thread.Send([link, bytes] { ... });  // On `loop`. The closure runs on `thread_loop`.
//
// Closures run in the order of sending, and the receiver destroys them. Senders bound what they
// send. A mailbox must outlive the last round of its sender. Internal to net/env.
#ifndef QUADRAFT_NET_ENV_MAILBOX_H_
#define QUADRAFT_NET_ENV_MAILBOX_H_

#include <cstddef>
#include <vector>

#include "core/env/executor.h"

namespace quadraft::net {

class Mailbox {
 public:
  // A batch of this size leaves before the end of the round, so that the receiver can work on it
  // while the sender goes on.
  static constexpr size_t kBatchMax = 32;

  Mailbox(Executor& sender, Executor& receiver) : sender_(sender), receiver_(receiver) {}

  // Only the sender's thread may call these.
  void Send(Closure closure);
  // Hands the waiting closures over now.
  void Flush();

 private:
  Executor& sender_;
  Executor& receiver_;
  std::vector<Closure> batch_;
  bool flush_posted_ = false;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_MAILBOX_H_
