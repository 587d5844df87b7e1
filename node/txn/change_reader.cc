#include "node/txn/change_reader.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/txn/read_patterns.h"
#include "node/base/parallel_steps.h"
#include "node/txn/change_sorter.h"
#include "node/txn/range_walk.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::node {
namespace {

using Batch = StatusOr<std::vector<Toggle>>;

// If one replica lacks the history, a stream waits this long for one that is restarting.
constexpr Duration kWaitForVersions = seconds(2);
// A larger chunk is decoded on a worker.
constexpr size_t kDecodedOnLoopBytesMax = 16u << 10;

void Append(std::vector<Toggle> more, std::vector<Toggle>* all) {
  all->insert(all->end(), std::make_move_iterator(more.begin()),
              std::make_move_iterator(more.end()));
}

// A chunk says whether each quad is there in the end, and its toggles alternate up to that.
Batch DecodeChunk(std::string_view bytes, Timestamp until, bool net) {
  QR_ASSIGN_OR_RETURN(const std::optional<store::QuadChunk> chunk, store::ParseQuadChunk(bytes));
  if (!chunk) return DataLoss("a replica has sent a chunk without quads");
  QR_ASSIGN_OR_RETURN(txn::WriteSet writes, txn::DecodeWriteSet(chunk->writes));
  std::vector<Toggle> toggles;
  toggles.reserve(writes.deletes.size() + writes.inserts.size());
  std::string_view encoded = chunk->toggles;
  store::Toggles times(1, until.value());
  for (const bool there : {false, true}) {
    for (rdf::Quad& quad : there ? writes.inserts : writes.deletes) {
      if (chunk->since && !store::GetToggles(&encoded, *chunk->since, &times))
        return DataLoss("a replica has sent malformed timestamps");
      if (times.empty() || (net && times.size() % 2 == 0)) continue;
      for (size_t i = 0; !net && i + 1 < times.size(); ++i)
        toggles.push_back({Timestamp(times[i]), there == ((times.size() - i) % 2 == 1), quad});
      toggles.push_back({Timestamp(times.back()), there, std::move(quad)});
    }
  }
  return toggles;
}

// Reads one range of buckets. After a break, the next replica begins the incomplete bucket anew, so
// this class drops the quads that it has already returned.
class RangeOfChanges {
 public:
  RangeOfChanges(RangeService& ranges, const ChangesRequest& request, BucketRange buckets,
                 const std::vector<txn::ReadPattern>& patterns, uint64_t generation)
      : executor_(ranges.parts().env.executor()),
        walk_(ranges, ReadOf(request, buckets, patterns),
              {.end = buckets.end,
               .shard_timeout = request.shard_timeout,
               .wait_for_versions = std::min(kWaitForVersions, request.shard_timeout),
               .generation = generation}),
        until_(request.until),
        net_(request.order == ChangeOrder::kNet) {}

  bool done() const { return walk_.done(); }
  // Holds the result of the last step, which may have no toggles.
  Batch& result() { return *result_; }

  // The step owns the range, because it may outlive its stream when the node stops.
  static Task<Status> Step(std::shared_ptr<RangeOfChanges> range) {
    const Status status = co_await range->Fetch();
    if (!status.ok()) range->result() = status;
    co_return status;
  }

 private:
  static proto::RangeRead ReadOf(const ChangesRequest& request, BucketRange buckets,
                                 const std::vector<txn::ReadPattern>& patterns) {
    proto::RangeRead read;
    read.set_bucket(buckets.begin);
    read.set_end_bucket(buckets.end);
    read.set_since(request.from_nothing ? 0 : request.since.value());
    read.set_until(request.until.value());
    read.set_from_nothing(request.from_nothing);
    read.set_patterns(txn::EncodeReadPatterns(patterns));
    for (const rdf::Term& term : request.nested) read.add_nested(rdf::EncodeTerm(term));
    return read;
  }

