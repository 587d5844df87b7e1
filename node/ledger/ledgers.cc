#include "node/ledger/ledgers.h"

#include <algorithm>
#include <utility>

#include "core/proto/rpc.pb.h"
#include "node/auth/access.h"
#include "node/base/json_text.h"
#include "node/cluster/cluster_metadata.h"
#include "node/ledger/sweeper.h"
#include "node/shard/shards.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr size_t kLedgerIdBytes = 8;
constexpr uint32_t kFormatsWithLedgersInDatasets = 17;

// Every user sees /status and the long tasks, so they name nothing of a further dataset.
bool IsOfFirstDataset(std::string_view key) { return rdf::SplitDatasetKey(key).dataset.empty(); }
std::string ShownLedgerName(const std::string& key) {
  return IsOfFirstDataset(key) ? key : "of a further dataset";
}

// The oldest note gives way if there are too many.
void ReplaceCosigned(const ledger::Note& note, std::vector<ledger::Note>* kept) {
  const auto same = std::ranges::find(*kept, note.signatures.back().key_name, [](const auto& one) {
    return one.signatures.back().key_name;
  });
  if (same != kept->end()) {
    if (same->checkpoint.origin == note.checkpoint.origin &&
        same->checkpoint.tree.size >= note.checkpoint.tree.size) {
      return;
    }
    kept->erase(same);
  }
  if (kept->size() == kLedgerCosignersMax) kept->erase(kept->begin());
  kept->push_back(note);
}

}  // namespace

Ledgers::Ledgers(const FeatureContext& context)
    : context_(context),
      job_(context.jobs.Add({.name = "ledgers",
                             .what = "appends to ledgers",
                             .work = std::bind_front(&Ledgers::Work, this),
                             .step = std::bind_front(&Ledgers::Step, this),
                             .retry_min = kRetryPauseMin,
                             .retry_max = kRetryPauseMax,
                             .woken_by_records = true})) {}

std::vector<JobWork> Ledgers::Work() const {
  std::vector<JobWork> work;
  for (std::string& key : store_.Keys()) work.push_back({std::move(key)});
  return work;
}

Task<StatusOr<Duration>> Ledgers::Step(JobRun& run) {
  const auto goes_on = [this, &run] {
    const LedgerRecord* const record = store_.catalog().Find(run.key()).value_or(nullptr);
    return run.goes_on() && record != nullptr && !record->dropping;
  };
  const LedgerAppender::Options options{.goes_on = goes_on};
  auto& appender = run.State<LedgerAppender>(store_, run.key(), counts_, options);
  QR_CO_RETURN_IF_ERROR(co_await appender.Round());
  const MonotonicTime now = context_.Now();
  if (!appender.view().dropped()) co_return std::max(appender.renew_at(), now) - now;
  run.BeginPart(JobRun::kLongPartTime);
  LedgerSweeper sweeper(store_);
  QR_CO_RETURN_IF_ERROR(co_await sweeper.Purge(appender.view().record));
  co_return Duration(0);
}

std::optional<Timestamp> Ledgers::HeldFrom() {
  if (store_.catalog().all().empty()) return std::nullopt;
  CursorHolds& holds = store_.holds();
  // A gap stays for ever, so a cluster that was down for longer than `feed-hold` gets one interval
  // in which to renew.
  const WallTime least{started_.unix_us +
                       (holds.RenewInterval() - holds.Length()) / microseconds(1)};
  const std::string epoch = store_.Epoch();
  std::vector<HeldCursor> cursors;
  for (const std::string& key : store_.Keys()) {
    // An unreadable record holds nothing, and its run reports it.
    const LedgerRecord* const record = store_.catalog().Find(key).value_or(nullptr);
    if (record != nullptr && !record->dropping && record->epoch == epoch)
      cursors.push_back({record->hold, std::max(record->renewed, least)});
  }
  return holds.Oldest(cursors);
}

