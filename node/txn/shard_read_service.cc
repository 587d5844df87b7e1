#include "node/txn/shard_read_service.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/task_group.h"
#include "node/txn/oracle.h"
#include "node/txn/range_view.h"
#include "sparql/distributed/join_site.h"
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

// Returns a timestamp that no write in the views of a site's shards is above.
Timestamp NewestWriteOfParts(const Shards& shards, const proto::ShardRead& read) {
  Timestamp newest;
  for (const proto::ShardRead& asked : read.parts()) {
    const BucketRange buckets{asked.first_bucket(), asked.end_bucket()};
    if (buckets.begin >= buckets.end || buckets.end > kShardBucketCount) continue;
    for (const Shards::Part& part : shards.Overlapping(buckets)) {
      if (part.shard->holds_data()) newest = std::max(newest, part.shard->state().newest());
    }
  }
  return newest;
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
  OpenShard(Env& env, ShardView shown, uint64_t id, std::optional<Hash128> version)
      : summary(shown.summary),
        view(std::move(shown.view)),
        reader(view, id, sparql::ShardReader::kRowsPerAnswer, version),
        answered(env) {}

  void Cancel() {
    reader.Cancel();
    if (join != nullptr) join->Cancel();
  }

  const ShardSummary summary;
  const std::shared_ptr<const store::ReadView> view;
  sparql::ShardReader reader;
  // If this is set, it answers instead of the reader.
  std::shared_ptr<sparql::JoinSite> join;
  uint64_t join_number = 0;
  // A worker is using the reader.
  bool busy = false;
  // The fingerprint of the question that it answers, or whose answer has not been taken yet.
  std::optional<Hash128> question;
  StatusOr<std::string> answer;
  Signal answered;
};

struct ShardReadService::OpeningSite {
  std::vector<OpenShardPtr> shards;
  TaskGroup openings;
};