  Task<Status> Fetch() {
    const uint32_t before = walk_.bucket();
    QR_CO_ASSIGN_OR_RETURN(proto::RangeReadAnswer answer,
                           co_await walk_.Next(ChangeReader::kChunkBytes));
    *result_ = std::vector<Toggle>();
    const size_t bytes = answer.chunk().size();
    Closure decode = [result = result_, chunk = std::move(*answer.mutable_chunk()), until = until_,
                      net = net_] { *result = DecodeChunk(chunk, until, net); };
    if (bytes > kDecodedOnLoopBytesMax) {
      co_await RunOffloaded(executor_, std::move(decode));
    } else if (bytes > 0) {
      decode();
    }
    QR_CO_RETURN_IF_ERROR(result_->status());
    const bool inside_shard = !walk_.done() && answer.through() < answer.end();
    co_return DropRepeated(walk_.bucket() > before, inside_shard, &**result_);
  }

  // `advanced` says that the chunk has completed a bucket, and `inside_shard` that it may also have
  // begun another.
  Status DropRepeated(bool advanced, bool inside_shard, std::vector<Toggle>* toggles) {
    std::vector<Hash128> now;
    if (inside_shard) {
      for (const Toggle& toggle : *toggles) now.push_back(rdf::QuadFingerprint(toggle.quad));
    }
    repeats_ |= walk_.resumed();
    if (repeats_ && !QR_MUTANT("bucket-read-twice")) {
      if (has_forgotten_) return Unavailable("a replica has failed within a very large bucket");
      std::sort(returned_.begin(), returned_.end());
      std::erase_if(*toggles, [this](const Toggle& toggle) {
        return std::binary_search(returned_.begin(), returned_.end(),
                                  rdf::QuadFingerprint(toggle.quad));
      });
    }
    if (advanced) {
      returned_.clear();
      has_forgotten_ = repeats_ = false;
    }
    has_forgotten_ |= returned_.size() + now.size() > ChangeReader::kRememberedQuadsMax;
    if (!has_forgotten_) returned_.insert(returned_.end(), now.begin(), now.end());
    return OkStatus();
  }

  Executor& executor_;
  RangeWalk walk_;
  const Timestamp until_;
  const bool net_;
  // A worker shares this.
  const std::shared_ptr<Batch> result_ = std::make_shared<Batch>();
  // This has all returned quads of the first incomplete bucket, unless `has_forgotten_` is set.
  std::vector<Hash128> returned_;
  bool has_forgotten_ = false;
  // The present reading has begun that bucket anew.
  bool repeats_ = false;
};

class UnsortedStream : public ChangeStream {
 public:
  UnsortedStream(RangeService& ranges, ChangesRequest request)
      : ranges_(ranges), shards_(ranges.parts().shards), request_(std::move(request)) {
    const Timestamp since = request_.from_nothing ? Timestamp() : request_.since;
    if (since < request_.until) Divide(shards_.map());
  }

  Task<Batch> Next() override {
    std::vector<Toggle> toggles;
    while (toggles.empty() && !(open_.empty() && waiting_.empty())) {
      for (; !waiting_.empty() && open_.size() < ChangeReader::kRangesAtOnce;
           waiting_.pop_front()) {
        const auto& [buckets, patterns] = waiting_.front();
        open_.push_back(std::make_shared<RangeOfChanges>(
            ranges_, request_, buckets, patterns.empty() ? request_.patterns : patterns,
            generation_));
      }
      co_await StepAll();
      if (!WorstError().ok() && BeginsAnew()) continue;
      QR_CO_RETURN_IF_ERROR(WorstError());
      for (const auto& range : open_) Append(*std::move(range->result()), &toggles);
      std::erase_if(open_, [](const auto& range) { return range->done(); });
      DropReturned(&toggles);
    }
    co_return toggles;
  }

 private:
  // Reads all buckets again if the cluster has got another partitioner. Returns false if that is
  // not so, or if the stream could not tell which quads it has returned.
  bool BeginsAnew() {
    if (shards_.CheckGeneration(generation_).ok() || has_forgotten_ || request_.end_bucket != 0)
      return false;
    SIM_SOMETIMES(true, "changes-read-in-new-generation");
    std::ranges::sort(returned_);
    repeated_ = std::ssize(returned_);
    open_.clear();
    waiting_.clear();
    Divide(shards_.map());
    return true;
  }

