// A last word on Ctrl-C (and SIGTERM): how far a long command has come, since what it has done
// stays done.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_INTERRUPT_H_
#define QUADRAFT_TOOLS_CLI_COMMON_INTERRUPT_H_

#include <atomic>
#include <cstdint>

namespace quadraft::cli {

// While it lives, a signal that ends the process first prints `before`, the number that `count` has
// then, and `after` on standard error. The process ends by the signal all the same, so that a
// shell's loop ends, too. One at a time; all must outlive it.
class InterruptNotice {
 public:
  InterruptNotice(const char* before, const std::atomic<uint64_t>* count, const char* after);
  ~InterruptNotice();
  InterruptNotice(const InterruptNotice&) = delete;
  InterruptNotice& operator=(const InterruptNotice&) = delete;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_INTERRUPT_H_
