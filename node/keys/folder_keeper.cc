#include "node/keys/folder_keeper.h"

#include <algorithm>
#include <utility>

namespace quadraft::node {
namespace {

using proto::KeysPolicy;
using proto::KeysReport;

// The wall clock may step, so the age of the key is looked at this often.
constexpr Duration kKeyAgeInterval = std::chrono::hours(24);
// With this many keys, a further rotation waits for the end of the sweep.
constexpr size_t kKeysInSweepMax = 16;

KeysReport::State StateOf(const seal::Keyring& keyring) {
  if (keyring.phase == seal::Phase::kSealing) return KeysReport::ENCRYPTING;
  if (keyring.phase == seal::Phase::kUnsealing) return KeysReport::DECRYPTING;
  return keyring.data_keys.size() > 1 ? KeysReport::ROTATING : KeysReport::ENCRYPTED;
}

}  // namespace

FolderKeeper::FolderKeeper(Parts parts) : parts_(std::move(parts)), woken_(parts_.env) {
  if (parts_.folder != nullptr) sweep_.emplace(parts_.env, *parts_.folder, &parts_.throttle);
}

bool FolderKeeper::seals() const {
  return has_keyring() && parts_.folder->keyring()->phase != seal::Phase::kUnsealing;
}

bool FolderKeeper::Differs(const KeysPolicy& policy) const {
  if (!seals()) return policy.mode() == KeysPolicy::ON && policy.finalized();
  if (policy.mode() == KeysPolicy::OFF) return true;
  const seal::Keyring& keyring = *parts_.folder->keyring();
  return policy.rotation() > keyring.rotation && keyring.data_keys.size() < kKeysInSweepMax;
}

Duration FolderKeeper::KeyTimeLeft() const {
  const int64_t now_s = parts_.env.clock().WallNow().unix_us / 1'000'000;
  const int64_t left_s = static_cast<int64_t>(parts_.folder->rotation_due_s()) - now_s;
  // A key that was drawn while the clock was far ahead would otherwise never be rotated.
  const bool of_future = left_s > 2 * static_cast<int64_t>(seal::kKeyLifetimeSeconds);
  return seconds(of_future ? 0 : std::max<int64_t>(left_s, 0));
}

void FolderKeeper::Wake() {
  const bool has_work = parts_.policy.outdated() || IsBusy();
  if (running_) {
    if (has_work) woken_.Notify();
  } else if (has_work || has_keyring()) {
    running_ = true;
    parts_.tasks.Spawn(Run());
  }
}

Task<void> FolderKeeper::Run() {
  Env& env = parts_.env;
  co_await Sleep(env.executor(), Duration(0));
  Duration delay(0);
  while (true) {
    if (!parts_.policy.outdated() && !IsBusy()) {
      busy_since_.reset();
      problem_ = OkStatus();
      if (!seals()) break;
      const MonotonicTime until = env.clock().Now() + std::min(KeyTimeLeft(), kKeyAgeInterval);
      co_await woken_.After(woken_.count(), until);
      continue;
    }
    if (!busy_since_) busy_since_ = env.clock().Now();
    const Status result = co_await Step();
    NoteResult(result);
    if (problem_.ok()) delay = Duration(0);
    if (!result.ok()) delay = std::clamp(delay * 2, kKeysRetryDelayMin, kKeysRetryDelayMax);
    const Duration pause = result.ok() ? Duration(0) : delay;
    co_await Sleep(env.executor(), pause);
  }
  running_ = false;
}

void FolderKeeper::NoteResult(const Status& result) {
  if (!result.ok() && result != problem_) {
    parts_.env.Log(
        LogLevel::kWarning,
        StrCat("a change of the encryption waits and will be tried again: ", Message(result)));
  }
  if (!result.ok()) problem_ = result;
}

Task<Status> FolderKeeper::Step() {
  Status followed;
  if (parts_.policy.outdated() || Differs(parts_.policy.Hint())) followed = co_await FollowPolicy();
  if (RotationIsDue()) {
    std::string reason = "The data key has reached its age of 90 days";
    followed.Update(co_await Rotate(0, std::move(reason)));
  }
  // Nothing more is decrypted while the cluster may want encryption again.
  if (needs_sweep() && (followed.ok() || seals())) followed.Update(co_await SweepOnce());
  co_return followed;
}

Task<Status> FolderKeeper::FollowPolicy() {
  QR_CO_ASSIGN_OR_RETURN(const KeysPolicy policy, co_await parts_.policy.Confirm());
  if (!Differs(policy)) co_return OkStatus();
  if (parts_.folder == nullptr) {
    const Status refusal = FailedPrecondition(
        "its cluster is encrypted, and it has no master key: start it with --master-key");
    parts_.on_fatal(refusal);
    co_return refusal;
  }
  if (policy.mode() != KeysPolicy::OFF) {
    std::string reason = seals() ? "A rotation was requested" : "Encryption was turned on";
    co_return co_await Rotate(policy.rotation(), std::move(reason));
  }
  QR_CO_RETURN_IF_ERROR(parts_.folder->BeginUnsealing());
  parts_.on_change("Encryption was turned off, so the node decrypts its folder.");
  co_return OkStatus();
}

Task<Status> FolderKeeper::Rotate(uint64_t rotation, std::string reason) {
  QR_CO_RETURN_IF_ERROR(co_await parts_.folder->Rotate(rotation));
  parts_.on_change(StrCat(reason, ", so the node now writes with data key ",
                          seal::KeyIdText(parts_.folder->disk().current_key()), "."));
  co_return OkStatus();
}

Task<Status> FolderKeeper::SweepOnce() {
  const uint64_t files = sweep_->copied_files();
  const Status swept = co_await sweep_->Step();
  if (sweep_->copied_files() != files) problem_ = OkStatus();
  if (!swept.ok() || needs_sweep()) co_return swept;
  if (has_keyring()) {
    parts_.on_change(StrCat("All files are encrypted with data key ",
                            seal::KeyIdText(parts_.folder->disk().current_key()),
                            ", and the keyring has no other."));
  } else {
    parts_.on_change("All files are decrypted, and the keyring is deleted.");
  }
  co_return OkStatus();
}

KeysReport FolderKeeper::Report() const {
  KeysReport report;
  report.set_busy(IsBusy());
  if (report.busy()) {
    MonotonicTime progress = busy_since_.value_or(parts_.env.clock().Now());
    if (sweep_) progress = std::max(progress, sweep_->progress_at());
    report.set_stalled(parts_.env.clock().Now() - progress >= kStalledAfter);
    report.set_problem(Message(problem_));
  }
  if (parts_.folder == nullptr) return report;
  report.set_master(parts_.folder->master().Name());
  if (!has_keyring()) return report;
  const seal::Keyring& keyring = *parts_.folder->keyring();
  report.set_state(StateOf(keyring));
  report.set_master(keyring.wrapped.master);
  report.set_former_master(keyring.former_master);
  report.set_rotation(keyring.rotation);
  report.set_files_left(sweep_->files_left());
  report.set_bytes_left(sweep_->bytes_left());
  for (const seal::DataKey& key : keyring.data_keys) {
    KeysReport::DataKey* const row = report.add_data_keys();
    row->set_id(key.id);
    row->set_created_s(key.created_s);
  }
  return report;
}

}  // namespace quadraft::node
