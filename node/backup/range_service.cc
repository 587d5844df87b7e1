#include "node/backup/range_service.h"

#include <algorithm>
#include <vector>

#include "core/base/mutant.h"
#include "store/backup/view_snapshot.h"
#include "store/state/range_reader.h"

namespace quadraft::node {
namespace {

std::string SignedTextOfRange(const proto::RangeRead& read) {
  return StrCat("range ", read.reading(), " ", read.sequence(), " ", read.bucket(), " ",
                read.since(), " ", read.until(), " ", read.sum_only() ? 1 : 0);
}

proto::RangeReadAnswer AnswerAbout(BucketRange buckets) {
  proto::RangeReadAnswer answer;
  answer.set_begin(buckets.begin);
  answer.set_end(buckets.end);
  return answer;
}

}  // namespace

// A worker shares this, because it may still read when the reading is dropped.
struct RangeService::RangeRead {
  RangeRead(store::VersionSource source, const store::RangeReader::Request& asked)
      : request(asked), reader(std::move(source), asked), through(asked.from) {}

  Status Next(size_t bytes, proto::RangeReadAnswer* answer) {
    if (!tables.empty()) {
      answer->set_chunk(std::move(tables.back()));
      tables.pop_back();
    } else {
      QR_ASSIGN_OR_RETURN(std::string bytes_read, reader.NextChunk(bytes));
      QR_ASSIGN_OR_RETURN(const auto parsed, store::ParseQuadChunk(bytes_read));
      const store::QuadChunk chunk = parsed.value_or(store::QuadChunk());
      const uint32_t before = std::exchange(through, chunk.through.value_or(through));
      if (through != before || chunk.writes != txn::EncodeWriteSet({}))
        answer->set_chunk(std::move(bytes_read));
    }
    answer->set_through(through);
    return OkStatus();
  }

