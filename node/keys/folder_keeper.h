// Keeps this node's folder in the state that the cluster's policy asks for. It turns encryption on
// and off, rotates the keys on request and by their age, and runs the sweep.
//
// Its task runs only while there is work. An encrypted node also wakes once a day, without sending
// anything, to look at the age of its key.
#ifndef QUADRAFT_NODE_KEYS_FOLDER_KEEPER_H_
#define QUADRAFT_NODE_KEYS_FOLDER_KEEPER_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "core/proto/keys.pb.h"
#include "core/replica/throttle.h"
#include "node/base/signal.h"
#include "node/keys/key_policy.h"
#include "store/seal/sealed_folder.h"
#include "store/seal/sweep.h"

namespace quadraft::node {

class FolderKeeper {
 public:
  // Work that has made no progress for this long counts as stalled.
  static constexpr Duration kStalledAfter = std::chrono::minutes(10);

  // `folder` is null if the node has no master key. Such a node stops once its cluster is known to
  // be encrypted.
  FolderKeeper(const FeatureContext& context, seal::SealedFolder* folder, KeyPolicy& policy);

  // Looks for work. It only takes note, so it may be called while an entry is applied.
  void Wake();

  proto::KeysReport Report() const;
  uint64_t copied_bytes() const { return sweep_ ? sweep_->copied_bytes() : 0; }

 private:
  bool has_keyring() const { return folder_ != nullptr && folder_->keyring(); }
  bool seals() const;
  bool needs_sweep() const { return has_keyring() && folder_->needs_sweep(); }
  bool Differs(const proto::KeysPolicy& policy) const;
  // Returns how long the newest key may still be used. It requires seals().
  Duration KeyTimeLeft() const;
  bool RotationIsDue() const { return seals() && KeyTimeLeft() == Duration(0); }
  bool IsBusy() const { return needs_sweep() || RotationIsDue() || Differs(policy_.Hint()); }

  Task<void> Run();
  Task<Status> Step();
  Task<Status> FollowPolicy();
  Task<Status> Rotate(uint64_t rotation, std::string reason);
  Task<Status> SweepOnce();
  void NoteChange(const std::string& sentence);
  void NoteResult(const Status& result);

  const FeatureContext& context_;
  seal::SealedFolder* const folder_;
  KeyPolicy& policy_;
  std::optional<seal::Sweep> sweep_;
  Signal woken_;
  bool running_ = false;
  // This is empty while there is no work.
  std::optional<MonotonicTime> busy_since_;
  // The last error stays until a file has been copied, because the listing between two failures of
  // the same file succeeds.
  Status problem_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_KEYS_FOLDER_KEEPER_H_