  // All toggles of a quad come together. The stream remembers quads only while it may need them.
  void DropReturned(std::vector<Toggle>* toggles) {
    const auto is_repeated = [this](const Toggle& toggle) {
      return std::binary_search(returned_.begin(), returned_.begin() + repeated_,
                                rdf::QuadFingerprint(toggle.quad));
    };
    if (repeated_ > 0) std::erase_if(*toggles, is_repeated);
    if (toggles->empty() || (open_.empty() && waiting_.empty())) return;
    has_forgotten_ |= !shards_.directory().repartition ||
                      returned_.size() + toggles->size() > ChangeReader::kRememberedQuadsMax;
    if (has_forgotten_) return;
    for (const Toggle& toggle : *toggles) returned_.push_back(rdf::QuadFingerprint(toggle.quad));
  }

  // If all patterns name a subject, each range gets only its own. Otherwise its list stays empty.
  void Divide(const ShardMap& map) {
    generation_ = map.partitioner().generation();
    const auto has_subject = [](const txn::ReadPattern& one) { return one.subject.has_value(); };
    const bool by_subject = std::ranges::all_of(request_.patterns, has_subject);
    std::map<size_t, std::vector<txn::ReadPattern>> of_shards;
    for (const txn::ReadPattern& pattern : request_.patterns) {
      if (!by_subject && of_shards.size() == map.size()) break;
      for (const size_t position : map.PositionsOf(pattern)) {
        std::vector<txn::ReadPattern>& patterns = of_shards[position];
        if (by_subject) patterns.push_back(pattern);
      }
    }
    for (auto& [position, patterns] : of_shards) {
      BucketRange buckets = map.RangeAt(position);
      if (request_.end_bucket != 0) {
        buckets = {std::max(buckets.begin, request_.first_bucket),
                   std::min(buckets.end, request_.end_bucket)};
      }
      if (buckets.begin < buckets.end) waiting_.emplace_back(buckets, std::move(patterns));
    }
  }

  // Each range keeps its own error.
  Task<void> StepAll() {
    if (open_.size() == 1) {
      (co_await RangeOfChanges::Step(open_.front())).IgnoreError();
      co_return;
    }
    ParallelSteps steps(ranges_.parts().env, ranges_.parts().tasks);
    for (const auto& range : open_) steps.Add(RangeOfChanges::Step(range));
    (co_await steps.AwaitAll(request_.shard_timeout)).IgnoreError();
  }

  // Lost history comes first, because no retry helps. The shard with the shortest history decides.
  Status WorstError() const {
    Status worst;
    for (const auto& range : open_) {
      const Status& status = range->result().status();
      if (worst.ok() || OldestLeft(status) > OldestLeft(worst)) worst = status;
    }
    return worst;
  }

  RangeService& ranges_;
  const Shards& shards_;
  const ChangesRequest request_;
  uint64_t generation_ = 0;
  // This has all returned quads, unless `has_forgotten_` is set. The first `repeated_` are sorted,
  // and were read under an earlier partitioner.
  std::vector<Hash128> returned_;
  ptrdiff_t repeated_ = 0;
  bool has_forgotten_ = false;
  std::deque<std::pair<BucketRange, std::vector<txn::ReadPattern>>> waiting_;
  std::vector<std::shared_ptr<RangeOfChanges>> open_;
};

class SortedStream : public ChangeStream {
 public:
  SortedStream(const ChangeReader::Parts& parts, ChangesRequest request)
      : parts_(parts), env_(parts.ranges.parts().env), rest_(std::move(request)) {}

