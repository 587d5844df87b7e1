// Runs code that needs only secret bytes from its Env, and whose tasks never wait.
//
//   SecretsOnlyEnv env;
//   const StatusOr<WrappedKey> wrapped = AtOnce(WrapKey(env, provider, key));
#ifndef QUADRAFT_CORE_KEYS_TESTING_H_
#define QUADRAFT_CORE_KEYS_TESTING_H_

#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

#include "core/keys/key_provider.h"

namespace quadraft::keys {

// Its secrets are the same in every run, and never repeat within one.
class SecretsOnlyEnv : public Env {
 public:
  std::string Secret(size_t bytes) override {
    return crypto::Hkdf(StrCat(++drawn_), "", "quadraft test secrets", bytes);
  }
  Clock& clock() override { std::abort(); }
  Executor& executor() override { std::abort(); }
  Network& network() override { std::abort(); }
  Disk& disk() override { std::abort(); }
  Random& random(std::string_view) override { std::abort(); }
  void Log(LogLevel, std::string_view) override {}

 private:
  uint64_t drawn_ = 0;
};

template <typename T>
Task<void> KeepResult(Task<T> task, T* result) {
  *result = co_await std::move(task);
}

// Returns the result of a task, which is a Status or a StatusOr, or Internal if the task waits.
template <typename T>
T AtOnce(Task<T> task) {
  T result = Internal("the task has not ended");
  TaskScope scope;
  scope.Spawn(KeepResult(std::move(task), &result));
  return result;
}

}  // namespace quadraft::keys

#endif  // QUADRAFT_CORE_KEYS_TESTING_H_