  const store::RangeReader::Request request;
  store::RangeReader reader;
  // The chunks of side tables that are still to be sent.
  std::vector<std::string> tables;
  uint32_t through;
  // Only the loop uses these two.
  uint64_t next_sequence = 0;
  bool busy = false;
};

RangeService::RangeService(Parts parts)
    : parts_(parts), readings_(parts.env, parts.tasks, {.reads_max = kReadingsMax}) {
  parts_.rpc.Handle(RpcMethod::kReadRange,
                    [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
                      proto::RangeRead read;
                      if (!read.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
                        return reply(DataLoss("the read of a range could not be decoded"));
                      parts_.tasks.Spawn(Reply(from, std::move(read), std::move(reply)));
                    });
}

Task<StatusOr<proto::RangeReadAnswer>> RangeService::Ask(NodeId node, proto::RangeRead read,
                                                         Duration timeout) {
  if (node == parts_.self) co_return co_await Answer(node, std::move(read));
  std::string text = SignedTextOfRange(read);
  const MonotonicTime deadline = parts_.env.clock().Now() + timeout;
  StatusOr<std::string> signature = co_await parts_.signatures.sign(std::move(text), deadline);
  if (!signature.ok()) co_return Unavailable(signature.status().message());
  read.set_signature(*std::move(signature));
  auto call = [&](auto done) {
    parts_.rpc.Call(node, RpcMethod::kReadRange, read.SerializeAsString(), timeout,
                    std::move(done));
  };
  QR_CO_ASSIGN_OR_RETURN(const std::string bytes,
                         co_await Callback<StatusOr<std::string>>(std::move(call)));
  proto::RangeReadAnswer answer;
  if (!answer.ParseFromString(bytes))
    co_return DataLoss("the answer of node ", node, " could not be decoded");
  co_return answer;
}

Task<void> RangeService::Reply(NodeId from, proto::RangeRead read, RpcEndpoint::Reply reply) {
  if (!parts_.signatures.check(SignedTextOfRange(read), read.signature())) {
    co_return reply(Unavailable("node ", parts_.self,
                                " serves only reads that a node has signed; if that lasts, check ",
                                "that node ", from, " has the same --auth"));
  }
  const StatusOr<proto::RangeReadAnswer> answer = co_await Answer(from, std::move(read));
  if (!answer.ok()) co_return reply(answer.status());
  reply(answer->SerializeAsString());
}

Task<StatusOr<proto::RangeReadAnswer>> RangeService::Answer(NodeId from, proto::RangeRead read) {
  const RemoteReadKey key(from, read.reading());
  if (read.sequence() != 0) co_return co_await Continue(key, std::move(read));
  if (read.bucket() >= kShardBucketCount || read.since() >= read.until())
    co_return InvalidArgument("the read of a range names no bucket or no interval");
  const Shards::Part& part = parts_.shards.OfBucket(read.bucket());
  const ShardRef ref = part.ref();
  const BucketRange buckets = part.buckets;
  if (!parts_.shards.stamped() || !part.shard->is_current())
    co_return Unavailable("node ", parts_.self, " has no current replica of shard ", ref.id);
  const Timestamp until(read.until());
  QR_CO_RETURN_IF_ERROR(co_await AwaitWrites(ref, until));
  QR_CO_ASSIGN_OR_RETURN(const Shard* const shard, parts_.shards.Find(ref));
  if (!shard->holds_data()) co_return Unavailable("shard ", ref.id, " has left node ", parts_.self);
  if (read.sum_only()) co_return co_await Sum(shard->state(), buckets, until);
  QR_CO_RETURN_IF_ERROR(Open(key, read, shard->state(), buckets));
  co_return co_await Continue(key, std::move(read));
}

Task<Status> RangeService::AwaitWrites(ShardRef shard, Timestamp until) {
  const MonotonicTime deadline = parts_.env.clock().Now() + kOpenTimeout;
  const auto locks = std::make_shared<txn::Footprint>();
  const std::vector<txn::ReadPattern> everything(1);
  if (!QR_MUTANT("increment-ignores-prepared")) locks->AddReads(everything);
  if (QR_MUTANT("increment-without-promise")) {
    QR_CO_ASSIGN_OR_RETURN(Shard* const replica, parts_.shards.Find(shard));
    QR_CO_RETURN_IF_ERROR(co_await replica->Freshen(deadline));
    if (replica->holds_data() && replica->state().transactions().Writers(*locks, until).empty())
      co_return OkStatus();
    co_return Unavailable("a transaction over several shards is not decided yet");
  }
  std::vector<ShardRef> asked(1, shard);
  const StatusOr<ShardViews> views = co_await TakeShardViews(
      parts_.env, parts_.shards, parts_.transactions, std::move(asked), until, locks, deadline);
  co_return views.status();
}

// `state` is used only before the first wait.
Task<StatusOr<proto::RangeReadAnswer>> RangeService::Sum(const store::GraphState& state,
                                                         BucketRange buckets, Timestamp at) {
  const auto sum = std::make_shared<StatusOr<store::ContentSum>>();
  if (const std::optional<store::ContentSum> known = state.ContentAt(at)) {
    *sum = *known;
  } else {
    QR_CO_ASSIGN_OR_RETURN(store::VersionSource source,
                           state.VersionsBetween(at, store::kEndOfTime));
    Closure work = [sum, source = std::move(source), at] { *sum = store::SumAt(source, at); };
    co_await RunOffloaded(parts_.env.executor(), std::move(work));
  }
  QR_CO_ASSIGN_OR_RETURN(const store::ContentSum content, *sum);
  proto::RangeReadAnswer answer = AnswerAbout(buckets);
  answer.set_quads(content.quads);
  answer.set_digest_high(content.digest.high);
  answer.set_digest_low(content.digest.low);
  co_return answer;
}

Status RangeService::Open(RemoteReadKey key, const proto::RangeRead& read,
                          const store::GraphState& state, BucketRange buckets) {
  const Timestamp since(read.since()), until(read.until());
  QR_ASSIGN_OR_RETURN(store::VersionSource source,
                      state.VersionsBetween(since == Timestamp() ? until : since, until));
  const store::RangeReader::Request request{
      .buckets = buckets, .from = read.bucket(), .since = since, .until = until};
  auto reading = std::make_shared<RangeRead>(std::move(source), request);
  QR_ASSIGN_OR_RETURN(reading->tables, store::EncodeShardTables(state.tables(), until));
  if (readings_.full()) readings_.DropLeastRecentlyUsed();
  readings_.Open(key).state = std::move(reading);
  return OkStatus();
}

Task<StatusOr<proto::RangeReadAnswer>> RangeService::Continue(RemoteReadKey key,
                                                              proto::RangeRead read) {
  const auto* const found = readings_.Find(key);
  const std::shared_ptr<RangeRead> reading = found == nullptr ? nullptr : found->state;
  if (reading == nullptr || reading->busy || reading->next_sequence != read.sequence())
    co_return Unavailable("node ", parts_.self, " has given up this reading of a range");
  reading->busy = true;
  readings_.Renew(key);
  const BucketRange buckets = reading->request.buckets;
  const auto answer = std::make_shared<proto::RangeReadAnswer>(AnswerAbout(buckets));
  const auto status = std::make_shared<Status>();
  const size_t bytes = std::min<uint64_t>(read.chunk_bytes(), kChunkBytesMax);
  Closure work = [reading, answer, status, bytes] { *status = reading->Next(bytes, answer.get()); };
  co_await RunOffloaded(parts_.env.executor(), std::move(work));
  reading->busy = false;
  ++reading->next_sequence;
  if (!status->ok() || answer->through() == buckets.end) readings_.Drop(key);
  QR_CO_RETURN_IF_ERROR(*status);
  co_return std::move(*answer);
}

}  // namespace quadraft::node
