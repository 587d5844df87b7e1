#include "tools/cli/backup/increment_archive.h"

#include <algorithm>

#include "node/backup/version_holds.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/backup/create.h"
#include "tools/cli/backup/stream_reader.h"

namespace quadraft::cli {
namespace {

constexpr Duration kIncrementPollInterval = milliseconds(50);
constexpr Duration kIncrementRetryPause = milliseconds(500);
// A node sends a time at least once in three seconds. An increment pauses while a shard is sorted.
constexpr Duration kTimesSilenceMax = seconds(4), kIncrementSilenceMax = seconds(300);
// The replicas still hold the versions of an increment that is younger than this.
constexpr int64_t kHeldForMs =
    (node::VersionHolds::kLease - node::VersionHolds::kRenewAfter) / milliseconds(1);

// The command that has stored the first piece owns the increment's name. If a later piece is there
// already, it comes from an attempt of that command whose answer was lost, and may end elsewhere.
Task<Status> StoreIncrementPiece(BackupStore& store, const std::string& name,
                                 const store::IncrementMaker::Piece& piece) {
  const Status stored = co_await store.PutNew(name, piece.bytes);
  if (!absl::IsAlreadyExists(stored) || piece.number == 0) co_return stored;
  QR_CO_RETURN_IF_ERROR(co_await store.Remove(name));
  co_return co_await store.PutNew(name, piece.bytes);
}

}  // namespace

void IncrementArchive::Start() {
  started_ = true;
  following_.Spawn(FollowTimes());
  taking_.Spawn(TakeIncrements());
}

void IncrementArchive::Report(const Status& status) {
  const std::string message = Message(status);
  // The lines after the first are general advice, which would read like a failed backup.
  if (std::exchange(said_, message) != message && !status.ok())
    say_(StrCat("increments: ", message.substr(0, message.find('\n'))));
}

Task<void> IncrementArchive::FollowTimes() {
  for (size_t source = 0;; ++source) {
    std::string unread;
    const StreamConsumer consumer{
        .feed = [&](std::string_view bytes) { return TakeTimes(bytes, &unread); },
        .poll_interval = kIncrementPollInterval,
        .silence_max = kTimesSilenceMax};
    const Status ended = co_await ReadBackupStream(env_, endpoints_[source % endpoints_.size()],
                                                   "/backup/times", "", consumer);
    if (!supported_) Report(ended);
    // Another node takes over at once, so that the times have no gap.
    if ((source + 1) % endpoints_.size() != 0) continue;
    const bool waits_for_upgrade = !supported_ && absl::IsUnimplemented(ended);
    const Duration pause = waits_for_upgrade ? kInterval : kIncrementRetryPause;
    co_await Sleep(env_.executor(), pause);
  }
}

Status IncrementArchive::TakeTimes(std::string_view bytes, std::string* unread) {
  *unread += bytes;
  std::string_view rest = *unread;
  while (true) {
    store::BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&rest, &record));
    if (!whole) break;
    if (record.kind != store::BackupRecordKind::kTime) return DataLoss("a node sends no times");
    QR_ASSIGN_OR_RETURN(const store::BackupTime time, store::DecodeBackupTime(record.bytes));
    if (times_.size() == kTimesMax) times_.pop_front();
    times_.push_back(time);
    supported_ = true;
  }
  unread->erase(0, unread->size() - rest.size());
  return OkStatus();
}

Task<void> IncrementArchive::TakeIncrements() {
  while (!supported_) co_await Sleep(env_.executor(), kIncrementPollInterval);
  while (true) {
    const MonotonicTime next = env_.clock().Now() + kInterval;
    const Status taken = co_await TakeIncrement(/*even_if_empty=*/false);
    Report(taken);
    // A failure is repeated at once on each of the other nodes.
    const bool hurries = !taken.ok() && source_ % endpoints_.size() != 0;
    const Duration left = hurries ? Duration(0) : next - env_.clock().Now();
    co_await Sleep(env_.executor(), std::max(left, kIncrementRetryPause));
  }
}

// A young archive goes on where it ended. Otherwise its history may be gone, and the archive begins
// at the backup that the schedule takes first, so that no shard is copied twice.
Task<Status> IncrementArchive::ChooseStart() {
  const bool backup_was_tried = backup_was_tried_;
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store_));
  const Backup* const last = catalog.LastWhole();
  const BackupEnd backup = last == nullptr ? BackupEnd() : last->end.value_or(BackupEnd());
  if (!backup.by_ranges) {
    if (backup_was_tried && !std::exchange(has_lacked_backup_, true)) wants_backup_ = true;
    co_return OkStatus();
  }
  cluster_ = backup.cluster;
  const IncrementId end = catalog.LastIncrement().value_or(IncrementId());
  const bool young = env_.clock().WallNow().unix_us / 1000 - end.unix_ms < kHeldForMs;
  Timestamp start;
  if (young && Timestamp(end.until) > refused_) {
    start = Timestamp(end.until);
  } else if (backup_was_tried) {
    start = Timestamp(std::max(end.until, backup.index));
  }
  if (start > refused_) since_ = start;
  // The backup that was asked for has failed.
  if (since_ == Timestamp() && refused_ != Timestamp()) wants_backup_ = true;
  co_return OkStatus();
}

