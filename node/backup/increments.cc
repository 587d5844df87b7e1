#include "node/backup/increments.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "node/backup/portable_records.h"
#include "node/backup/whole_content.h"
#include "node/shard/restore_mark.h"
#include "node/txn/range_walk.h"
#include "store/backup/view_snapshot.h"

namespace quadraft::node {
namespace {

constexpr Duration kRangeRetryDelay = milliseconds(20), kCloseAttemptTimeout = seconds(1);
// A running backup makes sure of its hold this often.
constexpr Duration kHoldCheckInterval = seconds(10);

proto::RangeRead BackupRead(uint32_t bucket, Timestamp since, Timestamp until) {
  proto::RangeRead read;
  read.set_bucket(bucket);
  read.set_since(since.value());
  read.set_until(until.value());
  return read;
}

Status PartitionerChangedDuringBackup() {
  return NotFound("the partitioner was changed while this backup ran, so it must begin anew");
}

// The client of a backup begins anew after NotFound.
Status AsBackupError(uint32_t bucket, const Status& status) {
  if (!RangeService::LacksVersions(status)) return status;
  return NotFound("no replica of bucket ", bucket, " helps: ", status.message());
}

}  // namespace

class Increments::Reader : public BackupSource {
 public:
  Reader(Increments& owner, const Request& request)
      : owner_(owner),
        since_(request.since),
        until_(request.until),
        walk_(owner.ranges_, BackupRead(request.bucket, since_, until_),
              {.shard_timeout = kShardTimeout, .copies_without_versions = true}) {}

  LogIndex index() const override { return LogIndex(until_.value()); }
  RaftTerm term() const override { return RaftTerm{1}; }
  double share_read() const override {
    return static_cast<double>(walk_.bucket()) / kShardBucketCount;
  }

  void BeginWith(std::vector<std::string> chunks) { first_chunks_ = std::move(chunks); }

  // A backup without a hold usually succeeds too, so a failure only gets a line in the log.
  Task<void> KeepHold() {
    if (now() < next_hold_) co_return;
    next_hold_ = now() + kHoldCheckInterval;
    const Timestamp from = since_ == Timestamp() ? until_ : since_;
    const Status held = co_await owner_.holds_.Hold(from);
    if (!held.ok())
      owner_.env_.Log(LogLevel::kWarning, StrCat("a backup holds no versions: ", Message(held)));
  }

  Task<StatusOr<store::IncrementHead>> CountShards() {
    QR_CO_ASSIGN_OR_RETURN(const store::ContentSum content,
                           co_await WholeContentAt(owner_.ranges_, until_));
    store::IncrementHead head{.since = since_, .quads = content.quads, .digest = content.digest};
    head.partitioner = owner_.shards_.partitioner().encoded();
    co_return head;
  }

  // While a replica sorts, its answers are empty. They are not passed on.
  Task<StatusOr<std::string>> NextChunk(size_t bytes) override {
    if (!first_chunks_.empty()) {
      std::string chunk = std::move(first_chunks_.back());
      first_chunks_.pop_back();
      co_return chunk;
    }
    while (!walk_.done()) {
      co_await KeepHold();
      RangeWalk::Answer answer = co_await walk_.Next(bytes);
      if (!answer.ok() && walk_.outdated()) co_return PartitionerChangedDuringBackup();
      if (!answer.ok()) co_return AsBackupError(walk_.bucket(), answer.status());
      if (!answer->chunk().empty()) co_return std::move(*answer->mutable_chunk());
    }
    co_return std::string();
  }

 private:
  MonotonicTime now() const { return owner_.env_.clock().Now(); }

