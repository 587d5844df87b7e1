#include "net/env/subprocess.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <string_view>
#include <system_error>
#include <utility>

#include "net/env/fd.h"

namespace quadraft::net {
namespace {

// A daemon that the command starts may keep its pipes open, so their end cannot stand for the
// command's. These are the intervals at which the process is checked while the standard output is
// open, and afterwards.
constexpr int kExitCheckMs = 20, kLastExitCheckMs = 1;
// This is the capacity of a pipe, so one read empties it.
constexpr size_t kPipeReadBytes = 64u << 10;

struct CommandPipe {
  Fd read_end, write_end;
};

Status NotStarted(int error) {
  return Unavailable("it cannot be started: ", std::generic_category().message(error));
}

// Only this process's end of the pipe is non-blocking.
Status OpenPipe(CommandPipe* pipe, Fd CommandPipe::* own_end) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return NotStarted(errno);
  *pipe = {Fd(ends[0]), Fd(ends[1])};
  return fcntl((pipe->*own_end).get(), F_SETFL, O_NONBLOCK) == 0 ? OkStatus() : NotStarted(errno);
}

std::vector<std::string> EnvironmentWith(const std::vector<std::string>& variables) {
  std::vector<std::string> all = variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry, name = text.substr(0, text.find('=') + 1);
    const auto replaces = [name](const std::string& own) { return own.starts_with(name); };
    if (std::none_of(variables.begin(), variables.end(), replaces)) all.emplace_back(text);
  }
  return all;
}

// One run of a command.
class Subprocess {
 public:
  explicit Subprocess(const Command& command) : command_(command), unsent_(command.input) {}

  StatusOr<CommandResult> Run() {
    QR_RETURN_IF_ERROR(OpenPipe(&input_, &CommandPipe::write_end));
    QR_RETURN_IF_ERROR(OpenPipe(&output_, &CommandPipe::read_end));
    if (!command_.shares_errors) QR_RETURN_IF_ERROR(OpenPipe(&errors_, &CommandPipe::read_end));
    QR_RETURN_IF_ERROR(Spawn());
    // The read end of the input stays open here, so a write can never raise SIGPIPE.
    output_.write_end.Reset();
    errors_.write_end.Reset();
    const Status ended = Exchange();
    if (!ended.ok()) kill(-child_, SIGKILL);
    int status = 0;
    pid_t reaped = -1;
    do {
      reaped = waitpid(child_, &status, 0);
    } while (reaped < 0 && errno == EINTR);
    QR_RETURN_IF_ERROR(ended);
    if (reaped < 0) return Unavailable("it ended, but its exit code is lost: SIGCHLD is ignored");
    if (!WIFEXITED(status)) return Unavailable("it ended with signal ", WTERMSIG(status));
    result_.exit_code = WEXITSTATUS(status);
    if (result_.errors.size() > kCommandErrorBytesMax)
      result_.errors.replace(kCommandErrorBytesMax, std::string::npos, "...");
    return std::move(result_);
  }

 private:
  Status Spawn() {
    std::vector<std::string> variables = EnvironmentWith(command_.variables);
    std::vector<char*> environment;
    environment.reserve(variables.size() + 1);
    for (std::string& variable : variables) environment.push_back(variable.data());
    environment.push_back(nullptr);
    std::string shell = "sh", flag = "-c", line = command_.command;
    char* const arguments[] = {shell.data(), flag.data(), line.data(), nullptr};

    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, input_.read_end.get(), STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, output_.write_end.get(), STDOUT_FILENO);
    if (errors_.write_end.valid())
      posix_spawn_file_actions_adddup2(&actions, errors_.write_end.get(), STDERR_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);

    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setflags(
        &attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
    const int error =
        posix_spawn(&child_, "/bin/sh", &actions, &attributes, arguments, environment.data());
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return error == 0 ? OkStatus() : NotStarted(error);
  }

  // Feeds the command and collects what it prints, until it has ended.
  Status Exchange() {
    const auto deadline = std::chrono::steady_clock::now() + command_.timeout;
    while (true) {
      // This comes before the reads, which then get all that an ended command has printed.
      const bool ended = HasEnded();
      SendInput();
      Collect(&output_.read_end, &result_.output, command_.output_bytes_max);
      Collect(&errors_.read_end, &result_.errors, kCommandErrorBytesMax);
      if (result_.output.size() > command_.output_bytes_max)
        return ResourceExhausted("it prints more than ", command_.output_bytes_max, " bytes");
      if (ended) return OkStatus();
      if (std::chrono::steady_clock::now() >= deadline) return TimedOut();
      pollfd waits[] = {{.fd = input_.write_end.get(), .events = POLLOUT, .revents = 0},
                        {.fd = output_.read_end.get(), .events = POLLIN, .revents = 0},
                        {.fd = errors_.read_end.get(), .events = POLLIN, .revents = 0}};
      poll(waits, std::size(waits), output_.read_end.valid() ? kExitCheckMs : kLastExitCheckMs);
    }
  }

  // Leaves the process unreaped, so that no other process can get its number yet.
  bool HasEnded() const {
    siginfo_t info = {};
    if (waitid(P_PID, static_cast<id_t>(child_), &info, WEXITED | WNOHANG | WNOWAIT) != 0)
      return errno != EINTR;
    return info.si_pid != 0;
  }

  void SendInput() {
    if (!input_.write_end.valid()) return;
    const ssize_t sent = write(input_.write_end.get(), unsent_.data(), unsent_.size());
    if (sent > 0) unsent_.remove_prefix(static_cast<size_t>(sent));
    if (unsent_.empty()) input_.write_end.Reset();
  }

  // Appends what the pipe holds to `text`, which grows to at most one byte more than `bytes_max`.
  static void Collect(Fd* pipe, std::string* text, size_t bytes_max) {
    if (!pipe->valid()) return;
    std::string piece(kPipeReadBytes, '\0');
    const ssize_t got = read(pipe->get(), piece.data(), piece.size());
    if (got == 0) pipe->Reset();
    if (got <= 0) return;
    text->append(piece, 0, std::min(static_cast<size_t>(got), bytes_max + 1 - text->size()));
  }

  Status TimedOut() const {
    const auto ms = command_.timeout.count();
    return DeadlineExceeded("it did not end within ",
                            ms % 1000 == 0 ? StrCat(ms / 1000, " s") : StrCat(ms, " ms"));
  }

  const Command& command_;
  std::string_view unsent_;
  CommandPipe input_, output_, errors_;
  pid_t child_ = 0;
  CommandResult result_;
};

}  // namespace

StatusOr<CommandResult> RunCommand(const Command& command) { return Subprocess(command).Run(); }

}  // namespace quadraft::net
