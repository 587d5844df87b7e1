#include "node/privacy/expiry.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "core/proto/privacy.pb.h"
#include "core/replica/codec.h"
#include "core/replica/replica_host.h"
#include "node/cluster/compaction.h"
#include "node/cluster/dataset_records.h"
#include "node/cluster/live_settings.h"
#include "node/cluster/node_calls.h"
#include "node/update/stored_names.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kExpiryFeature = "graphs that expire";
// The leader looks again no sooner than this, even if a rule is all but due.
constexpr Duration kExpiryPauseMin = milliseconds(100);

uint64_t OwnClock(Env& env) {
  return static_cast<uint64_t>(std::max<int64_t>(env.clock().WallNow().unix_us, 1));
}

audit::Record RecordOfExpiry(const ExpiryRule& rule, const std::string& dataset,
                             const EraseOutcome& outcome) {
  audit::Record record;
  if (!rule.dataset.empty()) record.by.dataset = dataset;
  record.method = "EXPIRE";
  record.path = "/expiry";
  if (rule.erase) {
    record.text = StrCat("erased the expired graph with the hash ", outcome.entry.terms[0].ToHex());
  } else {
    record.text = "dropped an expired graph";
    record.graphs = {rule.graph};
    record.written = rule.graph;
  }
  return record;
}

// The compaction is watched by a run of its own, whose failures delay no rule.
std::vector<JobWork> ExpiryWork(bool has_rules, bool wants_compaction) {
  std::vector<JobWork> work;
  if (has_rules) work.push_back({""});
  if (wants_compaction) work.push_back({"compaction"});
  return work;
}

Task<StatusOr<Duration>> WatchCompaction(Compaction& compaction) {
  QR_CO_ASSIGN_OR_RETURN(const proto::CompactionReport last, co_await compaction.Report());
  if (!last.erase() || last.state() != proto::COMPACTION_FAILED) co_return Expiry::kRetryPause;
  co_return FailedPrecondition(
      "erased data is still on the nodes, because its compaction has failed: ", last.error(),
      "; the leader repeats it within an hour, or run `quadraft compact --erase`");
}

}  // namespace

Expiry::Expiry(PrivacyStore& store, Eraser& eraser)
    : store_(store),
      eraser_(eraser),
      job_(store.context().jobs.Add(
          {.name = "expiry",
           .what = "drops expired graphs",
           .work = [this] { return ExpiryWork(!announced_.empty(), wants_compaction_); },
           .step =
               [this](JobRun& run) {
                 return run.key().empty() ? Look(run)
                                          : WatchCompaction(store_.context().compaction);
               },
           .retry_min = seconds(1),
           .retry_max = kRetryPause})) {
  const FeatureContext& context = store.context();
  context.rpc.Handle(RpcMethod::kPrivacy,
                     [&env = context.env](NodeId, std::string_view, RpcEndpoint::Reply reply) {
                       proto::WallClock answer;
                       answer.set_unix_us(OwnClock(env));
                       reply(answer.SerializeAsString());
                     });
}

// A voter that does not answer counts against both results.
Task<StatusOr<Expiry::AgreedTime>> Expiry::AskClocks() {
  const FeatureContext& context = store_.context();
  const raft::Configuration voters = context.replicas.raft(kSystemGroup).configuration();
  std::vector<NodeId> others;
  for (const NodeId voter : voters.voters()) {
    if (voter != context.self) others.push_back(voter);
  }
  const NodeAnswers answers =
      co_await CallEach(context.rpc, std::move(others), RpcMethod::kPrivacy, "", kClockTimeout);
  // The value is the voter's wall clock in microseconds since 1970.
  std::map<NodeId, uint64_t> clocks;
  for (const auto& [voter, answer] : answers)
    clocks[voter] =
        ParseAnswer<proto::WallClock>(voter, answer).value_or(proto::WallClock()).unix_us();
  clocks[context.self] = OwnClock(context.env);
  const uint64_t reached = voters.QuorumValue([&](NodeId voter) { return clocks[voter]; });
  if (reached == 0) co_return Unavailable("no majority of the voters has told its time");
  const uint64_t not_passed =
      ~voters.QuorumValue([&](NodeId voter) { return clocks[voter] == 0 ? 0 : ~clocks[voter]; });
  co_return AgreedTime{{static_cast<int64_t>(reached)}, {static_cast<int64_t>(not_passed)}};
}

