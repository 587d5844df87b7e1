#include "node/ledger/ledgers.h"

#include <algorithm>
#include <utility>

#include "core/proto/rpc.pb.h"
#include "node/cluster/cluster_metadata.h"
#include "node/ledger/sweeper.h"
#include "node/shard/shards.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr size_t kLedgerIdBytes = 8;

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

Task<StatusOr<bool>> Ledgers::Create(std::string name, LedgerScope scope) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  Env& env = store_.parts().env;
  // Without an id, a restore would not end the epoch, and the first erasure would.
  LedgerStore::ValueEdit identify = [&env](std::optional<std::string>* value) {
    if (!*value) *value = NewClusterId(env);
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(
      co_await store_.ChangeRecord(std::string(kClusterRecord), std::move(identify)));
  LedgerRecord record;
  record.name = name;
  record.id = HexEncode(env.Secret(kLedgerIdBytes));
  record.seed = crypto::Key::FromSecret(env.Secret(crypto::kKeyBytes));
  record.scope = std::move(scope);
  record.epoch = store_.Epoch();
  QR_CO_ASSIGN_OR_RETURN(record.hold, co_await store_.Present());
  LedgerHead first;
  first.epoch = record.epoch;
  first.baseline = {.generation = 1, .leaf = 0};
  record.swept = first.BaselineText();
  bool created = false;
  LedgerStore::ValueEdit create = [&](std::optional<std::string>* value) -> Status {
    created = !value->has_value();
    if (created && store_.all().size() >= kLedgersMax)
      return AlreadyExists("nothing was done: a cluster has at most ", kLedgersMax, " ledgers");
    if (created) *value = record.Encode();
    QR_ASSIGN_OR_RETURN(const LedgerRecord stored, LedgerRecord::Decode(name, value->value_or("")));
    if (!stored.dropping && stored.scope == record.scope) return OkStatus();
    return AlreadyExists("nothing was done: the ledger '", name,
                         stored.dropping ? "' is still being dropped" : "' covers other graphs");
  };
  QR_CO_RETURN_IF_ERROR(
      co_await store_.ChangeRecord(StrCat(kLedgerRecords, name), std::move(create)));
  co_return created;
}

Task<StatusOr<bool>> Ledgers::Drop(std::string name) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  QR_CO_ASSIGN_OR_RETURN(const LedgerRecord record, store_.Find(name));
  std::function<void(LedgerRecord*)> mark = [](LedgerRecord* one) { one->dropping = true; };
  QR_CO_RETURN_IF_ERROR(co_await store_.Change(record, std::move(mark)));
  for (const MonotonicTime until = store_.Now() + kDropWait; store_.Now() < until;) {
    if (store_.Find(name).value_or(LedgerRecord()).id != record.id) co_return true;
    co_await Sleep(store_.parts().env.executor(), LedgerStore::kPollInterval);
  }
  co_return false;
}

Task<Status> Ledgers::KeepCosigned(std::string name, ledger::PublicKey cosigner,
                                   ledger::Note note) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  QR_CO_ASSIGN_OR_RETURN(const LedgerRecord record, store_.Find(name));
  const ledger::PublicKey own = record.Key().public_key();
  if (cosigner.name() == own.name())
    co_return InvalidArgument("a ledger cannot be its own cosigner");
  std::vector<ledger::Signature> signatures;
  for (const ledger::PublicKey* key : {&own, &std::as_const(cosigner)}) {
    StatusOr<ledger::Signature> signature = key->SignatureIn(note);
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
  Shards& shards = store_.parts().shards;
  if (!store_.all().empty() || shards.coverage() != Shards::Coverage::kWholeDataset) return true;
  return std::ranges::any_of(shards.all(), [](const Shards::Part& part) {
    return part.shard->holds_data() && part.shard->state().internal_content().quads > 0;
  });
}