Task<StatusOr<bool>> Ledgers::Create(std::string key, LedgerScope scope) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  if (!IsOfFirstDataset(key)) {
    QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(
        context_.system.formats(), "ledgers in further datasets", kFormatsWithLedgersInDatasets));
  }
  Env& env = context_.env;
  // Without an id, a restore would not end the epoch, and the first erasure would.
  QR_CO_RETURN_IF_ERROR(co_await EnsureClusterId(context_));
  LedgerRecord record;
  record.dataset = rdf::SplitDatasetKey(key).dataset;
  record.name = rdf::SplitDatasetKey(key).name;
  record.id = HexEncode(env.Secret(kLedgerIdBytes));
  record.seed = crypto::Key::FromSecret(env.Secret(crypto::kKeyBytes));
  record.scope = std::move(scope);
  record.epoch = store_.Epoch();
  QR_CO_ASSIGN_OR_RETURN(record.hold, co_await store_.quads().Now());
  record.renewed = context_.WallNow();
  LedgerHead first;
  first.epoch = record.epoch;
  first.baseline = {.generation = 1, .leaf = 0};
  record.swept = first.BaselineText();
  bool created = false;
  Catalog<LedgerRecord>::Edit create = [&](std::optional<LedgerRecord>* value) {
    created = !value->has_value();
    if (created && store_.Keys().size() >= kLedgersMax)
      return AlreadyExists("nothing was done: a cluster has at most ", kLedgersMax, " ledgers");
    if (created) *value = record;
    const LedgerRecord& stored = **value;
    if (!stored.dropping && stored.scope == record.scope) return OkStatus();
    return AlreadyExists("nothing was done: the ledger '", record.name,
                         stored.dropping ? "' is still being dropped" : "' covers other graphs");
  };
  QR_CO_RETURN_IF_ERROR(co_await store_.catalog().Change(key, std::move(create)));
  co_return created;
}

Task<StatusOr<bool>> Ledgers::Drop(std::string key) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  if (!store_.catalog().Find(key).ok()) {
    RecordChanges removal(1, store_.catalog().Replacing(key, std::nullopt));
    QR_CO_RETURN_IF_ERROR(
        co_await context_.metadata.Change(std::move(removal), context_.Deadline()));
    co_return false;
  }
  QR_CO_ASSIGN_OR_RETURN(const LedgerRecord record, store_.Find(key));
  std::function<void(LedgerRecord*)> mark = [](LedgerRecord* one) { one->dropping = true; };
  QR_CO_RETURN_IF_ERROR(co_await store_.Change(record, std::move(mark)));
  for (const MonotonicTime until = context_.Now() + kDropWait; context_.Now() < until;) {
    if (store_.Find(key).value_or(LedgerRecord()).id != record.id) co_return true;
    co_await Sleep(context_.env.executor(), LedgerStore::kPollInterval);
  }
  co_return false;
}

Task<Status> Ledgers::KeepCosigned(std::string key, ledger::PublicKey cosigner, ledger::Note note) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  QR_CO_ASSIGN_OR_RETURN(const LedgerRecord record, store_.Find(key));
  const ledger::PublicKey own = record.Key().public_key();
  if (cosigner.name() == own.name())
    co_return InvalidArgument("a ledger cannot be its own cosigner");
  std::vector<ledger::Signature> signatures;
  for (const ledger::PublicKey* signer : {&own, &std::as_const(cosigner)}) {
    StatusOr<ledger::Signature> signature = signer->SignatureIn(note);
    if (!signature.ok()) co_return sparql::UnprocessableContent(Message(signature.status()));
    signatures.push_back(*std::move(signature));
  }
  note.signatures = std::move(signatures);
  std::function<void(LedgerRecord*)> keep = [&note](LedgerRecord* one) {
    ReplaceCosigned(note, &one->cosigned);
  };
  co_return co_await store_.Change(record, std::move(keep));
}

bool Ledgers::MayHaveQuads() {
  Shards& shards = context_.shards;
  if (!store_.Keys().empty() || shards.coverage() != Shards::Coverage::kWholeDataset) return true;
  return std::ranges::any_of(shards.all(), [](const Shards::Part& part) {
    return part.shard->holds_data() && part.shard->state().internal_content().quads > 0;
  });
}

// The coordinator calls this before it takes its timestamp, which is when entries are deleted, and
// again without a `blocked_timeout`, which only moves the ledgers past that timestamp.
Task<StatusOr<bool>> Ledgers::BeforeCompaction(ErasureRequest request) {
  const Shards& shards = context_.shards;
  if (shards.system().is_witness() || shards.system().formats() < kFormatsWithApplications ||
      !shards.CheckServesData().ok()) {
    co_return false;
  }
  for (const std::string& key : store_.Keys()) {
    const Status prepared = co_await PrepareErasure(key, request);
    if (prepared.ok() || absl::IsNotFound(store_.Find(key).status())) continue;
    const auto [dataset, name] = rdf::SplitDatasetKey(key);
    std::string which = StrCat("the ledger '", name, "'");
    if (!dataset.empty())
      StrAppend(&which, " of the dataset ", context_.access.DatasetNameOf(dataset).value_or(""));
    co_return Annotate(prepared, which);
  }
  LedgerSweeper sweeper(store_);
  if (request.blocked_timeout > Duration(0) && MayHaveQuads())
    QR_CO_RETURN_IF_ERROR(co_await sweeper.PurgeUnrecorded());
  co_return false;
}

