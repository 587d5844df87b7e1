#include "node/interactive/open_transactions.h"

#include <algorithm>
#include <vector>

#include "core/auth/secrets.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/unavailable_here.h"
#include "node/auth/logins.h"
#include "node/auth/owner_name.h"
#include "node/feature/context.h"
#include "node/interactive/feature.h"
#include "node/shard/session_http.h"
#include "node/update/mutations.h"
#include "node/update/optimistic_commit.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

using EndingKind = TransactionEnding::Kind;

// The time limits of open transactions are checked this often, and those of records that often.
constexpr Duration kOpenSweepInterval = milliseconds(500), kEndedSweepInterval = seconds(10);
constexpr Duration kDrainPollInterval = milliseconds(20);
// A record keeps this much of the message of a failed write.
constexpr size_t kDoomReasonBytesMax = 1024;
constexpr std::string_view kBeginAgain = "Begin a new transaction, and repeat all of its requests.";
// These are the labels of the metric, in the order of TransactionEnding::Kind.
constexpr std::string_view kEndingNames[] = {"committed", "conflict", "rolled_back",
                                             "expired",   "failed",   "unknown"};

Status TransactionGone(const InteractiveId& id, std::string_view what) {
  return sparql::Gone(StrCat("transaction ", id.Name(), " ", what));
}

TransactionEnding Uncommitted(EndingKind kind, const InteractiveId& id, std::string_view why) {
  const std::string what = StrCat("has ended, and nothing of it was done: ", why);
  return {.kind = kind, .why = sparql::WithAdvice(TransactionGone(id, what), kBeginAgain)};
}

Status CheckSameDataset(const OpenTransaction& open, const auth::Principal* by,
                        std::string_view dataset_id) {
  if (dataset_id == open.dataset_id) return OkStatus();
  if (by != nullptr && by->dataset == open.dataset)
    return TransactionGone(open.id, "has ended, because its dataset was dropped");
  return InvalidArgument("nothing was done: transaction ", open.id.Name(),
                         " belongs to the dataset ",
                         open.dataset.empty() ? rdf::kFirstDataset : open.dataset,
                         "; name that dataset in each of its requests");
}

uint64_t MillisecondsOf(Duration span) { return static_cast<uint64_t>(span / milliseconds(1)); }

}  // namespace

Status OpenTransactions::CheckMayBegin() const {
  if (draining_) return Unavailable("nothing was done: this node is stopping; ask another node");
  const uint64_t limit = settings().Number("max-transactions");
  if (open_.size() < limit) return OkStatus();
  return ResourceExhausted("this node has as many open transactions as max-transactions allows (",
                           limit, "); GET /transactions lists them");
}

Task<StatusOr<InteractiveId>> OpenTransactions::Begin(InteractiveOptions options,
                                                      std::optional<Freshness> past,
                                                      PrincipalPtr by, std::string client,
                                                      MonotonicTime deadline) {
  Shard& system = parts_.work.shards.system();
  if (system.is_witness())
    co_return UnavailableHere(
        "this node is a witness, which keeps no transactions; ask another node");
  // This node may not have heard yet that the upgrade was finalized.
  if (system.formats() < kFormatsWithApplications)
    QR_CO_RETURN_IF_ERROR(co_await system.Freshen(deadline));
  QR_CO_RETURN_IF_ERROR(
      CheckApplicationFormats(system.formats(), "transactions over several requests"));
  options.read_only |= past.has_value();
  auto workspace = std::make_shared<Workspace>(parts_.work, options);
  if (past) QR_CO_RETURN_IF_ERROR(co_await workspace->BeginAt(*past, by, deadline));
  QR_CO_RETURN_IF_ERROR(CheckMayBegin());
  QR_CO_ASSIGN_OR_RETURN(std::string dataset_id, parts_.work.resources.access->DatasetIdOf(by));

  if (incarnation_ == 0)
    incarnation_ = static_cast<uint32_t>(Fingerprint64(parts_.secret(sizeof(uint64_t)))) | 1;
  const auto transaction = std::make_shared<OpenTransaction>(parts_.work.env.executor());
  transaction->id = {parts_.self, incarnation_, ++last_number_,
                     HexEncode(parts_.secret(InteractiveId::kSecretBytes))};
  transaction->user = OwnerNameOf(by.get());
  transaction->has_account = records().Find(transaction->user) != nullptr;
  if (by != nullptr) transaction->dataset = by->dataset;
  transaction->dataset_id = std::move(dataset_id);
  transaction->client = std::move(client);
  transaction->workspace = std::move(workspace);
  transaction->begun = transaction->idle_since = Now();
  open_.emplace(last_number_, transaction);
  if (!std::exchange(sweeps_, true)) parts_.tasks.Spawn(Sweep());
  if (std::exchange(rests_, false)) sweeper_.Wake();
  co_return transaction->id;
}

