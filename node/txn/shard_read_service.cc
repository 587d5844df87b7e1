#include "node/txn/shard_read_service.h"

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/txn/oracle.h"
#include "node/txn/range_view.h"
#include "sparql/gather/shard_reader.h"

namespace quadraft::node {
namespace {

// The simulator delays few enough answers that a query with many of them meets its deadline.
constexpr Duration kSlowFragmentDelayMax = milliseconds(1200);
constexpr uint64_t kSlowFragmentOneIn = 32;

StatusOr<std::shared_ptr<const txn::Footprint>> LocksOf(const proto::ShardRead& read) {
  std::vector<txn::ReadPattern> patterns(read.subjects().empty() ? 1 : 0);
  for (const std::string& encoded : read.subjects()) {
    QR_ASSIGN_OR_RETURN(rdf::Term subject, rdf::DecodeTerm(encoded));
    patterns.push_back({.subject = std::move(subject)});
  }
  auto locks = std::make_shared<txn::Footprint>();
  locks->AddReads(patterns);
  return locks;
}

void CountReadSubjects(const Shards& shards, const proto::ShardRead& read, BucketRange buckets) {
  const Partitioner& partitioner = shards.partitioner();
  for (const std::string& subject : read.subjects()) {
    const uint32_t position = partitioner.PositionOfEncoded(subject);
    for (uint32_t family = 0; family < partitioner.family_count(); ++family) {
      const uint32_t bucket = partitioner.BucketAt(position, family);
      if (buckets.Contains(bucket)) shards.OfBucket(bucket).shard->CountAccess(bucket);
    }
  }
}

void SetSummary(const ShardSummary& summary, proto::ShardReadAnswer* answer) {
  answer->set_digest_high(summary.digest.high);
  answer->set_digest_low(summary.digest.low);
  answer->set_quads(summary.quads);
  answer->set_exact(summary.exact);
  answer->set_written(summary.written.value());
  answer->set_session_count(summary.sessions);
  answer->set_outcome_count(summary.outcomes);
}

// The table may change between two pages. That is harmless, because each value holds its history,
// and the reader rewinds all rows to its timestamp.
Status AddKeyedPage(const store::SideTables& tables, std::string_view request,
                    proto::ShardReadAnswer* answer) {
  if (request.empty()) return DataLoss("the read of keyed rows names no table");
  const auto id = static_cast<store::SideTableId>(request.front());
  const store::KeyedTable* const table = tables.keyed(id);
  if (table == nullptr) return FailedPrecondition("this program has no keyed table ", int{id});
  auto row = table->rows().begin();
  if (request.size() > 1) {
    QR_ASSIGN_OR_RETURN(const store::KeyedRow last, store::DecodeKeyedRow(id, request.substr(1)));
    row = table->rows().upper_bound(last.id);
  }
  size_t bytes = 0;
  for (; row != table->rows().end() && bytes < ShardReadService::kSessionPageBytes; ++row) {
    std::string encoded = store::EncodeKeyedRow(id, row->first, row->second);
    bytes += encoded.size();
    answer->add_keyed_rows(std::move(encoded));
  }
  return OkStatus();
}

}  // namespace

// A worker shares this, because it may still answer when the reading is dropped.
struct ShardReadService::OpenShard {
  OpenShard(Env& env, ShardView view, uint64_t id)
      : summary(view.summary),
        reader(std::move(view.view), id, sparql::ShardReader::kRowsPerAnswer, summary.Version()),
        answered(env) {}