// Even a forced erasure cannot skip a ledger, because only its leaves tell which entries must go.
Task<Status> Ledgers::PrepareErasure(std::string key, ErasureRequest request) {
  const MonotonicTime until = std::max(request.deadline, context_.Now() + request.blocked_timeout);
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  const std::string epoch = store_.Epoch();
  QR_CO_ASSIGN_OR_RETURN(const Timestamp through, co_await store_.quads().Now());
  bool covered = false;
  const MonotonicTime first = request.force ? context_.Now() + kForcedWait : until;
  QR_CO_ASSIGN_OR_RETURN(LedgerView view,
                         co_await store_.AwaitLeaves(key, through, first, &covered));
  if (!covered && !view.dropped() && request.force) {
    // If this fails, the driver may have been faster.
    (co_await AppendUrgently(key, until)).IgnoreError();
    QR_CO_ASSIGN_OR_RETURN(view, co_await store_.AwaitLeaves(key, through, until, &covered));
  }
  LedgerSweeper sweeper(store_);
  if (view.dropped()) {
    const Status purged = co_await sweeper.Purge(view.record);
    if (!absl::IsAborted(purged)) co_return purged;
    co_return co_await sweeper.Purge(view.record);
  }
  if (view.epoch != epoch) co_return Aborted("a recovery has come in between; erase again");
  if (!covered) {
    co_return Aborted(
        "it has not logged all changes yet, so it cannot tell which salts to erase; raise "
        "--blocked-timeout, use --force if a disk is full, or drop the ledger");
  }
  QR_CO_RETURN_IF_ERROR(co_await store_.Renew(view, through, /*progressed=*/false));
  if (request.blocked_timeout == Duration(0)) co_return OkStatus();
  co_return co_await sweeper.ForgetDeleted(key);
}

Task<Status> Ledgers::AppendUrgently(std::string key, MonotonicTime until) {
  const auto in_time = [this, until] { return context_.Now() < until; };
  LedgerAppender appender(store_, key, counts_, {.urgent = true, .goes_on = in_time});
  Status status;
  for (int attempt = 0; attempt < LedgerStore::kAttemptsMax; ++attempt) {
    status = co_await appender.Round();
    if (status.ok() || !in_time()) break;
    co_await Sleep(context_.env.executor(), LedgerStore::kPollInterval);
  }
  co_return status;
}

void Ledgers::AddGauges(std::vector<Gauge>* out) const {
  const auto add = [out](std::string_view name, std::string_view help, uint64_t value) {
    out->push_back(GaugeOf(name, help, static_cast<double>(value)));
  };
  const auto is_stalled = [](const auto& one) {
    return one.second.failures() >= kFailuresBeforeStall;
  };
  add("quadraft_ledgers", "Ledgers of the cluster.", store_.Keys().size());
  add("quadraft_ledgers_stalled", "Ledgers that this node, as the leader, keeps failing to write.",
      static_cast<uint64_t>(std::ranges::count_if(job_.runs(), is_stalled)));
  add("quadraft_ledger_leaves_total", "Leaves that this node has appended to ledgers.",
      counts_.leaves);
  add("quadraft_ledger_quads_total",
      "Added and deleted quads that this node has logged in ledgers.", counts_.quads);
  add("quadraft_ledger_gaps_total", "Gaps that this node has logged because the history was gone.",
      counts_.gaps);
}

void Ledgers::AddStatus(JsonObject* status) const {
  const size_t count = store_.Keys().size();
  if (count == 0) return;
  Json stalled = Json::array();
  for (const auto& [key, run] : job_.runs()) {
    if (run.failures() < kFailuresBeforeStall) continue;
    const std::string problem = IsOfFirstDataset(key) ? run.error() : "see `quadraft tasks`";
    stalled.push_back({{"name", ShownLedgerName(key)}, {"problem", problem}});
  }
  AddMembers(status, {{"ledgers", {{"count", count}, {"stalled", stalled}}}});
}

// Every user sees the tasks, so they do not say how many quads a change has.
void Ledgers::AddTasks(proto::NodeReport* report) const {
  for (const auto& [key, run] : job_.runs()) {
    const LedgerAppender* const appender = run.FindState<LedgerAppender>();
    if (appender == nullptr) continue;
    const LedgerView& view = appender->view();
    if (!view.dropped() && !view.head.open) continue;
    proto::LongTask& task = *report->add_tasks();
    task.set_kind("ledger");
    task.set_what(
        StrCat(view.dropped() ? "drops the ledger " : "writes a large leaf of the ledger ",
               ShownLedgerName(key)));
  }
}

}  // namespace quadraft::node