StatusOr<OpenTransactions::Entry> OpenTransactions::Find(const InteractiveId& id,
                                                         const PrincipalPtr& by,
                                                         bool by_name) const {
  const auto without_record = [&id](std::string_view what) {
    auto ending = std::make_shared<TransactionEnding>();
    ending->why = TransactionGone(id, what);
    return Entry{.open = nullptr, .ending = std::move(ending)};
  };
  if (id.incarnation != incarnation_)
    return without_record(StrCat("is lost, because node ", id.home, " has restarted since"));
  const auto open = open_.find(id.number);
  const auto ended = ended_.find(id.number);
  const bool is_open = open != open_.end(), is_known = is_open || ended != ended_.end();
  if (!is_known && id.number <= last_number_)
    return without_record("has ended, and its node no longer remembers how");
  by_name = by_name && id.secret.empty();
  if (!is_known || !(by_name || auth::SameSecret(id.secret, is_open ? open->second->id.secret
                                                                    : ended->second.secret))) {
    return NotFound("nothing was done: there is no transaction with this id; give the whole id ",
                    "that POST /transactions has answered");
  }
  const bool is_own = OwnerNameOf(by.get()) == (is_open ? open->second->user : ended->second.user);
  const bool operates = by_name && parts_.work.resources.access->Check(by, auth::kOperate).ok() &&
                        (by != nullptr || !parts_.work.resources.access->required());
  if (!is_own && !operates && !QR_MUTANT("transaction-of-other-user")) {
    return sparql::WithAdvice(
        Status(absl::StatusCode::kPermissionDenied,
               StrCat("nothing was done: transaction ", id.Name(), " belongs to another user")),
        "Log in as the user who has begun it.");
  }
  if (is_open && !operates) {
    QR_ASSIGN_OR_RETURN(const std::string dataset, parts_.work.resources.access->DatasetIdOf(by));
    QR_RETURN_IF_ERROR(CheckSameDataset(*open->second, by.get(), dataset));
  }
  if (is_open) return Entry{.open = open->second, .ending = nullptr};
  return Entry{.open = nullptr, .ending = ended->second.ending};
}

Task<StatusOr<OpenTransactions::Entry>> OpenTransactions::Enter(InteractiveId id, PrincipalPtr by,
                                                                bool by_name) {
  QR_CO_ASSIGN_OR_RETURN(Entry entry, Find(id, by, by_name));
  if (entry.open == nullptr) co_return entry;
  OpenTransaction& transaction = *entry.open;
  if (transaction.turn.users() > kWaitingMax) {
    co_return ResourceExhausted(kWaitingMax, " requests of transaction ", id.Name(),
                                " are waiting for their turn already");
  }
  const bool has_turn = co_await transaction.turn.Acquire();
  QR_CHECK(has_turn);
  ++transaction.requests;
  if (transaction.ending == nullptr) co_return entry;
  transaction.turn.Release();
  co_return Entry{.open = nullptr, .ending = transaction.ending};
}

void OpenTransactions::Leave(OpenTransaction& transaction) {
  transaction.committing = false;
  if (transaction.workspace != nullptr) {
    transaction.workspace->FinishReads();
    if (const Status failure = transaction.workspace->failure(); !failure.ok())
      Doom(transaction, sparql::HttpStatusFor(failure), Message(failure));
  }
  transaction.idle_since = Now();
  transaction.turn.Release();
}

void OpenTransactions::End(OpenTransaction& transaction, TransactionEnding ending) {
  if (transaction.ending != nullptr) return;
  ++endings_[static_cast<size_t>(ending.kind)];
  const bool answered = ending.answer.has_value();
  transaction.ending = std::make_shared<const TransactionEnding>(std::move(ending));
  transaction.workspace = nullptr;
  const uint64_t number = transaction.id.number;
  ended_[number] = {transaction.id.secret, transaction.user, transaction.ending};
  ExpiryQueue& queue = answered ? answers_ : reasons_;
  queue.emplace_back(Now() + (answered ? kAnswerKeptFor : kReasonKeptFor), number);
  if (queue.size() > kEndingsMax) {
    ended_.erase(queue.front().second);
    queue.pop_front();
  }
  open_.erase(number);
}