  Increments& owner_;
  const Timestamp since_, until_;
  RangeWalk walk_;
  std::vector<std::string> first_chunks_;
  MonotonicTime next_hold_ = MonotonicTime::min();
};

Increments::Increments(const Parts& parts)
    : env_(parts.ranges.parts().env),
      shards_(parts.ranges.parts().shards),
      transactions_(parts.ranges.parts().transactions),
      oracle_(parts.oracle),
      ranges_(parts.ranges),
      holds_(parts.holds),
      kinds_(parts.kinds) {}

Task<StatusOr<store::BackupTime>> Increments::CloseTimestamp(MonotonicTime deadline) {
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await oracle_.AllocateTimestamp(deadline));
    std::vector<ShardRef> all;
    for (const Shards::Part& part : shards_.all()) all.push_back(part.ref());
    const MonotonicTime until = std::min(deadline, env_.clock().Now() + kCloseAttemptTimeout);
    Status closed;
    if (!QR_MUTANT("increment-without-promise"))
      closed = (co_await transactions_.read_indexes().Ask(all, at, until)).status();
    if (closed.ok())
      co_return store::BackupTime{env_.clock().WallNow().unix_us / 1000, LogIndex(at.value())};
    for (const ShardRef shard : all) QR_CO_RETURN_IF_ERROR(shards_.CheckMajority(shard.id));
    if (env_.clock().Now() >= deadline) co_return Unavailable(closed.message());
    co_await Sleep(env_.executor(), kRangeRetryDelay);
  }
}

Task<StatusOr<store::SideTables>> Increments::PortableTables(Timestamp since) {
  QR_CO_RETURN_IF_ERROR(co_await shards_.system().Freshen(env_.clock().Now() + kShardTimeout));
  store::SideTables tables = shards_.system().state().tables().OwnedBy(store::TableOwner::kGroup);
  txn::RecordTable& records = tables.records();
  QR_CO_RETURN_IF_ERROR(CheckNotRestoring(records));
  std::vector<txn::RecordChange> changes = RemovalsOfUnportable(records, kinds_);
  std::erase_if(changes, [since](const txn::RecordChange& removal) {
    return since != Timestamp() && removal.name.starts_with(kRecordVersions) &&
           removal.name >= RecordVersionName(since, "");
  });
  // This tells a restore that every later change of the records leaves a version or a gap.
  if (shards_.system().formats() >= kFormatsWithRecordVersions)
    changes.push_back({RecordVersionName(Timestamp(), ""), ""});
  if (!changes.empty()) QR_CO_RETURN_IF_ERROR(records.Apply(changes));
  co_return tables;
}

Task<StatusOr<Increments::Stream>> Increments::Open(Request request) {
  QR_CO_ASSIGN_OR_RETURN(const store::BackupTime time,
                         co_await CloseTimestamp(env_.clock().Now() + kShardTimeout));
  const Timestamp now(time.index.value());
  QR_CO_ASSIGN_OR_RETURN(const store::SideTables tables, co_await PortableTables(request.since));
  // Closing a timestamp that the oracle has not given yet would hide later writes from reads.
  if (request.until > now)
    co_return InvalidArgument("until: the cluster has not reached timestamp ", request.until);
  // What was read before a shard was recovered may have updates that the shard has lost.
  const Timestamp recovered = LastRecoveryIn(shards_.system().state().records());
  if (request.until != Timestamp() && request.until <= recovered)
    co_return NotFound("a shard was recovered while this backup ran, so it must begin anew");
  if (request.until != Timestamp() && request.until <= shards_.directory().generation_after)
    co_return PartitionerChangedDuringBackup();
  if (request.until != Timestamp())
    co_return Stream{.chunks = std::make_shared<Reader>(*this, request)};
  request.until = now;
  if (request.since >= now || request.since <= recovered) request.since = Timestamp();
  const auto reader = std::make_shared<Reader>(*this, request);
  co_await reader->KeepHold();
  const StatusOr<store::IncrementHead> head = co_await reader->CountShards();
  if (!head.ok()) co_return Unavailable(head.status().message());
  uint64_t number = 0;
  reader->BeginWith(store::EncodeTableChunks(tables, &number));
  co_return Stream{.time = time, .head = *head, .chunks = reader};
}

}  // namespace quadraft::node