// The cluster answers with a full backup if it cannot build upon `since_`.
Status IncrementArchive::GiveUpStart() {
  refused_ = std::exchange(since_, Timestamp());
  unfinished_.reset();
  wants_backup_ = true;
  return FailedPrecondition("the cluster cannot go on from index ", refused_,
                            ", because a shard was recovered since or it is another cluster; "
                            "increments resume after the next full backup");
}

Task<Status> IncrementArchive::TakeIncrement(bool even_if_empty) {
  if (since_ == Timestamp()) QR_CO_RETURN_IF_ERROR(co_await ChooseStart());
  if (since_ == Timestamp()) co_return OkStatus();
  const auto times = [this] { return std::vector(times_.begin(), times_.end()); };
  if (!unfinished_ || !unfinished_->can_resume()) next_piece_ = 0;
  store::IncrementMaker maker({.cluster = cluster_,
                               .since = since_,
                               .next_piece = next_piece_,
                               .stored = unfinished_,
                               .times = times});
  const auto feed = [this, &maker](std::string_view bytes) {
    QR_RETURN_IF_ERROR(maker.Feed(bytes));
    if (!maker.progress() || maker.progress()->head.since != Timestamp()) return OkStatus();
    return GiveUpStart();
  };
  const StreamConsumer consumer{.feed = feed,
                                .has_pieces = [&maker] { return maker.has_pieces(); },
                                .store = [&] { return StorePieces(maker, even_if_empty); },
                                .poll_interval = kIncrementPollInterval,
                                .silence_max = kIncrementSilenceMax};
  const std::string source = endpoints_[source_ % endpoints_.size()];
  Status read = co_await ReadBackupStream(env_, source, "/backup/ranges", maker.Query(), consumer);
  if (read.ok() && !maker.complete()) read = Unavailable("the stream of ", source, " ended early");
  if (absl::IsNotFound(read)) unfinished_.reset();
  if (!read.ok()) ++source_;
  co_return read;
}

Task<Status> IncrementArchive::StorePieces(store::IncrementMaker& maker, bool even_if_empty) {
  while (std::optional<store::IncrementMaker::Piece> piece = maker.Take()) {
    const store::IncrementProgress progress = piece->progress;
    if (progress.head.since != since_) co_return OkStatus();
    const LogIndex until = progress.stream.index;
    const bool empty = piece->number == 0 && progress.complete() && !maker.has_quads() &&
                       !progress.has_gap && maker.tables_digest() == tables_digest_;
    const bool stores = even_if_empty || !empty;
    const IncrementId id{until.value(), since_.value(), progress.stream.unix_ms};
    const std::string name =
        IncrementPieceName(id, piece->number, progress.complete(), progress.has_gap);
    if (stores) QR_CO_RETURN_IF_ERROR(co_await StoreIncrementPiece(store_, name, *piece));
    unfinished_ = progress;
    next_piece_ = piece->number + 1;
    if (!progress.complete()) continue;
    unfinished_.reset();
    tables_digest_ = maker.tables_digest();
    std::erase_if(times_, [until](const store::BackupTime& time) { return time.index <= until; });
    if (stores) {
      since_ = Timestamp(until.value());
    } else {
      // The next increment then shows that nothing was written up to here.
      times_.push_front({progress.stream.unix_ms, until});
    }
    if (progress.has_gap) {
      say_(StrCat("increments: some shards had no history from index ", id.since, " on and were ",
                  "copied whole, so no moment between it and index ", until, " can be restored"));
    }
  }
  co_return OkStatus();
}

Task<void> IncrementArchive::TakeLastIncrement(std::optional<Status>* result) {
  for (size_t failures = 0;;) {
    // An increment that is resumed ends before the present.
    const bool resumes = unfinished_.has_value();
    const Status taken = co_await TakeIncrement(/*even_if_empty=*/true);
    if (taken.ok() && !resumes) break;
    Report(taken);
    if (taken.ok() || ++failures % endpoints_.size() != 0) continue;
    const Catalog none;
    const StatusOr<BackupSources> answering = co_await SourcesOf(env_, endpoints_, none);
    if (!answering.ok()) {
      *result = answering.status();
      co_return;
    }
    co_await Sleep(env_.executor(), kIncrementRetryPause);
  }
  *result = OkStatus();
}

Task<Status> IncrementArchive::Drain(MonotonicTime deadline) {
  if (!started_ || !supported_) co_return OkStatus();
  taking_.DestroyAll();
  std::optional<Status> result;
  taking_.Spawn(TakeLastIncrement(&result));
  while (!result && env_.clock().Now() < deadline)
    co_await Sleep(env_.executor(), kIncrementPollInterval);
  taking_.DestroyAll();
  if (!result)
    co_return DeadlineExceeded("the updates above index ", since_,
                               " could not be archived in time");
  if (since_ == Timestamp() && refused_ != Timestamp()) {
    co_return FailedPrecondition("the updates above index ", refused_,
                                 " are not archived; `quadraft backup create` stores them");
  }
  if (since_ != Timestamp()) {
    Report(*result);
    say_(StrCat("increments: archived up to index ", since_,
                result->ok() ? "" : "; no node sends more, so later updates may exist"));
  }
  co_return OkStatus();
}

}  // namespace quadraft::cli
