#include "node/txn/range_service.h"

#include <algorithm>
#include <vector>

#include "core/base/mutant.h"
#include "core/privacy/selection.h"
#include "core/txn/read_patterns.h"
#include "node/txn/changes.h"
#include "store/backup/view_snapshot.h"

namespace quadraft::node {
namespace {

// This is well below the time for which the asking node waits (range_walk.cc).
constexpr Duration kBackupPauseMax = seconds(1);

// A reading of at most this many subjects begins on the event loop, because that costs less than
// two switches between threads.
constexpr size_t kSubjectsOnLoopMax = 16;

bool IsOfChanges(const proto::RangeRead& read) { return !read.patterns().empty(); }

std::string SignedTextOfRange(const proto::RangeRead& read) {
  std::string text = StrCat("range ", read.reading(), " ", read.sequence(), " ", read.bucket(), " ",
                            read.since(), " ", read.until(), " ", read.sum_only() ? 1 : 0);
  if (IsOfChanges(read))
    StrAppend(&text, " ", read.end_bucket(), read.from_nothing() ? " all " : " ", read.patterns());
  if (read.generation() != 0) text = StrCat("generation ", read.generation(), " ", text);
  return text;
}

StatusOr<store::Nesting> NestingOf(const proto::RangeRead& read) {
  store::Nesting nesting;
  privacy::TermSet terms;
  for (const std::string& encoded : read.nested()) {
    QR_ASSIGN_OR_RETURN(rdf::Term term, rdf::DecodeTerm(encoded));
    if (term.is_iri()) nesting.datatypes.push_back(term.value);
    terms.insert(std::move(term));
  }
  nesting.accepts = [terms = std::move(terms)](const rdf::Quad& quad) {
    return privacy::NestsAny(quad, terms);
  };
  return nesting;
}

// Returns the request without its buckets.
StatusOr<store::RangeReader::Request> RequestOf(const proto::RangeRead& read) {
  const bool ends_early = read.end_bucket() != 0 && read.end_bucket() <= read.bucket();
  if (read.bucket() >= kShardBucketCount || ends_early || read.since() >= read.until())
    return InvalidArgument("the read of a range names no bucket or no interval");
  store::RangeReader::Request request{
      .from = read.bucket(), .since = Timestamp(read.since()), .until = Timestamp(read.until())};
  if (!IsOfChanges(read)) return request;
  QR_ASSIGN_OR_RETURN(request.patterns, txn::DecodeReadPatterns(read.patterns()));
  request.toggles_from_zero = !read.from_nothing();
  request.to = read.end_bucket();
  if (read.nested().empty() || request.wants_toggles()) return request;
  QR_ASSIGN_OR_RETURN(store::Nesting nesting, NestingOf(read));
  request.nesting = std::make_shared<const store::Nesting>(std::move(nesting));
  return request;
}

Timestamp OldestNeededBy(const store::RangeReader::Request& request) {
  return request.wants_toggles() ? request.since : request.until;
}

bool NamesFewSubjects(const store::RangeReader::Request& request) {
  const auto has_subject = [](const txn::ReadPattern& one) { return one.subject.has_value(); };
  return request.patterns && request.patterns->size() <= kSubjectsOnLoopMax &&
         std::ranges::all_of(*request.patterns, has_subject);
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
    std::optional<store::WorkBudget::Slice> slice;
    if (budget != nullptr) slice.emplace(*budget, account);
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

  Duration Pause() const { return budget == nullptr ? Duration(0) : budget->Pause(account); }

  const store::RangeReader::Request request;
  // Only the reading of a backup has a budget. Clients wait for those of changes.
  std::shared_ptr<store::WorkBudget> budget;
  store::WorkAccount account;
  store::RangeReader reader;
  // The chunks of side tables that are still to be sent.
  std::vector<std::string> tables;
  uint32_t through;
  // Only the loop uses these two.
  uint64_t next_sequence = 0;
  bool busy = false;
};

RangeService::RangeService(Parts parts)
    : parts_(parts),
      backup_readings_(parts.env, parts.tasks, {.reads_max = kReadingsMax}),
      change_readings_(parts.env, parts.tasks, {.reads_max = kChangeReadingsMax}) {
  for (const RpcMethod method : {RpcMethod::kReadRange, RpcMethod::kReadChanges}) {
    parts_.rpc.Handle(method,
                      [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
                        proto::RangeRead read;
                        if (!read.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
                          return reply(DataLoss("the read of a range could not be decoded"));
                        parts_.tasks.Spawn(Reply(from, std::move(read), std::move(reply)));
                      });
  }
}

bool RangeService::LacksVersions(const Status& status) {
  return absl::IsFailedPrecondition(status) || OldestLeft(status).has_value();
}

Task<StatusOr<proto::RangeReadAnswer>> RangeService::Ask(NodeId node, proto::RangeRead read,
                                                         Duration timeout) {
  if (node == parts_.self) co_return co_await Answer(node, std::move(read));
  std::string text = SignedTextOfRange(read);
  const MonotonicTime deadline = parts_.env.clock().Now() + timeout;
  StatusOr<std::string> signature = co_await parts_.signatures.sign(std::move(text), deadline);
  if (!signature.ok()) co_return Unavailable(signature.status().message());
  read.set_signature(*std::move(signature));
  // An older program would ignore the patterns, so it must not know the method.
  const RpcMethod method = IsOfChanges(read) ? RpcMethod::kReadChanges : RpcMethod::kReadRange;
  auto call = [&](auto done) {
    parts_.rpc.Call(node, method, read.SerializeAsString(), timeout, std::move(done));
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
  if (read.sequence() != 0) {
    const auto* const found = (IsOfChanges(read) ? change_readings_ : backup_readings_).Renew(key);
    if (found == nullptr || found->state->busy || found->state->next_sequence != read.sequence())
      co_return Unavailable("node ", parts_.self, " has given up this reading of a range");
    co_return co_await Continue(key, found->state, read.chunk_bytes());
  }
  QR_CO_ASSIGN_OR_RETURN(store::RangeReader::Request request, RequestOf(read));
  if (!QR_MUTANT("walk-resumes-in-new-generation"))
    QR_CO_RETURN_IF_ERROR(parts_.shards.CheckGeneration(read.generation()));
  const Shards::Part& part = parts_.shards.OfBucket(read.bucket());
  const ShardRef ref = part.ref();
  request.buckets = part.buckets;
  if (parts_.shards.awaits_directory() || !part.shard->is_current() || part.shard->is_witness())
    co_return Unavailable("node ", parts_.self, " has no current replica of shard ", ref.id);
  const GroupId awaited = part.shard->group();
  const Timestamp oldest_before_wait = part.shard->state().OldestKept();
  QR_CO_RETURN_IF_ERROR(co_await AwaitWrites(ref, request));
  QR_CO_ASSIGN_OR_RETURN(const Shard* const shard, parts_.shards.Find(ref));
  // A cluster that grows gives its shard a new group under the same reference. The wait says
  // nothing about that group's replica, which may even be empty.
  if (!shard->holds_data() || shard->group() != awaited)
    co_return Unavailable("shard ", ref.id, " has left node ", parts_.self);
  const store::GraphState& state = shard->state();
  if (read.sum_only()) co_return co_await Sum(state, request.buckets, request.until);
  if (IsOfChanges(read)) {
    const Timestamp needed = OldestNeededBy(request);
    // The updates that a recovery has lost have left no toggles.
    const Timestamp recovered = LastRecoveryIn(parts_.shards.system().state().records());
    if (needed < recovered) co_return HistoryGone(needed, recovered);
    if (QR_MUTANT("horizon-checked-too-early") && needed >= oldest_before_wait)
      request.since = std::max(request.since, state.OldestKept());
    if (request.wants_toggles() && state.newest() <= request.since) {
      proto::RangeReadAnswer unchanged = AnswerAbout(request.buckets);
      unchanged.set_through(request.end());
      co_return unchanged;
    }
  }
  QR_CO_ASSIGN_OR_RETURN(std::shared_ptr<RangeRead> reading, Open(std::move(request), state));
  co_return co_await Continue(key, std::move(reading), read.chunk_bytes());
}

Task<Status> RangeService::AwaitWrites(ShardRef shard, const store::RangeReader::Request& request) {
  const MonotonicTime deadline = parts_.env.clock().Now() + kOpenTimeout;
  const Timestamp until = request.until;
  QR_CO_ASSIGN_OR_RETURN(Shard* const replica, parts_.shards.Find(shard));
  // With one shard the timestamps are log indexes, so the replica only has to reach this one.
  if (!parts_.shards.stamped()) {
    if (replica->state().newest() < until)
      QR_CO_RETURN_IF_ERROR(co_await replica->Freshen(deadline));
    if (replica->state().newest() >= until) co_return OkStatus();
    co_return Unavailable("the cluster has not reached timestamp ", until);
  }
  const bool changes = request.patterns.has_value();
  const auto locks = std::make_shared<txn::Footprint>();
  if (request.patterns && !QR_MUTANT("changes-ignore-prepared")) locks->AddReads(*request.patterns);
  if (!changes && !QR_MUTANT("increment-ignores-prepared")) locks->AddReadOfEverything();
  if ((changes && QR_MUTANT("changes-without-promise")) ||
      (!changes && QR_MUTANT("increment-without-promise"))) {
    QR_CO_RETURN_IF_ERROR(co_await replica->Freshen(deadline));
    if (replica->holds_data() && replica->state().transactions().Writers(*locks, until).empty())
      co_return OkStatus();
    co_return Unavailable("a transaction over several shards is not decided yet");
  }
  std::vector<ShardRef> asked(1, shard);
  const StatusOr<ShardViews> views = co_await TakeShardViews(
      parts_.env, parts_.shards, parts_.transactions, std::move(asked), until, locks, deadline);
  // The caller finds that the versions are gone when it opens the reading.
  co_return absl::IsFailedPrecondition(views.status()) ? OkStatus() : views.status();
}

// `state` is used only before the first wait.
Task<StatusOr<proto::RangeReadAnswer>> RangeService::Sum(const store::GraphState& state,
                                                         BucketRange buckets, Timestamp at) {
  const auto sum = std::make_shared<StatusOr<store::ContentSum>>();
  if (const std::optional<store::ContentSum> known = state.WholeContentAt(at)) {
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

// The state checks its horizon in the same turn in which it hands out its rows.
StatusOr<std::shared_ptr<RangeService::RangeRead>> RangeService::Open(
    store::RangeReader::Request request, const store::GraphState& state) const {
  const Timestamp needed = OldestNeededBy(request);
  StatusOr<store::VersionSource> source = state.VersionsBetween(needed, request.until);
  if (request.patterns && absl::IsFailedPrecondition(source.status()))
    return HistoryGone(needed, state.OldestKept());
  QR_RETURN_IF_ERROR(source.status());
  if (request.patterns) {
    source->sort.memory_bytes = std::min(source->sort.memory_bytes, kChangeSortBytes);
    return std::make_shared<RangeRead>(*std::move(source), request);
  }
  auto reading = std::make_shared<RangeRead>(*std::move(source), request);
  reading->budget = state.work_budget();
  reading->account = {store::WorkKind::kBackup, state.group()};
  QR_ASSIGN_OR_RETURN(reading->tables, store::EncodeShardTables(state.tables(), request.until));
  return reading;
}

// A reading enters its table only if its first answer is not its last.
Task<StatusOr<proto::RangeReadAnswer>> RangeService::Continue(RemoteReadKey key,
                                                              std::shared_ptr<RangeRead> reading,
                                                              uint64_t chunk_bytes) {
  const store::RangeReader::Request& request = reading->request;
  const auto answer = std::make_shared<proto::RangeReadAnswer>(AnswerAbout(request.buckets));
  const auto status = std::make_shared<Status>();
  const size_t bytes = std::min<uint64_t>(chunk_bytes, kChunkBytesMax);
  const bool first = reading->next_sequence == 0;
  Closure work = [reading, answer, status, bytes] { *status = reading->Next(bytes, answer.get()); };
  if (first && NamesFewSubjects(request)) {
    work();
  } else {
    reading->busy = true;
    for (Duration paused(0), pause = reading->Pause();
         pause > Duration(0) && paused < kBackupPauseMax; pause = reading->Pause()) {
      paused += pause;
      co_await Sleep(parts_.env.executor(), pause);
    }
    co_await RunOffloaded(parts_.env.executor(), std::move(work));
    reading->busy = false;
  }
  ++reading->next_sequence;
  auto& readings = request.patterns ? change_readings_ : backup_readings_;
  if (!status->ok() || answer->through() == request.end()) {
    readings.Drop(key);
  } else if (first) {
    if (readings.full()) readings.DropLeastRecentlyUsed();
    readings.Open(key).state = reading;
  }
  QR_CO_RETURN_IF_ERROR(*status);
  co_return std::move(*answer);
}

}  // namespace quadraft::node