std::string SignedTextOf(const proto::ShardRead& read) {
  std::string text = StrCat(static_cast<int>(read.kind()), " ", read.reading(), " ", read.shard(),
                            " ", read.first_bucket(), " ", read.end_bucket(), " ", read.timestamp(),
                            " ", read.next_session(), " ");
  if (read.kind() >= proto::ShardRead::SITE_QUESTION) {
    StrAppend(&text, read.reader(), " ", read.join(), " ");
    for (const proto::ShardRead& part : read.parts())
      StrAppend(&text, part.shard(), " ", part.first_bucket(), " ", part.end_bucket(), " ");
  }
  if (read.generation() != 0) StrAppend(&text, "generation ", read.generation(), " ");
  const auto add_mark = [&text](const proto::ShardRead& of) {
    if (of.quiet_index() != 0)
      StrAppend(&text, "quiet ", of.quiet_group(), " ", of.quiet_index(), " ");
  };
  add_mark(read);
  std::ranges::for_each(read.parts(), add_mark);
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
      translations_(std::make_shared<sparql::TermTranslations>()),
      readings_(env, tasks,
                {.reads_max = kReadingsMax,
                 .sweep_interval = [this] { return SweepInterval(); },
                 .on_drop =
                     [this](OpenShards& dropped) {
                       for (auto& [buckets, open] : dropped) Close(std::move(open));
                     }}) {
  const auto receive = [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
    proto::ShardRead read;
    if (!read.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      return reply(DataLoss("the read of a shard could not be decoded"));
    tasks_.Spawn(Reply(from, std::move(read), std::move(reply)));
  };
  rpc.Handle(RpcMethod::kReadShard, receive);
  rpc.HandleRepeatable(RpcMethod::kCopyQuads, receive);
}

ShardReadService::~ShardReadService() {
  for (const auto& [key, reading] : readings_.entries()) {
    for (const auto& [buckets, open] : reading.state) open->Cancel();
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

void ShardReadService::Close(OpenShardPtr open) {
  open->Cancel();
  // A paused fragment or a join may have large tables and files to free.
  if (!open->busy && (open->reader.has_fragment() || open->join != nullptr))
    env_.executor().Offload([paused = std::move(open)]() mutable { paused = nullptr; }, [] {});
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
  // Its sender may also have missed that a restore has closed the cluster.
  if (read.timestamp() == 0 && (read.kind() == proto::ShardRead::QUESTION ||
                                read.kind() == proto::ShardRead::SITE_QUESTION)) {
    if (const Status open = shards_.CheckServesData(); !open.ok()) co_return reply(open);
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
  if (read.kind() == proto::ShardRead::COPY) {
    QR_CO_RETURN_IF_ERROR(co_await CopyQuads(read, &answer));
    co_return answer;
  }
  if (read.kind() == proto::ShardRead::SITE_QUESTION ||
      read.kind() == proto::ShardRead::JOIN_PAGES) {
    QR_CO_ASSIGN_OR_RETURN(*answer.mutable_body(), co_await AskSite(from, read));
    // The reader of the latest state learns how new its answer may be.
    if (read.timestamp() == 0) answer.set_written(NewestWriteOfParts(shards_, read).value());
    co_return answer;
  }
  QR_CO_ASSIGN_OR_RETURN(const OpenShardPtr open, co_await Open(from, read));
  if (read.kind() == proto::ShardRead::OPEN) {
    SetSummary(open->summary, &answer);
  } else if (read.kind() == proto::ShardRead::QUESTION) {
    std::string question = std::move(*read.mutable_body());
    QR_CO_ASSIGN_OR_RETURN(*answer.mutable_body(), co_await AskReader(open, std::move(question)));
    if (read.timestamp() == 0) answer.set_written(open->summary.written.value());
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
  const std::vector<BucketRange> ranges(1, shard);
  if (OpenShardPtr known = Find(key, ranges)) co_return known;
  if (readings_.full() && readings_.Find(key) == nullptr) {
    co_return Unavailable("node ", self_, " serves ", kReadingsMax, " reads of other nodes");
  }
  QR_CO_ASSIGN_OR_RETURN(ShardView view, co_await ViewFor(read, shard));
  const std::optional<Hash128> version = view.summary.Version();
  const auto open = std::make_shared<OpenShard>(env_, std::move(view), random_.Next(), version);
  // A reading without a number has only this request.
  if (read.reading() == 0) co_return open;
  auto& reading = readings_.Open(key);
  if (shards_.has_many_nodes() && !read.subjects().empty()) reading.idle_max = kBriefIdleMax;
  co_return reading.state.try_emplace(ranges, open).first->second;
}

ShardReadService::OpenShardPtr ShardReadService::Find(RemoteReadKey reading,
                                                      const std::vector<BucketRange>& key) {
  const auto* const entry = readings_.Renew(reading);
  if (entry == nullptr) return nullptr;
  const auto open = entry->state.find(key);
  return open == entry->state.end() ? nullptr : open->second;
}

Task<StatusOr<std::string>> ShardReadService::AskSite(NodeId from, const proto::ShardRead& read) {
  OpenShardPtr site;
  if (read.kind() == proto::ShardRead::JOIN_PAGES) {
    site = Find({NodeId(read.reader()), read.reading()}, {});
  } else {
    QR_CO_ASSIGN_OR_RETURN(site, co_await OpenSite(from, read));
  }
  if (site == nullptr || site->join_number != read.join())
    co_return Unavailable("node ", self_, " no longer takes part in this join");
  if (read.kind() == proto::ShardRead::JOIN_PAGES)
    co_return co_await site->join->ReadPages(read.body());
  co_return co_await AskReader(site, read.body());
}

// The result may belong to a later join, since a delayed request must not replace that.
Task<StatusOr<ShardReadService::OpenShardPtr>> ShardReadService::OpenSite(
    NodeId from, const proto::ShardRead& read) {
  if (read.parts().empty()) co_return DataLoss("the question for a site names no shard");
  const RemoteReadKey reading(from, read.reading());
  std::vector<BucketRange> key;
  for (const proto::ShardRead& part : read.parts()) {
    if (read.join() == 0) key.push_back({part.first_bucket(), part.end_bucket()});
  }
  const auto serves = [&read](const OpenShardPtr& site) {
    return site != nullptr && site->join_number >= read.join();
  };
  if (OpenShardPtr known = Find(reading, key); serves(known)) co_return known;
  const auto opening = std::make_shared<OpeningSite>();
  opening->shards.resize(read.parts_size());
  opening->openings.Add(read.parts_size());
  for (size_t number = 0; proto::ShardRead part : read.parts()) {
    part.set_kind(proto::ShardRead::QUESTION);
    part.set_reading(read.reading());
    part.set_timestamp(read.timestamp());
    part.set_generation(read.generation());
    tasks_.Spawn(OpenPart(from, std::move(part), opening, number++));
  }
  co_await opening->openings.Wait();
  QR_CO_RETURN_IF_ERROR(opening->openings.status());
  QR_CO_RETURN_IF_ERROR(shards_.CheckGeneration(read.generation()));
  OpenShardPtr& site = readings_.Open(reading).state[key];
  if (serves(site)) co_return site;
  if (site != nullptr) Close(std::move(site));
  site = NewSite(from, read, opening->shards);
  co_return site;
}

Task<void> ShardReadService::OpenPart(NodeId from, proto::ShardRead part,
                                      std::shared_ptr<OpeningSite> site, size_t number) {
  const StatusOr<OpenShardPtr> open = co_await Open(from, part);
  if (open.ok()) site->shards[number] = *open;
  site->openings.Finish(open.status());
}

ShardReadService::OpenShardPtr ShardReadService::NewSite(NodeId from, const proto::ShardRead& read,
                                                         const std::vector<OpenShardPtr>& shards) {
  std::vector<RangePart> parts;
  std::optional<Hash128> version = Hash128();
  for (const proto::ShardRead& part : read.parts()) {
    const OpenShard& shard = *shards[parts.size()];
    parts.push_back({.view = shard.view, .buckets = {part.first_bucket(), part.end_bucket()}});
    version = sparql::AddVersion(version, shard.summary.Version());
  }
  ShardView all{.view =
                    ViewOfRange(std::move(parts), {0, kShardBucketCount}, shards_.partitioner())};
  all.view = estimates_->Remembering(std::move(all.view), version);
  auto site = std::make_shared<OpenShard>(env_, std::move(all), random_.Next(), version);
  if (read.join() == 0) return site;
  proto::ShardRead pages;
  pages.set_kind(proto::ShardRead::JOIN_PAGES);
  pages.set_reader(from.value());
  pages.set_reading(read.reading());
  pages.set_timestamp(read.timestamp());
  pages.set_join(read.join());
  auto fetch = [this, pages](uint64_t node, std::string request,
                             sparql::ShardSource::Done done) mutable {
    pages.set_body(std::move(request));
    fetch_pages_(NodeId(node), pages, std::move(done));
  };
  site->join_number = read.join();
  sparql::SiteDictionary dictionary{shards_.system().state().dictionary_version(), translations_};
  if (QR_MUTANT("translation-survives-restart")) dictionary.version.incarnation = 0;
  // Two nodes with the same seed would otherwise take each other's ids for their own.
  dictionary.version.incarnation += self_.value();
  site->join =
      std::make_shared<sparql::JoinSite>(&env_.executor(), site->view, shards_.partitioner(),
                                         self_.value(), std::move(fetch), std::move(dictionary));
  return site;
}

QuietIndexOf ShardReadService::QuietIndexesOf(const proto::ShardRead& read) const {
  return [this, &read](GroupId group) {
    if (read.quiet_group() == group.value()) return LogIndex(read.quiet_index());
    const auto part =
        std::ranges::find(read.parts(), group.value(), &proto::ShardRead::quiet_group);
    if (part != read.parts().end()) return LogIndex(part->quiet_index());
    return transactions_.QuietIndex(group, Timestamp(read.timestamp()));
  };
}

Status ShardReadService::CheckCurrent(ShardId id, const Shard& shard) const {
  if (shards_.stamped() && shard.is_current()) return OkStatus();
  return Unavailable("node ", self_, " has no current replica of shard ", id);
}

Task<StatusOr<ShardView>> ShardReadService::ViewFor(const proto::ShardRead& read,
                                                    BucketRange buckets) {
  if (const Status gone = shards_.Find({ShardId(read.shard()), read.epoch()}).status();
      !gone.ok()) {
    // Summaries and sessions are those of a whole shard.
    if (read.kind() != proto::ShardRead::QUESTION) co_return gone;
    if (!QR_MUTANT("read-ignores-generation"))
      QR_CO_RETURN_IF_ERROR(shards_.CheckGeneration(read.generation()));
    const Timestamp at(read.timestamp());
    if (at != Timestamp{} && at < LastRecoveryIn(shards_.system().state().records()))
      co_return FailedPrecondition("a shard was recovered, and may lack updates that the read saw");
  }
  const Partitioner partitioner = shards_.partitioner();
  std::vector<ShardRef> asked;
  std::vector<RangePart> parts;
  ShardViews views;
  for (const Shards::Part& part : shards_.Overlapping(buckets)) {
    if (const Status current = CheckCurrent(part.id, *part.shard); !current.ok()) {
      if (shards_.elastic() && QR_MUTANT("gap-after-split"))
        co_return ShardView::Latest(shards_.system().state());
      co_return current;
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
    const bool of_quads =
        read.kind() == proto::ShardRead::QUESTION || read.kind() == proto::ShardRead::OPEN;
    QuietIndexOf quiet = of_quads ? QuietIndexesOf(read) : nullptr;
    QR_CO_ASSIGN_OR_RETURN(views, co_await TakeQuadViews(env_, shards_, transactions_, asked,
                                                         Timestamp(read.timestamp()), locks,
                                                         deadline, std::move(quiet)));
  }
  CountReadSubjects(shards_, read, buckets);
  if (parts.size() == 1 && parts.front().buckets == buckets)
    co_return std::move(views.begin()->second);
  SIM_SOMETIMES(true, "read-of-former-shard");
  Timestamp written;
  for (size_t i = 0; i < parts.size(); ++i) {
    ShardView& one = views[asked[i].id];
    written = std::max(written, one.summary.written);
    parts[i].view = std::move(one.view);
  }
  co_return ShardView{.view = ViewOfRange(std::move(parts), buckets, partitioner),
                      .summary = {.exact = false, .written = written}};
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
  sparql::QueryLimits limits = limits_ ? limits_() : sparql::QueryLimits();
  if (open->join != nullptr) {
    open->answer = co_await open->join->RunStep(std::move(question), std::move(limits));
  } else {
    Closure work = [open, question = std::move(question), limits = std::move(limits)] {
      open->answer = open->reader.Answer(question, limits);
    };
    co_await RunOffloaded(env_.executor(), std::move(work));
  }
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
