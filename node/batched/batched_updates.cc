#include "node/batched/batched_updates.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "node/auth/owner_name.h"
#include "node/base/fields.h"
#include "node/batched/changes.h"
#include "node/feature/catalog.h"
#include "node/feature/owners.h"
#include "node/update/mutations.h"
#include "node/update/update_text.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

constexpr size_t kBatchedNameBytesMax = 64;
// A command competes with the runner for the progress.
constexpr int kBatchedAttemptsMax = 50;

Status CheckBatchedName(std::string_view name) {
  const auto fits = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_';
  };
  const bool is_flag = name == "true" || name == "false";
  if (!name.empty() && name.size() <= kBatchedNameBytesMax && std::ranges::all_of(name, fits) &&
      !is_flag)
    return OkStatus();
  return InvalidArgument(
      "nothing was done: a batched update needs a name, such as in-batches=rename-years, of up to ",
      kBatchedNameBytesMax, " letters, digits, hyphens and underscores, other than true and false");
}

// The message of a conflict names an internal quad.
Status WithoutBatchedConflict(const Status& status) {
  return IsChangedRead(status)
             ? Unavailable(
                   "nothing was done: the batched update has just changed; send the request again")
             : status;
}

// The refusal of a full disk says that deletions go on.
Status WithNeedForRoom(const Status& status) {
  if (sparql::HttpStatusFor(status) != 507) return status;
  return sparql::WithAdvice(
      status,
      "A batched update needs room even if it only deletes. Use an ordinary DELETE or DROP.");
}

StatusOr<size_t> CountBatchedOperations(const proto::MutationRequest& request) {
  QR_ASSIGN_OR_RETURN(sparql::Update update, ParseRequest(request));
  // Plain data comes without its text.
  if (update.operations.empty())
    update.operations.emplace_back().kind = sparql::UpdateKind::kInsertData;
  for (sparql::UpdateOperation& operation : update.operations)
    QR_RETURN_IF_ERROR(batched::AsModification(std::move(operation)).status());
  return update.operations.size();
}

}  // namespace

Task<StatusOr<std::string>> BatchedUpdates::Admit(PrincipalPtr by) {
  QR_CO_RETURN_IF_ERROR(co_await FreshenWithData(context_, "updates in batches"));
  QR_CO_RETURN_IF_ERROR(
      CheckApplicationFormats(context_.system.formats(), "updates in batches", batched::kFormats));
  co_return context_.access.DatasetIdOf(by);
}

// A client that gets no answer repeats its command, so the runner misses no change for long.
Task<Status> BatchedUpdates::Wake(const Head& head) {
  const Status set =
      co_await SetRecord(context_, head.record(), context_.mutations.FreshBlankPrefix());
  if (set.ok()) co_return set;
  co_return DeadlineExceeded(
      "the outcome is unknown: the cluster may not have noticed the request yet; send it again");
}

Task<Status> BatchedUpdates::SetOwner(PrincipalPtr by, batched::Progress* progress) {
  QR_CO_ASSIGN_OR_RETURN(progress->owner, OwnerFor(by));
  if (!HasLogin(by)) co_return OkStatus();
  const std::string name = OwnerNameOf(by.get());
  progress->owner_generation = GenerationIn(context_.records(), name);
  RecordEdit begin_counting = [](std::optional<std::string>* value) {
    FieldWriter zero;
    zero.Number(0);
    if (!*value) *value = zero.encoded();
    return OkStatus();
  };
  co_return co_await ChangeRecord(context_, GenerationRecordOf(name), std::move(begin_counting));
}

Task<Status> BatchedUpdates::Create(Head* head, PrincipalPtr by, proto::MutationRequest update,
                                    uint64_t fingerprint) {
  if (context_.records().SummaryOf(batched::kRecords).count >= batched::kUpdatesMax) {
    co_return FailedPrecondition(
        "nothing was done: the cluster has ", batched::kUpdatesMax,
        " batched updates; remove finished ones with DELETE /update/batched/NAME");
  }
  update.clear_by();
  const auto operations = std::make_shared<StatusOr<size_t>>();
  const auto text = std::make_shared<std::string>();
  Closure read = [operations, text, update = std::move(update)] {
    *operations = CountBatchedOperations(update);
    *text = batched::Pack(update.SerializeAsString());
  };
  co_await RunOffloaded(context_.env.executor(), std::move(read));
  batched::Progress progress{.fingerprint = fingerprint};
  QR_CO_ASSIGN_OR_RETURN(progress.operations, *operations);
  QR_CO_RETURN_IF_ERROR(co_await SetOwner(by, &progress));
  OptimisticCommit commit;
  commit.internal_writes.inserts.push_back(batched::QuadAt(head->TextPattern(), *text));
  co_return (co_await heads_.Replace(head, progress, std::move(commit),
                                     RequestScope::OfCluster(head->dataset)))
      .status();
}

