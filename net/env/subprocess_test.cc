#include "net/env/subprocess.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <string>

#include "net/env/fd.h"

namespace quadraft::net {
namespace {

TEST(SubprocessTest, ReturnsOutputErrorsAndExitCode) {
  const auto result = RunCommand({.command = "cat; echo \"$PATH\" >&2; exit 3",
                                  .input = std::string("a\0b", 3),
                                  .variables = {"PATH=/bin:/usr/bin"}});
  ASSERT_TRUE(result.ok()) << ToString(result.status());
  EXPECT_EQ(result->exit_code, 3);
  EXPECT_EQ(result->output, std::string("a\0b", 3));
  EXPECT_EQ(result->errors, "/bin:/usr/bin\n");
}

TEST(SubprocessTest, InputLargerThanAPipeIsPassedOrMayBeIgnored) {
  const std::string input(1u << 20, 'x');
  const auto echoed =
      RunCommand({.command = "cat", .input = input, .output_bytes_max = input.size()});
  ASSERT_TRUE(echoed.ok()) << ToString(echoed.status());
  EXPECT_TRUE(echoed->output == input);
  EXPECT_TRUE(RunCommand({.command = "true", .input = input}).ok());
}

TEST(SubprocessTest, OutputAndErrorsAreBounded) {
  EXPECT_EQ(Message(RunCommand({.command = "yes", .output_bytes_max = 10}).status()),
            "it prints more than 10 bytes");
  const auto noisy = RunCommand({.command = "yes | head -c 300000 >&2"});
  ASSERT_TRUE(noisy.ok()) << ToString(noisy.status());
  EXPECT_EQ(noisy->errors.size(), kCommandErrorBytesMax + 3);
  EXPECT_TRUE(noisy->errors.ends_with("..."));
}

TEST(SubprocessTest, TimeoutKillsTheChildrenOfTheCommandToo) {
  // The named pipe reports a hang-up when its last writer has died.
  const std::string path = StrCat(testing::TempDir(), "/subprocess-", getpid());
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  const Fd reader(open(path.c_str(), O_RDONLY | O_NONBLOCK));
  const auto result = RunCommand({.command = StrCat("exec 3>", path, "; sleep 600 & wait"),
                                  .timeout = std::chrono::milliseconds(900)});
  EXPECT_EQ(Message(result.status()), "it did not end within 900 ms");
  pollfd wait = {.fd = reader.get(), .events = POLLIN, .revents = 0};
  EXPECT_EQ(poll(&wait, 1, 30'000), 1);
  EXPECT_NE(wait.revents & POLLHUP, 0);
  unlink(path.c_str());
}

TEST(SubprocessTest, ReportsASignal) {
  EXPECT_EQ(Message(RunCommand({.command = "kill -9 $$"}).status()), "it ended with signal 9");
}

TEST(SubprocessTest, CommandInheritsNoOtherDescriptor) {
  const Fd inheritable(fcntl(STDERR_FILENO, F_DUPFD, 100));
  const auto result = RunCommand({.command = StrCat("test -e /dev/fd/", inheritable.get())});
  ASSERT_TRUE(result.ok()) << ToString(result.status());
  EXPECT_EQ(result->exit_code, 1);
}

}  // namespace
}  // namespace quadraft::net
