#include "node/backup/increments.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/backup/portable_records.h"
#include "node/shard/restore_mark.h"
#include "store/backup/view_snapshot.h"

namespace quadraft::node {
namespace {

// A replica gets this long for a request. The time doubles whenever that was not enough.
constexpr Duration kFirstRangeTimeout = seconds(2), kRangeTimeoutMax = seconds(16);
constexpr Duration kRangeRetryDelay = milliseconds(20), kCloseAttemptTimeout = seconds(1);
// A running backup makes sure of its hold this often.
constexpr Duration kHoldCheckInterval = seconds(10);
// The shards are counted anew after a merge, and the backup fails after this many merges.
constexpr int kRecountsMax = 16;

}  // namespace

// Reads the buckets in ascending order, each from any replica of the shard that has it then.
class Increments::Reader : public BackupSource {
 public:
  Reader(Increments& owner, const Request& request)
      : owner_(owner), since_(request.since), until_(request.until), bucket_(request.bucket) {}

  LogIndex index() const override { return LogIndex(until_.value()); }
  RaftTerm term() const override { return RaftTerm{1}; }
  double share_read() const override { return static_cast<double>(bucket_) / kShardBucketCount; }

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
    store::IncrementHead head{.since = since_};
    int recounts = 0;
    for (uint32_t bucket = 0; bucket < kShardBucketCount;) {
      proto::RangeRead read = ReadFrom(bucket, Timestamp());
      read.set_sum_only(true);
      QR_CO_ASSIGN_OR_RETURN(const proto::RangeReadAnswer shard, co_await AskAny(std::move(read)));
      if (shard.begin() != bucket) {
        if (++recounts > kRecountsMax) co_return Unavailable("the shards keep merging");
        head = {.since = since_};
        bucket = 0;
        continue;
      }
      head.quads += shard.quads();
      head.digest.Add({shard.digest_high(), shard.digest_low()});
      bucket = shard.end();
    }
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
    while (bucket_ < kShardBucketCount) {
      co_await KeepHold();
      QR_CO_ASSIGN_OR_RETURN(proto::RangeReadAnswer answer, co_await NextAnswer(bytes));
      if (answer.through() < bucket_ || answer.through() > answer.end())
        co_return DataLoss("node ", node_, " does not go on at bucket ", bucket_);
      if (answer.through() > bucket_) breaks_ = 0;
      bucket_ = answer.through();
      is_open_ = bucket_ < answer.end();
      if (!answer.chunk().empty()) co_return std::move(*answer.mutable_chunk());
    }
    co_return std::string();
  }

 private:
  // So many readings in a row may break off within one bucket.
  static constexpr int kBreaksMax = 16;
  using Answer = StatusOr<proto::RangeReadAnswer>;

  MonotonicTime now() const { return owner_.env_.clock().Now(); }

  proto::RangeRead ReadFrom(uint32_t bucket, Timestamp since) const {
    proto::RangeRead read;
    read.set_bucket(bucket);
    read.set_since(since.value());
    read.set_until(until_.value());
    return read;
  }

  Task<Answer> NextAnswer(size_t bytes) {
    if (is_open_) {
      open_.set_sequence(open_.sequence() + 1);
      open_.set_chunk_bytes(bytes);
      Answer answer = co_await Ask(node_, open_);
      if (answer.ok() || absl::IsAborted(answer.status())) co_return answer;
      SIM_SOMETIMES(true, "backup-range-resumed");
      if (++breaks_ > kBreaksMax) co_return GiveUp(bucket_, answer.status());
    }
    proto::RangeRead read = ReadFrom(bucket_, since_);
    read.set_chunk_bytes(bytes);
    Answer answer = co_await AskAny(read);
    if (!absl::IsNotFound(answer.status()) || since_ == Timestamp()) co_return answer;
    SIM_SOMETIMES(true, "backup-range-copied");
    read.set_since(0);
    co_return co_await AskAny(std::move(read));
  }

  // Begins a reading on some replica. Returns NotFound if those that answer lack the versions.
  Task<Answer> AskAny(proto::RangeRead read) {
    const MonotonicTime deadline = now() + kShardTimeout;
    Status last = Unavailable("no node holds it");
    while (true) {
      const std::vector<NodeId> nodes = ReplicasOf(read.bucket());
      Status too_old;
      for (const NodeId node : nodes) {
        read.set_reading(owner_.env_.random("backup/reading").Next());
        Answer answer = co_await Ask(node, read);
        if (answer.ok()) {
          node_ = node;
          open_ = std::move(read);
          co_return answer;
        }
        if (absl::IsAborted(answer.status())) co_return answer;
        last = answer.status();
        if (absl::IsFailedPrecondition(last)) too_old = last;
      }
      if (!too_old.ok())
        co_return NotFound("no replica of bucket ", read.bucket(), " helps: ", too_old.message());
      const Status majority = owner_.shards_.CheckMajority(ShardOf(read.bucket()).id);
      if (!majority.ok()) co_return majority;
      if (now() >= deadline) co_return GiveUp(read.bucket(), last);
      co_await Sleep(owner_.env_.executor(), kRangeRetryDelay);
    }
  }