Task<StatusOr<batched::Head>> BatchedUpdates::Submit(PrincipalPtr by, std::string name,
                                                     proto::MutationRequest update,
                                                     uint64_t fingerprint) {
  QR_CO_RETURN_IF_ERROR(CheckBatchedName(name));
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, co_await Admit(by));
  QR_CO_ASSIGN_OR_RETURN(Head head, co_await heads_.Load(dataset, name));
  if (!head.quad) {
    const Status created = co_await Create(&head, by, std::move(update), fingerprint);
    QR_CO_RETURN_IF_ERROR(WithoutBatchedConflict(WithNeedForRoom(created)));
  } else if (head.progress.phase != batched::Phase::kRemoving &&
             (head.progress.fingerprint != fingerprint || !IsOwner(by, head.progress.owner))) {
    co_return AlreadyExists("nothing was done: the name ", name,
                            " belongs to another batched update, or to another user's; choose "
                            "another name, or remove that update");
  }
  co_return co_await Continue(std::move(head));
}

Task<StatusOr<batched::Head>> BatchedUpdates::Continue(Head head) {
  if (head.progress.stopped()) {
    batched::Progress next = head.progress;
    next.error.clear();
    const Status resumed = co_await heads_.Set(&head, next);
    QR_CO_RETURN_IF_ERROR(WithoutBatchedConflict(resumed));
  }
  QR_CO_RETURN_IF_ERROR(co_await Wake(head));
  if (head.progress.phase != batched::Phase::kRemoving) co_return head;
  co_return Unavailable("nothing was done: the batched update ", head.name,
                        " is being removed; its name will be free soon");
}

Task<Status> BatchedUpdates::Abandon(Head head, bool insists) {
  const uint64_t fingerprint = head.progress.fingerprint;
  for (int attempt = 1; head.quad && head.progress.fingerprint == fingerprint &&
                        head.progress.phase != batched::Phase::kRemoving;
       ++attempt) {
    std::optional<batched::Progress> next = head.progress;
    next->phase = batched::Phase::kRemoving;
    next->error.clear();
    if (head.progress.staged_quads == 0) next.reset();
    const Status set = co_await heads_.Set(&head, next);
    if (set.ok()) break;
    if (!IsChangedRead(set) || !insists || attempt == kBatchedAttemptsMax)
      co_return WithoutBatchedConflict(set);
    QR_CO_ASSIGN_OR_RETURN(head, co_await heads_.Load(head.dataset, head.name));
  }
  co_return co_await Wake(head);
}

Task<StatusOr<std::vector<batched::Head>>> BatchedUpdates::List(PrincipalPtr by) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, co_await Admit(by));
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await heads_.quads().Now());
  QR_CO_ASSIGN_OR_RETURN(std::vector<Head> heads,
                         co_await heads_.LoadAll(std::vector<std::string>(1, dataset), now));
  if (!IsOperator(context_.access, by))
    std::erase_if(heads, [&by](const Head& head) { return !IsOwner(by, head.progress.owner); });
  co_return heads;
}

Task<StatusOr<batched::Head>> BatchedUpdates::Find(PrincipalPtr by, std::string name) {
  QR_CO_RETURN_IF_ERROR(CheckBatchedName(name));
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, co_await Admit(by));
  QR_CO_ASSIGN_OR_RETURN(Head head, co_await heads_.Load(dataset, name));
  if (head.quad && (IsOwner(by, head.progress.owner) || IsOperator(context_.access, by)))
    co_return head;
  co_return NotFound("there is no batched update named ", name, "; GET /update/batched lists them");
}

Task<StatusOr<batched::Head>> BatchedUpdates::Resume(PrincipalPtr by, std::string name) {
  QR_CO_ASSIGN_OR_RETURN(Head head, co_await Find(by, std::move(name)));
  QR_CO_RETURN_IF_ERROR(CheckMayChange(context_.access, by, head.progress.owner));
  batched::Progress& progress = head.progress;
  const bool has_no_owner = progress.owner.name.ends_with(kRemovedOwnerSuffix) ||
                            (progress.owner.name.empty() && HasLogin(by));
  if (has_no_owner && progress.stopped() && progress.phase == batched::Phase::kCommitting) {
    QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kAdmin));
    QR_CO_RETURN_IF_ERROR(co_await SetOwner(by, &progress));
    progress.operations = progress.operation + 1;
  }
  co_return co_await Continue(std::move(head));
}

Task<Status> BatchedUpdates::Remove(PrincipalPtr by, std::string name) {
  QR_CO_ASSIGN_OR_RETURN(Head head, co_await Find(by, std::move(name)));
  QR_CO_RETURN_IF_ERROR(CheckMayChange(context_.access, by, head.progress.owner));
  co_return co_await Abandon(std::move(head));
}

}  // namespace quadraft::node
