#include "tools/cli/common/interrupt.h"

#include <unistd.h>

#include <csignal>
#include <cstring>

#include "core/base/check.h"

namespace quadraft::cli {
namespace {

static_assert(std::atomic<uint64_t>::is_always_lock_free, "a signal handler reads it");

// What the handler may touch; set before it is installed.
const char* g_before = nullptr;
const char* g_after = nullptr;
const std::atomic<uint64_t>* g_count = nullptr;

void Write(const char* text, size_t length) {
  if (write(STDERR_FILENO, text, length) < 0) return;  // Nobody reads it.
}

// Only calls that signal-safety(7) allows.
void OnSignal(int signal) {
  char digits[20];
  size_t begin = sizeof(digits);
  uint64_t count = g_count->load(std::memory_order_relaxed);
  do {
    digits[--begin] = static_cast<char>('0' + count % 10);
    count /= 10;
  } while (count > 0);
  Write(g_before, std::strlen(g_before));
  Write(digits + begin, sizeof(digits) - begin);
  Write(g_after, std::strlen(g_after));
  std::signal(signal, SIG_DFL);
  raise(signal);  // Takes effect when this returns.
}

}  // namespace

InterruptNotice::InterruptNotice(const char* before, const std::atomic<uint64_t>* count,
                                 const char* after) {
  QR_CHECK(g_count == nullptr) << "one at a time";
  g_before = before;
  g_after = after;
  g_count = count;
  for (const int signal : {SIGINT, SIGTERM}) {
    // In the background, or under nohup.
    if (std::signal(signal, OnSignal) == SIG_IGN) std::signal(signal, SIG_IGN);
  }
}

InterruptNotice::~InterruptNotice() {
  for (const int signal : {SIGINT, SIGTERM}) {
    if (std::signal(signal, SIG_DFL) == SIG_IGN) std::signal(signal, SIG_IGN);
  }
  g_count = nullptr;
}

}  // namespace quadraft::cli