  Task<Answer> Ask(NodeId node, proto::RangeRead read) {
    const uint32_t bucket = read.bucket();
    const Duration timeout = TimeoutOf(node);
    Answer answer = co_await owner_.ranges_.Ask(node, std::move(read), timeout);
    if (absl::IsDeadlineExceeded(answer.status()))
      timeouts_[node] = std::min(2 * timeout, kRangeTimeoutMax);
    if (!answer.ok()) co_return answer;
    if (answer->begin() > bucket || answer->end() <= bucket || answer->end() > kShardBucketCount)
      co_return DataLoss("node ", node, " answers about a shard without bucket ", bucket);
    co_return answer;
  }

  Duration TimeoutOf(NodeId node) const {
    const auto found = timeouts_.find(node);
    return found == timeouts_.end() ? kFirstRangeTimeout : found->second;
  }

  const Shards::Part& ShardOf(uint32_t bucket) const { return owner_.shards_.OfBucket(bucket); }

  // This node comes first, then the followers, and last the nodes that have not answered in time.
  std::vector<NodeId> ReplicasOf(uint32_t bucket) const {
    const Shard& shard = *ShardOf(bucket).shard;
    std::vector<NodeId> nodes = shard.Holders();
    if (nodes.empty() && shard.leader()) nodes.push_back(shard.leader().value_or(NodeId()));
    std::erase(nodes, owner_.self_);
    std::ranges::stable_sort(
        nodes, {}, [&](NodeId node) { return std::pair(TimeoutOf(node), node == shard.leader()); });
    if (shard.is_current())
      nodes.insert(shard.serves_own_reads() ? nodes.begin() : nodes.end(), owner_.self_);
    return nodes;
  }

  Status GiveUp(uint32_t bucket, const Status& last) const {
    return Unavailable("no replica of shard ", ShardOf(bucket).id, " could be read (",
                       last.message(), ")");
  }

  Increments& owner_;
  const Timestamp since_, until_;
  // All lower buckets are complete.
  uint32_t bucket_;
  std::vector<std::string> first_chunks_;
  MonotonicTime next_hold_ = MonotonicTime::min();
  // If `is_open_` is set, `node_` keeps the reading whose last request was `open_`.
  bool is_open_ = false;
  NodeId node_;
  proto::RangeRead open_;
  int breaks_ = 0;
  std::map<NodeId, Duration> timeouts_;
};

Increments::Increments(const Parts& parts)
    : env_(parts.reads.env),
      self_(parts.reads.self),
      shards_(parts.reads.shards),
      transactions_(parts.reads.transactions),
      oracle_(parts.oracle),
      ranges_(parts.reads),
      holds_(env_, shards_.system().state().records(), parts.metadata, parts.reads.tasks,
             parts.hold_expired) {}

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

Task<StatusOr<store::SideTables>> Increments::PortableTables() {
  QR_CO_RETURN_IF_ERROR(co_await shards_.system().Freshen(env_.clock().Now() + kShardTimeout));
  store::SideTables tables = shards_.system().state().tables().OwnedBy(store::TableOwner::kGroup);
  txn::RecordTable& records = tables.records();
  QR_CO_RETURN_IF_ERROR(CheckNotRestoring(records));
  if (const auto removals = RemovalsOfUnportable(records); !removals.empty())
    QR_CO_RETURN_IF_ERROR(records.Apply(removals));
  co_return tables;
}

Task<StatusOr<Increments::Stream>> Increments::Open(Request request) {
  QR_CO_ASSIGN_OR_RETURN(const store::BackupTime time,
                         co_await CloseTimestamp(env_.clock().Now() + kShardTimeout));
  const Timestamp now(time.index.value());
  QR_CO_ASSIGN_OR_RETURN(const store::SideTables tables, co_await PortableTables());
  // Closing a timestamp that the oracle has not given yet would hide later writes from reads.
  if (request.until > now)
    co_return InvalidArgument("until: the cluster has not reached timestamp ", request.until);
  // What was read before a shard was recovered may have updates that the shard has lost.
  const Timestamp recovered = LastRecoveryIn(shards_.system().state().records());
  if (request.until != Timestamp() && request.until <= recovered)
    co_return NotFound("a shard was recovered while this backup ran, so it must begin anew");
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
