// Finds out whether this node could start again, by unwrapping its keyring's key as a start does. A
// running node otherwise needs its provider only to rotate, so an expired token or a retired key
// would show only after a power cut, and then on all nodes at once.
//
//   co_await watch.Refresh();
//   if (!watch.result().ok()) ...
#ifndef QUADRAFT_NODE_KEYS_MASTER_KEY_WATCH_H_
#define QUADRAFT_NODE_KEYS_MASTER_KEY_WATCH_H_

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/signal.h"
#include "store/seal/sealed_folder.h"

namespace quadraft::node {

class MasterKeyWatch {
 public:
  // Refresh accepts a result of this age. That bounds the calls that clients of /stopz can cause.
  static constexpr Duration kFreshFor = seconds(2);
  // Refresh waits this long for the provider, which is well within kKeysCallTimeout.
  static constexpr Duration kRefreshWaitMax = milliseconds(1500);

  // `folder` outlives this object, and is null if the node has no master key.
  MasterKeyWatch(Env& env, seal::SealedFolder* folder)
      : env_(env), folder_(folder), asked_(env), checked_(env) {}

  // Checks once in each `interval`, and never ends. It does nothing without a master key, or if the
  // interval is zero.
  Task<void> Run(Duration interval);
  // Checks ahead of time. If the provider is slow, result() is still that of the previous check.
  Task<void> Refresh();
  // Returns the provider's error in the last check. A plain folder needs no provider.
  Status result() const { return is_watching() ? result_ : OkStatus(); }

 private:
  bool is_watching() const { return running_ && folder_->keyring(); }
  Task<Status> Check();

  Env& env_;
  seal::SealedFolder* const folder_;
  Signal asked_, checked_;
  bool running_ = false;
  MonotonicTime checked_at_;
  Status result_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_KEYS_MASTER_KEY_WATCH_H_
