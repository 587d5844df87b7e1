// The part of Node that unlocks its folder.
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "node/keys/key_policy.h"
#include "node/keys/sealed_env.h"
#include "node/node.h"

namespace quadraft::node {
namespace {

// A node waits for a silent provider until an operator stops it.
constexpr Duration kNodePatienceWithProvider = std::chrono::days(365);

}  // namespace

Status Node::StartSealed() {
  const auto result = std::make_shared<std::optional<Status>>();
  tasks_.Spawn(Unlock(result));
  if (*result) return (*result)->ok() ? StartUnlocked() : **result;
  awaits_key_ = true;
  return Listen();
}

// Sets `result` if the provider answers at once, and otherwise finishes the start by itself.
Task<void> Node::Unlock(std::shared_ptr<std::optional<Status>> result) {
  // A node that joins receives data before it learns its cluster's setting.
  const std::string own = OwnEncryptionSetting(options_.settings);
  const bool seals = own == "on" || (own.empty() && options_.voters.empty());
  const bool is_new = Storage::IsNew(env_.disk()) && !env_.disk().Exists("state/CURRENT");
  const SealedEnv::Start start =
      seals && is_new ? SealedEnv::Start::kSealNewFolder : SealedEnv::Start::kAsItIs;
  const Status unlocked = co_await sealed_env_->Unlock(start, kNodePatienceWithProvider);
  *result = unlocked;
  if (!awaits_key_ || lifecycle_.leaving) co_return;
  if (!unlocked.ok()) co_return FinishLateStart(unlocked);
  const Status started = StartUnlocked();
  awaits_key_ = !started.ok();
  FinishLateStart(started);
  if (started.ok() && !converts() && options_.conversion.on_serving)
    options_.conversion.on_serving();
}

}  // namespace quadraft::node
