#include "node/keys/master_key_watch.h"

#include <optional>

#include "core/keys/key_provider.h"

namespace quadraft::node {

Task<void> MasterKeyWatch::Run(Duration interval) {
  if (folder_ == nullptr || interval == Duration(0)) co_return;
  running_ = true;
  while (true) {
    // The node's start counts as the first check.
    checked_at_ = env_.clock().Now();
    co_await asked_.After(asked_.count(), checked_at_ + interval);
    const Status result = co_await Check();
    if (!result.ok() && result.code() != result_.code()) {
      env_.Log(LogLevel::kWarning,
               StrCat("this node could not start again, so repair its master key before it stops: ",
                      Message(result)));
    } else if (result.ok() && !result_.ok()) {
      env_.Log(LogLevel::kInfo, "the master key no longer keeps this node from starting");
    }
    result_ = result;
    checked_.Notify();
  }
}

Task<Status> MasterKeyWatch::Check() {
  const std::optional<seal::Keyring>& keyring = folder_->keyring();
  if (!keyring) co_return OkStatus();
  const StatusOr<crypto::Key> key =
      co_await keys::UnwrapKey(env_, folder_->master(), keyring->wrapped);
  co_return key.status();
}

Task<void> MasterKeyWatch::Refresh() {
  const MonotonicTime now = env_.clock().Now();
  if (!is_watching() || now - checked_at_ < kFreshFor) co_return;
  asked_.Notify();
  co_await checked_.After(checked_.count(), now + kRefreshWaitMax);
}

}  // namespace quadraft::node
