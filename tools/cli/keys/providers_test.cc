// Tests `file:` and `command:`, and what the other two refuse before they contact anything.
// tools/e2e/key_providers_test.sh runs those against SoftHSM and Vault.
#include "tools/cli/keys/providers.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>

#include "core/keys/testing.h"
#include "net/env/epoll_env.h"
#include "tools/cli/keys/external_provider.h"

namespace quadraft::cli {
namespace {

class KeyProvidersTest : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(folder_ + "/data/log"); }
  void TearDown() override {
    env_->loop().Shutdown();
    std::filesystem::remove_all(folder_);
  }

  std::string Write(const std::string& name, const std::string& content, int mode = 0600) {
    std::string path = StrCat(folder_, "/", name);
    std::ofstream(path) << content;
    std::filesystem::permissions(path, static_cast<std::filesystem::perms>(mode));
    return path;
  }
  // The script gets the operation as $1, and its input as $line.
  std::string Script(const std::string& body) {
    return "command:" + Write("script", StrCat("#!/bin/sh\nread -r line\n", body, "\n"), 0700);
  }

  template <typename T>
  T Await(Task<T> task) {
    T result = Cancelled("the task has not ended");
    TaskScope scope;
    scope.Spawn(keys::KeepResult(std::move(task), &result));
    while (scope.size() != 0) env_->RunOnce(milliseconds(10));
    return result;
  }
  StatusOr<keys::WrappedKey> Wrap(const std::string& text) {
    QR_ASSIGN_OR_RETURN(const auto provider, MakeKeyProvider(text, folder_ + "/data"));
    return Await(keys::WrapKey(*env_, *provider, key_));
  }
  Status Unwrap(const std::string& text, const keys::WrappedKey& wrapped) {
    QR_ASSIGN_OR_RETURN(const auto provider, MakeKeyProvider(text, ""));
    QR_ASSIGN_OR_RETURN(const crypto::Key key, Await(keys::UnwrapKey(*env_, *provider, wrapped)));
    return key == key_ ? OkStatus() : Internal("another key came back");
  }
  void ExpectRefused(const std::string& text, const std::string& reason) {
    const Status status = Wrap(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text << ": " << status;
    EXPECT_NE(Message(status).find(reason), std::string::npos) << text << ": " << status;
    EXPECT_EQ(Message(status).find(digits_), std::string::npos) << status;
  }

  const std::string folder_ = StrCat(testing::TempDir(), "/key-providers-", getpid());
  const std::unique_ptr<net::EpollEnv> env_ = net::EpollEnv::Create({.offload_threads = 1}).value();
  const crypto::Key key_ = crypto::Key::FromSecret(env_->Secret(crypto::kKeyBytes));
  const std::string digits_ = HexEncode(env_->Secret(crypto::kKeyBytes));
  // This stands for a service. Its wrapping is no encryption, but differs from the key.
  const std::string rotate_ = R"(echo "$line" | tr 'A-Za-z' 'N-ZA-Mn-za-m')";
};

TEST_F(KeyProvidersTest, AFileHoldsWhatKeysGeneratePrints) {
  const crypto::Key master = crypto::Key::FromSecret(env_->Secret(crypto::kKeyBytes));
  const keys::WrappedKey wrapped = Wrap("file:" + Write("a", MasterKeyText(master))).value();
  EXPECT_EQ(Unwrap("file:" + Write("moved", HexEncode(master.bytes()), 0400), wrapped), OkStatus());
  EXPECT_TRUE(keys::IsWrongKey(Unwrap("file:" + Write("other", digits_), wrapped)));
  EXPECT_EQ(wrapped.master.find(HexEncode(master.bytes()).substr(0, 8)), std::string::npos);
}

TEST_F(KeyProvidersTest, AFileThatProtectsNothingIsRefused) {
  ExpectRefused("file:" + Write("open", digits_, 0644), "chmod 600");
  ExpectRefused("file:" + Write("changeable", digits_, 0620), "chmod 600");
  const std::string inside = Write("data/log/key", digits_);
  ExpectRefused("file:" + inside, "lies inside");
  std::filesystem::create_symlink(inside, folder_ + "/link");
  ExpectRefused("file:" + folder_ + "/link", "lies inside");
  EXPECT_TRUE(Wrap("file:" + Write("data-key", digits_)).ok());
}

TEST_F(KeyProvidersTest, BadTextsAreRefusedWithoutRepeatingASecret) {
  for (const std::string& text : {digits_, "key:" + digits_, std::string(), std::string("file:")})
    ExpectRefused(text, "expected file:PATH");
  ExpectRefused("file:" + digits_, "never the key itself");
  ExpectRefused("file:" + folder_ + "/absent", "No such file");
  ExpectRefused("file:" + folder_, "Is a directory");
  ExpectRefused("file:" + Write("empty", "\n"), "is empty");
  ExpectRefused("file:" + Write("long", digits_ + "00"), "64 hexadecimal digits");
  ExpectRefused("file:" + Write("word", std::string(64, 'x')), "64 hexadecimal digits");
  ExpectRefused("file:" + Write("huge", std::string(20000, 'a')), "more than");
  ExpectRefused("command: ", "names no program");
  ExpectRefused("pkcs11:token=t;object=o", "expected pkcs11:");
  ExpectRefused("pkcs11:token=t;object=o?module-path=m&pin-value=" + digits_, "pin-source");
  ExpectRefused("pkcs11:token=t;token=u", "given twice");
  ExpectRefused("pkcs11:token=%00", "control character");
  ExpectRefused("pkcs11:token=t;object=o?module-path=m&pin-source=" + Write("pin", "1", 0644),
                "chmod 600");
  ExpectRefused("transit:http://127.0.0.1:1/key", "expected transit:");
  ExpectRefused("transit:http://127.0.0.1:1/transit/key?token=" + digits_, "is none of");
  // Only the text is judged here, so nothing is sent.
  const Status plain = MakeKeyProvider("transit:http://vault.invalid/transit/key", "").status();
  EXPECT_NE(Message(plain).find("use https://"), std::string::npos) << plain;
}

TEST_F(KeyProvidersTest, TheExitCodeOfACommandTellsTheKindOfFailure) {
  const keys::WrappedKey wrapped = Wrap(Script(rotate_) + " --secret argument").value();
  EXPECT_EQ(wrapped.master, "command:" + folder_ + "/script");
  EXPECT_EQ(Unwrap(Script(rotate_), wrapped), OkStatus());
  EXPECT_TRUE(keys::IsWrongKey(Unwrap(Script("exit 77"), wrapped)));
  EXPECT_TRUE(absl::IsInvalidArgument(Unwrap(Script("exit 78"), wrapped)));
  EXPECT_TRUE(absl::IsInvalidArgument(Unwrap("command:" + folder_ + "/absent", wrapped)));
  EXPECT_TRUE(absl::IsInvalidArgument(Unwrap("command:'", wrapped)));
  EXPECT_TRUE(absl::IsUnavailable(Unwrap(Script("exit 1"), wrapped)));
  EXPECT_TRUE(absl::IsUnavailable(Unwrap(Script("kill -9 $$"), wrapped)));
}

TEST_F(KeyProvidersTest, NonsenseFromACommandIsNeverTakenForAKey) {
  const keys::WrappedKey wrapped = Wrap(Script(rotate_)).value();
  for (const char* const answer : {"", "echo hello", "head -c 32 /dev/zero | base64"})
    EXPECT_TRUE(keys::IsWrongKey(Unwrap(Script(answer), wrapped))) << answer;
  ExpectRefused(Script("echo \"$line\""), "instead of wrapping it");
  ExpectRefused(Script("echo constant"), "cannot unwrap a key that it has just wrapped");
  ExpectRefused(Script("printf 'two\\nlines'"), "one line");
  ExpectRefused(Script("exec yes"), "more than");
}

TEST_F(KeyProvidersTest, AnotherKindOfProviderIsAWrongKey) {
  const std::string file = "file:" + Write("master", digits_);
  EXPECT_TRUE(keys::IsWrongKey(Unwrap(Script("exit 1"), Wrap(file).value())));
  EXPECT_TRUE(keys::IsWrongKey(Unwrap(file, Wrap(Script(rotate_)).value())));
}

TEST_F(KeyProvidersTest, TheErrorsOfACommandLoseKeysAndControls) {
  const Status status =
      Wrap(Script("printf '\\033[2J\\n+ got %s\\n' \"$line\" >&2; exit 1")).status();
  EXPECT_TRUE(Message(status).ends_with("it ended with code 1: [2J + got [omitted]=")) << status;
  EXPECT_TRUE(SafeErrorText(std::string(5000, '-')).ends_with("-..."));
}

}  // namespace
}  // namespace quadraft::cli
