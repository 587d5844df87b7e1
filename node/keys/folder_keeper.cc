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

FolderKeeper::FolderKeeper(const FeatureContext& context, seal::SealedFolder* folder,
                           KeyPolicy& policy)
    : context_(context), folder_(folder), policy_(policy), woken_(context_.env) {
  if (folder_ != nullptr) sweep_.emplace(context_.env, *folder_, &context.replicas.throttle());
}

bool FolderKeeper::seals() const {
  return has_keyring() && folder_->keyring()->phase != seal::Phase::kUnsealing;
}

bool FolderKeeper::Differs(const KeysPolicy& policy) const {
  if (!seals()) return policy.mode() == KeysPolicy::ON && policy.finalized();
  if (policy.mode() == KeysPolicy::OFF) return true;
  const seal::Keyring& keyring = *folder_->keyring();
  return policy.rotation() > keyring.rotation && keyring.data_keys.size() < kKeysInSweepMax;
}

Duration FolderKeeper::KeyTimeLeft() const {
  const int64_t now_s = context_.WallNow().unix_us / 1'000'000;
  const int64_t left_s = static_cast<int64_t>(folder_->rotation_due_s()) - now_s;
  // A key that was drawn while the clock was far ahead would otherwise never be rotated.
  const bool of_future = left_s > 2 * static_cast<int64_t>(seal::kKeyLifetimeSeconds);
  return seconds(of_future ? 0 : std::max<int64_t>(left_s, 0));
}

void FolderKeeper::Wake() {
  const bool has_work = policy_.outdated() || IsBusy();
  if (running_) {
    if (has_work) woken_.Notify();
  } else if (has_work || has_keyring()) {
    running_ = true;
    context_.tasks.Spawn(Run());
  }
}

Task<void> FolderKeeper::Run() {
  Env& env = context_.env;
  co_await Sleep(env.executor(), Duration(0));
  Duration delay(0);
  while (true) {
    if (!policy_.outdated() && !IsBusy()) {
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

void FolderKeeper::NoteChange(const std::string& sentence) {
  context_.env.Log(LogLevel::kInfo, sentence);
  audit::Record record;
  record.method = "ROTATE";
  record.path = "/keys";
  record.right = "keys";
  record.text = sentence;
  record.status = 200;
  context_.Audit(std::move(record));
}

void FolderKeeper::NoteResult(const Status& result) {
  if (!result.ok() && result != problem_) {
    context_.env.Log(
        LogLevel::kWarning,
        StrCat("a change of the encryption waits and will be tried again: ", Message(result)));
  }
  if (!result.ok()) problem_ = result;
}

Task<Status> FolderKeeper::Step() {
  Status followed;
  if (policy_.outdated() || Differs(policy_.Hint())) followed = co_await FollowPolicy();
  if (RotationIsDue()) {
    std::string reason = "The data key has reached its age of 90 days";
    followed.Update(co_await Rotate(0, std::move(reason)));
  }
  // Nothing more is decrypted while the cluster may want encryption again.
  if (needs_sweep() && (followed.ok() || seals())) followed.Update(co_await SweepOnce());
  co_return followed;
}

Task<Status> FolderKeeper::FollowPolicy() {
  QR_CO_ASSIGN_OR_RETURN(const KeysPolicy policy, co_await policy_.Confirm());
  if (!Differs(policy)) co_return OkStatus();
  if (folder_ == nullptr) {
    const Status refusal = FailedPrecondition(
        "its cluster is encrypted, and it has no master key: start it with --master-key");
    context_.on_fatal(refusal);
    co_return refusal;
  }
  if (policy.mode() != KeysPolicy::OFF) {
    std::string reason = seals() ? "A rotation was requested" : "Encryption was turned on";
    co_return co_await Rotate(policy.rotation(), std::move(reason));
  }
  QR_CO_RETURN_IF_ERROR(folder_->BeginUnsealing());
  NoteChange("Encryption was turned off, so the node decrypts its folder.");
  co_return OkStatus();
}

Task<Status> FolderKeeper::Rotate(uint64_t rotation, std::string reason) {
  QR_CO_RETURN_IF_ERROR(co_await folder_->Rotate(rotation));
  NoteChange(StrCat(reason, ", so the node now writes with data key ",
                    seal::KeyIdText(folder_->disk().current_key()), "."));
  co_return OkStatus();
}

Task<Status> FolderKeeper::SweepOnce() {
  const uint64_t files = sweep_->copied_files();
  const Status swept = co_await sweep_->Step();
  if (sweep_->copied_files() != files) problem_ = OkStatus();
  if (!swept.ok() || needs_sweep()) co_return swept;
  if (has_keyring()) {
    NoteChange(StrCat("All files are encrypted with data key ",
                      seal::KeyIdText(folder_->disk().current_key()),
                      ", and the keyring has no other."));
  } else {
    NoteChange("All files are decrypted, and the keyring is deleted.");
  }
  co_return OkStatus();
}

KeysReport FolderKeeper::Report() const {
  KeysReport report;
  report.set_busy(IsBusy());
  if (report.busy()) {
    MonotonicTime progress = busy_since_.value_or(context_.Now());
    if (sweep_) progress = std::max(progress, sweep_->progress_at());
    report.set_stalled(context_.Now() - progress >= kStalledAfter);
    report.set_problem(Message(problem_));
  }
  if (folder_ == nullptr) return report;
  report.set_master(folder_->master().Name());
  if (!has_keyring()) return report;
  const seal::Keyring& keyring = *folder_->keyring();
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