Task<StatusOr<ExpiryRule>> Expiry::Set(std::string dataset, std::string graph, Duration lifetime,
                                       bool erase) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen(kExpiryFeature));
  if (!dataset.empty()) {
    QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(store_.context().system.formats(),
                                                  "graphs that expire in further datasets",
                                                  replica::kWireVersionDatasetErasures));
  }
  QR_CO_RETURN_IF_ERROR(CheckNotMergeable(graph));
  QR_CO_RETURN_IF_ERROR(CheckOwnNames({}, {}, txn::GraphClear{.graph = rdf::Term::Iri(graph)}));
  QR_CO_ASSIGN_OR_RETURN(const AgreedTime now, co_await AskClocks());
  const ExpiryRule rule{
      graph, {now.not_passed.unix_us + lifetime / microseconds(1)}, erase, dataset};
  // The key also tells the backups that their restores have rules to apply.
  QR_CO_RETURN_IF_ERROR((co_await store_.EnsureKey()).status());
  if (!dataset.empty() && store_.records().Find(ExpiringDatasetRecord(dataset)) == nullptr)
    QR_CO_RETURN_IF_ERROR(
        co_await SetRecord(store_.context(), ExpiringDatasetRecord(dataset), "yes"));
  QR_CO_RETURN_IF_ERROR(co_await Announce());
  QR_CO_RETURN_IF_ERROR(co_await Replace(PatternOfExpiryRule(graph, dataset), rule));
  co_return rule;
}

Task<Status> Expiry::Cancel(std::string dataset, std::string graph) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen(kExpiryFeature));
  co_return co_await Replace(PatternOfExpiryRule(graph, dataset), std::nullopt);
}

Task<StatusOr<std::vector<ExpiryRule>>> Expiry::List(std::string dataset) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen(kExpiryFeature));
  QR_CO_ASSIGN_OR_RETURN(const auto quads, co_await store_.ReadNow(PatternOfExpiryRules(dataset)));
  co_return DecodeExpiryRules(quads);
}

Task<Status> Expiry::Announce() {
  const uint64_t nonce = store_.context().env.random("privacy/expiry").Next();
  co_return co_await SetRecord(store_.context(), std::string(kExpiryRecord), StrCat(nonce));
}

Task<Status> Expiry::Replace(txn::ReadPattern old, std::optional<ExpiryRule> rule) {
  Status replaced = co_await TryReplace(old, rule);
  for (int attempt = 1; attempt < Eraser::kAttemptsMax && IsOutdated(replaced); ++attempt)
    replaced = co_await TryReplace(old, rule);
  if (IsOutdated(replaced)) co_return Aborted("other requests keep changing that graph's rule");
  // If this fails, the leader finds the change by its second read.
  if (replaced.ok()) (co_await Announce()).IgnoreError();
  co_return replaced;
}

Task<Status> Expiry::TryReplace(const txn::ReadPattern& old,
                                const std::optional<ExpiryRule>& rule) {
  OptimisticCommit commit;
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store_.quads().Now());
  commit.reads.push_back(old);
  txn::WriteSet& writes = commit.internal_writes;
  QR_CO_ASSIGN_OR_RETURN(writes.deletes, co_await store_.Read(commit.reads[0], commit.snapshot));
  if (writes.deletes.empty()) {
    if (!rule) co_return NotFound("that graph has no expiry rule; it may have expired already");
    QR_CO_ASSIGN_OR_RETURN(
        const auto all, co_await store_.Read(PatternOfExpiryRules(rule->dataset), commit.snapshot));
    if (all.size() >= kExpiryRulesMax)
      co_return AlreadyExists(kExpiryRulesMax, " graphs have an expiry rule; cancel one first");
  }
  if (rule) writes.inserts.push_back(ExpiryQuad(*rule));
  co_return (co_await store_.Commit(std::move(commit))).status();
}

void Expiry::Review() {
  const std::string* const announced = store_.records().Find(kExpiryRecord);
  if (announced == nullptr || *announced == announced_) return;
  announced_ = *announced;
  job_.Wake();
}

Task<Status> Expiry::ReadRules(Watch& watch) {
  watch.rules.clear();
  for (const std::string& dataset : ExpiringDatasetsIn(store_.records())) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<ExpiryRule> more, co_await List(dataset));
    std::vector<ExpiryRule> all;
    std::ranges::merge(watch.rules, more, std::back_inserter(all),
                       [](const ExpiryRule& a, const ExpiryRule& b) { return a.due < b.due; });
    all.resize(std::min(all.size(), kExpiryRulesMax));
    watch.rules = std::move(all);
  }
  QR_CO_ASSIGN_OR_RETURN(const StoredErasures stored, co_await store_.ReadErasuresNow());
  bool of_expiry = false, of_peer = false;
  for (const privacy::Erasure& erasure : stored.list) {
    if (stored.clean.contains(erasure.number)) continue;
    of_expiry |= erasure.kind == privacy::ErasureKind::kExpiry;
    of_peer |= !erasure.only_in.empty();
  }
  const FeatureContext& context = store_.context();
  wants_compaction_ =
      of_expiry || (of_peer && context.settings.Switch("compact-after-peer-erasures"));
  job_.Review();
  const bool had_warned = std::exchange(awaits_consent_, of_peer && !wants_compaction_);
  if (awaits_consent_ && !had_warned) {
    context.env.Log(
        LogLevel::kWarning,
        "an erasure from another site has deleted quads, whose traces stay on the nodes "
        "until you run `quadraft compact --erase` or set compact-after-peer-erasures");
  }
  co_return OkStatus();
}