void OpenTransactions::RollBack(OpenTransaction& transaction) {
  End(transaction, Uncommitted(EndingKind::kRolledBack, transaction.id, "it was rolled back"));
}

void OpenTransactions::Doom(OpenTransaction& transaction, int http_status,
                            std::string_view reason) {
  if (transaction.committing) return;
  // Any other status would invite the client to repeat the request, or to doubt its outcome.
  const bool is_final = http_status >= 400 && http_status < 429 && http_status != 408;
  const Status why = TransactionAborted(
      StrCat("one of its writes failed: ", reason.substr(0, kDoomReasonBytesMax)));
  End(transaction, {.kind = EndingKind::kFailed,
                    .why = is_final ? sparql::WithHttpStatus(why, http_status) : why});
}

void OpenTransactions::Doom(const InteractiveId& id, std::string_view reason) {
  const auto found = open_.find(id.number);
  if (found == open_.end() || QR_MUTANT("half-upload-committed")) return;
  const TransactionPtr transaction = found->second;
  if (auth::SameSecret(id.Text(), transaction->id.Text())) Doom(*transaction, 409, reason);
}

void OpenTransactions::NoteCommit(OpenTransaction& transaction,
                                  const StatusOr<proto::MutationResponse>& answer, bool counted,
                                  uint64_t session) {
  const std::string_view outcome = OutcomeOf(answer);
  // The commit has found no leader, or its session has not accepted it.
  if (absl::IsUnavailable(answer.status()) || (answer.ok() && outcome == "none")) return;
  const Status error = answer.ok() ? SessionError(*answer) : answer.status();
  TransactionEnding ending{.why = error, .answer = answer, .counted = counted, .session = session};
  if (error.ok()) {
    ending.kind = EndingKind::kCommitted;
    ending.why = TransactionGone(transaction.id, "has committed, and takes no further requests");
  } else if (outcome == "unknown") {
    ending.why = TransactionGone(transaction.id, "has ended with a commit of unknown outcome");
  } else {
    ending.kind = absl::IsAborted(error) ? EndingKind::kConflict : EndingKind::kFailed;
  }
  End(transaction, std::move(ending));
}

void OpenTransactions::EndAllThat(EndingKind kind,
                                  const std::function<std::string(const OpenTransaction&)>& why) {
  for (auto next = open_.begin(); next != open_.end();) {
    const TransactionPtr transaction = (next++)->second;
    if (transaction->committing) continue;
    if (const std::string reason = why(*transaction); !reason.empty())
      End(*transaction, Uncommitted(kind, transaction->id, reason));
  }
}

std::string OpenTransactions::WhyExpired(const OpenTransaction& transaction) const {
  if (transaction.turn.users() == 0 && Now() - transaction.idle_since >= kIdleMax)
    return StrCat("it got no request for ", kIdleMax / seconds(1), " s");
  const uint64_t limit = settings().Number("transaction-timeout");
  if (Now() - transaction.begun < seconds(limit)) return {};
  return StrCat("it was open for longer than transaction-timeout allows (", limit, " s)");
}

std::optional<Timestamp> OpenTransactions::OldestSnapshotToHold() const {
  const MonotonicTime taken_by = Now() - Duration(seconds(settings().Number("history"))) / 2;
  std::optional<Timestamp> oldest;
  for (const auto& [number, transaction] : open_) {
    const std::optional<Timestamp> snapshot = transaction->workspace->snapshot();
    // A hold lasts for minutes, so a short transaction takes none.
    if (snapshot && transaction->workspace->snapshot_taken() <= taken_by &&
        Now() - transaction->begun >= kOpenSweepInterval)
      oldest = std::min(*snapshot, oldest.value_or(*snapshot));
  }
  return oldest;
}