// The coordinator calls this before it takes its timestamp, which is when entries are deleted, and
// again without a `blocked_timeout`, which only moves the ledgers past that timestamp.
Task<StatusOr<bool>> Ledgers::BeforeCompaction(ErasureRequest request) {
  const Shards& shards = store_.parts().shards;
  if (shards.system().is_witness() || shards.system().formats() < kFormatsWithApplications ||
      !shards.CheckServesData().ok()) {
    co_return false;
  }
  std::vector<std::string> names;
  for (const auto& [name, record] : store_.all()) names.push_back(name);
  for (const std::string& name : names) {
    const Status prepared = co_await PrepareErasure(name, request);
    if (store_.all().contains(name))
      QR_CO_RETURN_IF_ERROR(Annotate(prepared, StrCat("the ledger '", name, "'")));
  }
  LedgerSweeper sweeper(store_);
  if (request.blocked_timeout > Duration(0) && MayHaveQuads())
    QR_CO_RETURN_IF_ERROR(co_await sweeper.PurgeUnrecorded());
  co_return false;
}

// Even a forced erasure cannot skip a ledger, because only its leaves tell which entries must go.
Task<Status> Ledgers::PrepareErasure(std::string name, ErasureRequest request) {
  const MonotonicTime until = std::max(request.deadline, store_.Now() + request.blocked_timeout);
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen());
  const std::string epoch = store_.Epoch();
  QR_CO_ASSIGN_OR_RETURN(const Timestamp through, co_await store_.Present());
  bool covered = false;
  const MonotonicTime first = request.force ? store_.Now() + kForcedWait : until;
  QR_CO_ASSIGN_OR_RETURN(LedgerView view,
                         co_await store_.AwaitLeaves(name, through, first, &covered));
  if (!covered && !view.dropped() && request.force) {
    // If this fails, the driver may have been faster.
    (co_await AppendUrgently(name, until)).IgnoreError();
    QR_CO_ASSIGN_OR_RETURN(view, co_await store_.AwaitLeaves(name, through, until, &covered));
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
  co_return co_await sweeper.ForgetDeleted(name);
}

Task<Status> Ledgers::AppendUrgently(std::string name, MonotonicTime until) {
  const auto in_time = [this, until] { return store_.Now() < until; };
  LedgerAppender appender(store_, name, driver_.counts(), {.urgent = true, .goes_on = in_time});
  Status status;
  for (int attempt = 0; attempt < LedgerStore::kAttemptsMax; ++attempt) {
    status = co_await appender.Round();
    if (status.ok() || !in_time()) break;
    co_await Sleep(store_.parts().env.executor(), LedgerStore::kPollInterval);
  }
  co_return status;
}

void Ledgers::AddGauges(std::vector<Gauge>* out) const {
  const auto add = [out](std::string_view name, std::string_view help, uint64_t value) {
    out->push_back(GaugeOf(name, help, static_cast<double>(value)));
  };
  const auto is_stalled = [](const auto& one) { return !one.second.problem.empty(); };
  add("quadraft_ledgers", "Ledgers of the cluster.", store_.all().size());
  add("quadraft_ledgers_stalled", "Ledgers that this node, as the leader, keeps failing to write.",
      static_cast<uint64_t>(std::ranges::count_if(driver_.running(), is_stalled)));
  add("quadraft_ledger_leaves_total", "Leaves that this node has appended to ledgers.",
      driver_.counts().leaves);
  add("quadraft_ledger_quads_total",
      "Added and deleted quads that this node has logged in ledgers.", driver_.counts().quads);
  add("quadraft_ledger_gaps_total", "Gaps that this node has logged because the history was gone.",
      driver_.counts().gaps);
}

void Ledgers::AddStatus(JsonObject* status) const {
  if (store_.all().empty()) return;
  std::vector<std::string> stalled;
  for (const auto& [name, running] : driver_.running()) {
    if (running.problem.empty()) continue;
    JsonObject one;
    one.Add("name", name);
    one.Add("problem", running.problem);
    stalled.push_back(one.Text());
  }
  JsonObject ledgers;
  ledgers.Add("count", uint64_t{store_.all().size()});
  ledgers.AddRaw("stalled", JsonRows(stalled, ", "));
  status->AddRaw("ledgers", ledgers.Text());
}

// Every user sees the tasks, so they do not say how many quads a change has.
void Ledgers::AddTasks(proto::NodeReport* report) const {
  for (const auto& [name, running] : driver_.running()) {
    if (running.appender == nullptr) continue;
    const LedgerView& view = running.appender->view();
    if (!view.dropped() && !view.head.open) continue;
    proto::LongTask& task = *report->add_tasks();
    task.set_kind("ledger");
    task.set_what(
        StrCat(view.dropped() ? "drops the ledger " : "writes a large leaf of the ledger ", name));
  }
}

}  // namespace quadraft::node