Task<StatusOr<Duration>> Expiry::Look(JobRun& run) {
  Clock& clock = store_.context().env.clock();
  Watch& watch = run.State<Watch>();
  if (std::exchange(watch.announced, announced_) != announced_) {
    watch.stale = true;
    watch.reread_at = clock.Now() + kSettleTime;
  }
  if (watch.reread_at && clock.Now() >= *watch.reread_at) {
    watch.reread_at.reset();
    watch.stale = true;
  }
  if (std::exchange(watch.stale, false) || wants_compaction_ || awaits_consent_) {
    const Status read = co_await ReadRules(watch);
    watch.stale |= !read.ok();
    QR_CO_RETURN_IF_ERROR(read);
  }
  co_await CompactIfWanted();
  Duration pause = kLookInterval;
  if (wants_compaction_ && clock.Now() >= compact_from_) pause = kRetryPause;
  if (watch.reread_at) pause = std::min(pause, *watch.reread_at - clock.Now());
  if (watch.rules.empty()) {
    overdue_ = 0;
    co_return watch.reread_at || wants_compaction_ || awaits_consent_ ? pause : kUntilWoken;
  }
  QR_CO_ASSIGN_OR_RETURN(AgreedTime now, co_await AskClocks());
  if (QR_MUTANT("one-clock-expires-graph")) now.reached = clock.WallNow();
  Status failure;
  // The gauge keeps its value while the leader tries again.
  uint64_t overdue = 0;
  for (const ExpiryRule& rule : watch.rules) {
    if (rule.due > now.reached) {
      const int64_t left_us = rule.due.unix_us - now.reached.unix_us;
      if (left_us < pause / microseconds(1)) pause = microseconds(left_us);
      break;
    }
    run.BeginPart();
    const Status expired = co_await Expire(rule);
    watch.stale = true;
    pause = Duration(0);
    // NotFound means that the rule has changed, which the next look sees.
    if (expired.ok() || absl::IsNotFound(expired)) continue;
    ++overdue;
    if (!failure.ok()) continue;
    // The runner logs no text of an error, and forgets it at an erasure.
    failure = Annotate(expired, StrCat("the graph <", rule.graph, "> of the dataset ",
                                       DatasetNamesIn(store_.records())[rule.dataset]));
  }
  overdue_ = overdue;
  QR_CO_RETURN_IF_ERROR(failure);
  co_return std::max(pause, kExpiryPauseMin);
}

Task<StatusOr<Timestamp>> Expiry::Drop(const ExpiryRule& rule, bool ends_rule) {
  OptimisticCommit commit;
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store_.quads().Now());
  commit.reads.push_back(PatternOfExpiryRule(rule.graph, rule.dataset));
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> stored,
                         co_await store_.Read(commit.reads[0], commit.snapshot));
  if (stored != std::vector{ExpiryQuad(rule)}) co_return NotFound("the rule has changed");
  if (ends_rule) commit.internal_writes.deletes = std::move(stored);
  const StatusOr<Timestamp> dropped =
      co_await store_.CommitWithDrop(std::move(commit), rule.dataset, rule.graph);
  if (IsChangedRead(dropped.status())) co_return NotFound("the rule may have changed");
  co_return dropped;
}

Task<Status> Expiry::Expire(ExpiryRule rule) {
  const std::string dataset = DatasetNamesIn(store_.records())[rule.dataset];
  if (dataset.empty()) co_return NotFound("the rule's dataset has been dropped");
  EraseOutcome outcome;
  if (rule.erase) {
    EraseRequest request{.kind = privacy::ErasureKind::kExpiry,
                         .iri = rule.graph,
                         .saga_wait = kSagaWait,
                         .rule = rule};
    // An expiry in `ds` implies its limit, so that older programs can read the entry.
    if (!rule.dataset.empty()) request.dataset = {dataset, rule.dataset};
    const StatusOr<EraseOutcome> erased = co_await eraser_.Erase(std::move(request));
    // Any user can start a saga that names the graph, so that holds up the erasure but not the
    // drop.
    if (absl::IsAborted(erased.status()))
      QR_CO_RETURN_IF_ERROR((co_await Drop(rule, /*ends_rule=*/false)).status());
    QR_CO_ASSIGN_OR_RETURN(outcome, erased);
  } else {
    QR_CO_ASSIGN_OR_RETURN(outcome.committed, co_await Drop(rule, /*ends_rule=*/true));
  }
  ++expired_;
  store_.Audit(RecordOfExpiry(rule, dataset, outcome), outcome.committed);
  co_return OkStatus();
}

// A compaction that is running must not be replaced, and may have begun too early to count.
Task<void> Expiry::CompactIfWanted() {
  const FeatureContext& context = store_.context();
  if (!wants_compaction_ || context.Now() < compact_from_) co_return;
  const StatusOr<proto::CompactionReport> last = co_await context.compaction.Report();
  if (last.ok() && last->state() == proto::COMPACTION_RUNNING) co_return;
  compact_from_ = context.Now() + kCompactionInterval;
  context.compaction.Start({.erase = true});
}

}  // namespace quadraft::node