Task<void> OpenTransactions::Sweep() {
  while (!open_.empty() || !ended_.empty()) {
    rests_ = open_.empty();
    const Duration pause = rests_ ? kEndedSweepInterval : kOpenSweepInterval;
    co_await sweeper_.Until(Now() + pause);
    EndAllThat(EndingKind::kExpired, [this](const auto& one) { return WhyExpired(one); });
    for (ExpiryQueue* queue : {&answers_, &reasons_}) {
      for (; !queue->empty() && queue->front().first <= Now(); queue->pop_front())
        ended_.erase(queue->front().second);
    }
    if (const std::optional<Timestamp> oldest = OldestSnapshotToHold()) {
      // The next sweep tries again. A transaction whose versions are gone says so at its next read.
      const Status held = co_await parts_.holds.Hold(*oldest);
      held.IgnoreError();
    }
  }
  sweeps_ = rests_ = false;
}

proto::TransactionList OpenTransactions::List(const std::optional<std::string>& user) const {
  proto::TransactionList list;
  for (const auto& [number, transaction] : open_) {
    if (user && *user != transaction->user) continue;
    list.set_open(list.open() + 1);
    if (list.open() > kListedMax) continue;
    const bool busy = transaction->turn.users() > 0;
    proto::TransactionList::Row* const row = list.add_rows();
    row->set_name(transaction->id.Name());
    row->set_user(ShownOwner(transaction->user));
    row->set_client(transaction->client);
    row->set_state(transaction->committing ? "committing" : busy ? "busy" : "idle");
    row->set_read_only(transaction->workspace->options().read_only);
    if (const auto at = transaction->workspace->snapshot()) row->set_snapshot(at->value());
    row->set_age_ms(MillisecondsOf(Now() - transaction->begun));
    row->set_idle_ms(busy ? 0 : MillisecondsOf(Now() - transaction->idle_since));
    row->set_requests(transaction->requests);
  }
  return list;
}

// No login has the new name, so a later account cannot use the transaction until it expires.
void OpenTransactions::OnRecordsChanged() {
  for (const auto& [number, transaction] : open_) {
    if (!transaction->has_account || records().Find(transaction->user) != nullptr) continue;
    transaction->has_account = false;
    transaction->user = "removed/" + ShownOwner(transaction->user);
  }
}

// An open transaction may hold erased terms, or write them back. An error may quote them.
void OpenTransactions::ForgetErased() {
  for (auto& [number, remembered] : ended_) {
    const EndingKind kind = remembered.ending->kind;
    if (kind != EndingKind::kConflict && kind != EndingKind::kFailed) continue;
    auto ending = std::make_shared<TransactionEnding>(*remembered.ending);
    ending->why = TransactionAborted("`quadraft compact --erase` has removed the reason");
    if (ending->answer) ending->answer = ending->why;
    remembered.ending = std::move(ending);
  }
  EndAllThat(EndingKind::kFailed, [](const OpenTransaction&) {
    return std::string("`quadraft compact --erase` has erased deleted data meanwhile");
  });
}

Task<void> OpenTransactions::Drain(MonotonicTime until) {
  draining_ = true;
  while (!open_.empty() && Now() < until)
    co_await Sleep(parts_.work.env.executor(), kDrainPollInterval);
  EndAllThat(EndingKind::kFailed,
             [](const OpenTransaction&) { return std::string("its node is stopping"); });
}

void OpenTransactions::AddGauges(std::vector<Gauge>* out) const {
  out->push_back(GaugeOf("quadraft_interactive_transactions_open",
                         "Transactions over several requests that are open on this node.",
                         static_cast<double>(open_.size())));
  for (size_t i = 0; i < endings_.size(); ++i) {
    out->push_back(GaugeOf("quadraft_interactive_transactions_total",
                           "Transactions over several requests that have ended on this node.",
                           static_cast<double>(endings_[i]),
                           StrCat("{outcome=\"", kEndingNames[i], "\"}")));
  }
}

void OpenTransactions::AddStatus(JsonObject* status) const {
  status->Add("interactive_transactions", uint64_t{open_.size()});
}

constinit const Feature kInteractiveFeature = {.install = [](const FeatureContext& node) {
  const Workspace::Parts work{
      node.env,      node.shards, node.queries, node.changes, node.mutations.evaluation(),
      node.resources};
  const auto secret = [&node](size_t bytes) { return node.services.Get<Logins>().Secret(bytes); };
  node.services.Add<OpenTransactions>({work, node.self, node.tasks, node.holds, secret});
}};

}  // namespace quadraft::node
