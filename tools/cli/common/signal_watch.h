// SIGTERM, SIGINT and SIGHUP for a program with an event loop. The signals stay blocked, so no
// handler ever runs.
//
//   SignalWatch signals;  // Before any thread is started: all inherit it.
//   const auto watch =
//       env->loop().WatchFd(signals.fd(), EPOLLIN, [&](uint32_t) { ... signals.Next() ... });
#ifndef QUADRAFT_TOOLS_CLI_COMMON_SIGNAL_WATCH_H_
#define QUADRAFT_TOOLS_CLI_COMMON_SIGNAL_WATCH_H_

#include <sys/signalfd.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>

namespace quadraft::cli {

class SignalWatch {
 public:
  SignalWatch() {
    sigemptyset(&signals_);
    sigaddset(&signals_, SIGTERM);
    sigaddset(&signals_, SIGINT);
    sigaddset(&signals_, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
    fd_ = signalfd(-1, &signals_, SFD_CLOEXEC | SFD_NONBLOCK);
  }
  ~SignalWatch() { close(fd_); }
  SignalWatch(const SignalWatch&) = delete;
  SignalWatch& operator=(const SignalWatch&) = delete;
  int fd() const { return fd_; }
  // Zero: none has come.
  uint32_t Next() const {
    signalfd_siginfo info;
    return read(fd_, &info, sizeof(info)) == sizeof(info) ? info.ssi_signo : 0;
  }

 private:
  sigset_t signals_;
  int fd_ = -1;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_SIGNAL_WATCH_H_