  const ShardSummary summary;
  sparql::ShardReader reader;
  // A worker is using the reader.
  bool busy = false;
  // The fingerprint of the question that it answers, or whose answer has not been taken yet.
  std::optional<Hash128> question;
  StatusOr<std::string> answer;
  Signal answered;
};

std::string SignedTextOf(const proto::ShardRead& read) {
  std::string text = StrCat(static_cast<int>(read.kind()), " ", read.reading(), " ", read.shard(),
                            " ", read.first_bucket(), " ", read.end_bucket(), " ", read.timestamp(),
                            " ", read.next_session(), " ");
  return text += Fingerprint(read.body()).ToHex();
}

ShardReadService::ShardReadService(Env& env, NodeId self, Shards& shards,
                                   Transactions& transactions, RpcEndpoint& rpc, TaskScope& tasks,
                                   const ReadSignatures& signatures)
    : env_(env),
      self_(self),
      shards_(shards),
      transactions_(transactions),
      tasks_(tasks),
      signatures_(signatures),
      random_(env.random("read/reader")),
      readings_(env, tasks,
                {.reads_max = kReadingsMax,
                 .sweep_interval = [this] { return SweepInterval(); },
                 .on_drop = [this](OpenShards& dropped) { Close(dropped); }}) {
  rpc.Handle(RpcMethod::kReadShard,
             [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
               proto::ShardRead read;
               if (!read.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
                 return reply(DataLoss("the read of a shard could not be decoded"));
               tasks_.Spawn(Reply(from, std::move(read), std::move(reply)));
             });
}

ShardReadService::~ShardReadService() {
  for (const auto& [key, reading] : readings_.entries()) {
    for (const auto& [buckets, open] : reading.state) open->reader.Cancel();
  }
}

size_t ShardReadService::running_fragments() const {
  size_t running = busy_readers_;
  for (const auto& [key, reading] : readings_.entries()) {
    for (const auto& [buckets, open] : reading.state)
      running += !open->busy && open->reader.has_fragment();
  }
  return running;
}

Duration ShardReadService::SweepInterval() const {
  return shards_.has_many_nodes() ? kBriefIdleMax / 4 : kIdleMax;
}

void ShardReadService::Close(OpenShards& dropped) {
  for (auto& [buckets, open] : dropped) {
    open->reader.Cancel();
    // A paused fragment may have large tables and files to free.
    if (!open->busy && open->reader.has_fragment())
      env_.executor().Offload([paused = std::move(open)]() mutable { paused = nullptr; }, [] {});
  }
}

Task<void> ShardReadService::Reply(NodeId from, proto::ShardRead read, RpcEndpoint::Reply reply) {
  // The reader retries, since one of the two nodes may only be behind with the settings or the key.
  if (read.kind() != proto::ShardRead::RENEW &&
      !signatures_.check(SignedTextOf(read), read.signature())) {
    co_return reply(
        Unavailable("node ", self_,
                    " serves only reads that a node has signed; if that lasts, check that node ",
                    from, " has the same --auth"));
  }
  // A read without a timestamp passes no barrier, so a former member would judge it by old rights.
  if (read.kind() != proto::ShardRead::RENEW && read.timestamp() == 0 && shards_.elastic() &&
      !shards_.directory().nodes.contains(from)) {
    co_return reply(Unavailable("node ", self_, " does not know node ", from, " as a member"));
  }
  const StatusOr<proto::ShardReadAnswer> answer = co_await Answer(from, std::move(read));
  if (!answer.ok()) co_return reply(answer.status());
  reply(answer->SerializeAsString());
}

Task<StatusOr<proto::ShardReadAnswer>> ShardReadService::Answer(NodeId from,
                                                                proto::ShardRead read) {
  proto::ShardReadAnswer answer;
  answer.set_wire_version(shards_.system().wire_version());
  if (read.kind() == proto::ShardRead::RENEW) {
    Renew(from, read);
    co_return answer;
  }
  QR_CO_ASSIGN_OR_RETURN(const OpenShardPtr open, co_await Open(from, read));
  if (read.kind() == proto::ShardRead::OPEN) {
    SetSummary(open->summary, &answer);
  } else if (read.kind() == proto::ShardRead::QUESTION) {
    std::string question = std::move(*read.mutable_body());
    QR_CO_ASSIGN_OR_RETURN(*answer.mutable_body(), co_await AskReader(open, std::move(question)));
  } else {
    QR_CO_RETURN_IF_ERROR(ReadSideTable(read, &answer));
  }
  co_return answer;
}

void ShardReadService::Renew(NodeId from, const proto::ShardRead& read) {
  for (const uint64_t reading : read.released()) readings_.Drop({from, reading});
  for (const uint64_t reading : read.renewed()) readings_.Renew({from, reading});
}

Task<StatusOr<ShardReadService::OpenShardPtr>> ShardReadService::Open(
    NodeId from, const proto::ShardRead& read) {
  const RemoteReadKey key(from, read.reading());
  const BucketRange shard{read.first_bucket(), read.end_bucket()};
  if (shard.begin >= shard.end || shard.end > kShardBucketCount)
    co_return DataLoss("the read of shard ", read.shard(), " names no range of buckets");
  if (const auto* const found = readings_.Renew(key)) {
    const auto open = found->state.find(shard);
    if (open != found->state.end()) co_return open->second;
  } else if (readings_.full()) {
    co_return Unavailable("node ", self_, " serves ", kReadingsMax, " reads of other nodes");
  }
  QR_CO_ASSIGN_OR_RETURN(ShardView view, co_await ViewFor(read, shard));
  const auto open = std::make_shared<OpenShard>(env_, std::move(view), random_.Next());
  // A reading without a number has only this request.
  if (read.reading() == 0) co_return open;
  auto& reading = readings_.Open(key);
  if (shards_.has_many_nodes() && !read.subjects().empty()) reading.idle_max = kBriefIdleMax;
  co_return reading.state.try_emplace(shard, open).first->second;
}

Task<StatusOr<ShardView>> ShardReadService::ViewFor(const proto::ShardRead& read,
                                                    BucketRange buckets) {
  if (const Status gone = shards_.Find({ShardId(read.shard()), read.epoch()}).status();
      !gone.ok()) {
    // Summaries and sessions are those of a whole shard.
    if (read.kind() != proto::ShardRead::QUESTION) co_return gone;
    const Timestamp at(read.timestamp());
    if (at != Timestamp{} && at < LastRecoveryIn(shards_.system().state().records()))
      co_return FailedPrecondition("a shard was recovered, and may lack updates that the read saw");
  }
  std::vector<ShardRef> asked;
  std::vector<RangePart> parts;
  ShardViews views;
  for (const Shards::Part& part : shards_.Overlapping(buckets)) {
    if (!shards_.stamped() || !part.shard->is_current()) {
      if (shards_.elastic() && QR_MUTANT("gap-after-split"))
        co_return ShardView::Latest(shards_.system().state());
      co_return Unavailable("node ", self_, " has no current replica of shard ", part.id);
    }
    asked.push_back(part.ref());
    parts.push_back({.buckets = part.buckets});
    if (read.timestamp() != 0) continue;
    part.shard->CountRead();
    views[part.id] = ShardView::Latest(part.shard->state());
  }
  if (read.timestamp() != 0) {
    QR_CO_ASSIGN_OR_RETURN(const auto locks, LocksOf(read));
    const MonotonicTime deadline = env_.clock().Now() + kOpenTimeout;
    QR_CO_ASSIGN_OR_RETURN(views,
                           co_await TakeShardViews(env_, shards_, transactions_, asked,
                                                   Timestamp(read.timestamp()), locks, deadline));
  }
  CountReadSubjects(shards_, read, buckets);
  if (parts.size() == 1 && parts.front().buckets == buckets)
    co_return std::move(views.begin()->second);
  SIM_SOMETIMES(true, "read-of-former-shard");
  for (size_t i = 0; i < parts.size(); ++i) parts[i].view = std::move(views[asked[i].id].view);
  co_return ShardView{.view = ViewOfRange(std::move(parts), buckets, shards_.partitioner()),
                      .summary = {.exact = false}};
}

Task<StatusOr<std::string>> ShardReadService::AskReader(OpenShardPtr open, std::string question) {
  const Hash128 fingerprint = Fingerprint(question);
  if (SIM_MAYBE("shard-read-refused") || (open->busy && open->question != fingerprint))
    co_return ResourceExhausted("node ", self_, " is still answering an earlier question");
  if (std::exchange(open->question, fingerprint) != fingerprint) {
    open->busy = true;
    tasks_.Spawn(RunReader(open, std::move(question)));
  }
  if (open->busy)
    co_await open->answered.After(open->answered.count(), env_.clock().Now() + kAnswerWaitMax);
  if (open->busy || open->question != fingerprint) co_return std::string();
  open->question.reset();
  co_return std::exchange(open->answer, std::string());
}

Task<void> ShardReadService::RunReader(OpenShardPtr open, std::string question) {
  ++busy_readers_;
  if (SIM_MAYBE("slow-fragment") && random_.OneIn(kSlowFragmentOneIn))
    co_await Sleep(env_.executor(), Duration(random_.Between(0, kSlowFragmentDelayMax.count())));
  Closure work = [open, question = std::move(question),
                  limits = limits_ ? limits_() : sparql::QueryLimits()] {
    open->answer = open->reader.Answer(question, limits);
  };
  co_await RunOffloaded(env_.executor(), std::move(work));
  --busy_readers_;
  open->busy = false;
  open->answered.Notify();
}

// The open view shows that this replica has applied every outcome up to the timestamp.
Status ShardReadService::ReadSideTable(const proto::ShardRead& read,
                                       proto::ShardReadAnswer* answer) const {
  QR_ASSIGN_OR_RETURN(Shard* const shard, shards_.Find({ShardId(read.shard()), read.epoch()}));
  if (!shard->is_current()) return Unavailable("shard ", read.shard(), " has left node ", self_);
  if (read.kind() == proto::ShardRead::SESSION_ANSWER) {
    QR_ASSIGN_OR_RETURN(const txn::SessionCommand update, txn::DecodeSessionCommand(read.body()));
    const std::optional<txn::SessionResult> known = shard->sessions().FreshAnswer(update);
    if (known) answer->set_body(txn::EncodeSessionResult(*known));
    return OkStatus();
  }
  if (read.kind() == proto::ShardRead::KEYED_ROWS)
    return AddKeyedPage(shard->state().tables(), read.body(), answer);
  if (read.kind() != proto::ShardRead::SESSIONS)
    return Unimplemented("node ", self_, " knows no read of kind ", static_cast<int>(read.kind()),
                         "; upgrade it");
  const txn::SessionTable& table = shard->state().sessions();
  answer->set_session_clock_ms(table.summary().clock_ms);
  size_t bytes = 0;
  for (const LogIndex number : table.Numbers()) {
    if (number.value() < read.next_session()) continue;
    if (bytes >= kSessionPageBytes) {
      answer->set_next_session(number.value());
      break;
    }
    std::string encoded = table.Encode(number);
    bytes += encoded.size();
    answer->add_sessions(std::move(encoded));
  }
  return OkStatus();
}

}  // namespace quadraft::node