  Task<Batch> Next() override {
    while (sort_ != nullptr || rest_.since < rest_.until) {
      if (sort_ == nullptr) {
        QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> few, co_await ReadPass());
        if (sort_ == nullptr) co_return few;
      }
      Closure next = [sort = sort_] { sort->batch = sort->sorter.Next(); };
      co_await RunOffloaded(env_.executor(), std::move(next));
      if (!sort_->batch.ok() || !sort_->batch->empty()) co_return std::move(sort_->batch);
      rest_.since = sort_->sorter.complete_through();
      sort_ = nullptr;
    }
    co_return std::vector<Toggle>();
  }

 private:
  // A worker shares this. It holds ChangeReader::kSortBytes of the pool.
  struct Sort {
    Sort(std::shared_ptr<sparql::MemoryPool> pool, const store::SnapshotSortOptions& options,
         const ChangesRequest& request)
        : memory(std::move(pool)), sorter(options, request.since, request.until) {}
    Sort(const Sort&) = delete;
    Sort& operator=(const Sort&) = delete;
    ~Sort() { memory->Give(bytes); }

    const std::shared_ptr<sparql::MemoryPool> memory;
    size_t bytes = 0;
    ChangeSorter sorter;
    Batch batch;
  };

  // Reads all that is left. Returns it sorted if it is little, and otherwise sets `sort_`.
  Task<Batch> ReadPass() {
    UnsortedStream unsorted(parts_.ranges, rest_);
    std::vector<Toggle> few;
    size_t bytes = 0;
    while (few.size() <= ChangeReader::kSortedOnLoopMax && bytes <= ChangeSorter::kBatchBytes) {
      QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> more, co_await unsorted.Next());
      if (more.empty()) {
        if (!QR_MUTANT("round-emits-by-shard")) std::ranges::stable_sort(few, {}, &Toggle::at);
        rest_.since = rest_.until;
        co_return few;
      }
      for (const Toggle& toggle : more) bytes += toggle.quad.object.value.size();
      Append(std::move(more), &few);
    }
    QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Sort> sort, NewSort());
    for (sort->batch = std::move(few); !sort->batch->empty();) {
      Closure add = [sort] { sort->sorter.Add(*sort->batch); };
      co_await RunOffloaded(env_.executor(), std::move(add));
      QR_CO_ASSIGN_OR_RETURN(sort->batch, co_await unsorted.Next());
    }
    Closure finish = [sort] {
      if (const Status status = sort->sorter.Finish(); !status.ok()) sort->batch = status;
    };
    co_await RunOffloaded(env_.executor(), std::move(finish));
    if (sort->batch.ok()) sort_ = sort;
    co_return std::move(sort->batch);
  }

  StatusOr<std::shared_ptr<Sort>> NewSort() {
    // A node with little memory gives a sort an eighth of it.
    const size_t bytes = std::min(ChangeReader::kSortBytes, parts_.memory->bytes_max() / 8);
    const store::SnapshotSortOptions options{.memory_bytes = bytes / 2,
                                             .disk = &env_.disk(),
                                             .file_number = env_.random("changes/sort").Next()};
    auto sort = std::make_shared<Sort>(parts_.memory, options, rest_);
    if (!parts_.memory->Take(bytes))
      return ResourceExhausted("this node has no memory left to sort changes; retry later");
    sort->bytes = bytes;
    return sort;
  }

  const ChangeReader::Parts& parts_;
  Env& env_;
  // The stream has returned all toggles up to `rest_.since`.
  ChangesRequest rest_;
  std::shared_ptr<Sort> sort_;
};

}  // namespace

Task<StatusOr<Timestamp>> ChangeReader::Now(MonotonicTime deadline) {
  ReadRequest nothing{.deadline = deadline};
  QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot snapshot,
                         co_await parts_.snapshots.Take(std::move(nothing)));
  co_return snapshot.at;
}

std::unique_ptr<ChangeStream> ChangeReader::Read(ChangesRequest request) {
  if (request.order == ChangeOrder::kByTimestamp && !request.from_nothing)
    return std::make_unique<SortedStream>(parts_, std::move(request));
  return std::make_unique<UnsortedStream>(parts_.ranges, std::move(request));
}

}  // namespace quadraft::node
