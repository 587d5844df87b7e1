#include "node/update/update_batcher.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/container/flat_hash_set.h"
#include "core/base/mutant.h"
#include "core/txn/write_batch.h"
#include "node/auth/graph_use.h"
#include "node/base/service.h"
#include "node/query/read_set.h"
#include "node/shard/write_set_shard.h"
#include "node/txn/schema_guard.h"
#include "node/update/blind_writes.h"

namespace quadraft::node {
namespace {

// Internal and mergeable graphs have rules that depend on what else a commit writes.
constexpr std::string_view kReservedNames = "urn:quadraft:";
// An update with less time than this does not wait.
constexpr Duration kTimeLeftMin = milliseconds(100);
// A batch has the deadline of its first member, which takes at most this much from the others.
constexpr Duration kDeadlinesApartMax = milliseconds(20);
// The leader's event loop decodes and applies a batch in one step.
constexpr size_t kBatchBytesMax = 30u << 10;
// The encoding of a batch may need this many more bytes for each quad than its members did.
constexpr size_t kRenumberedQuadBytes = 4;
// A transaction needs all of its shards, so a batch spans few, and soon gives up waiting for one.
constexpr size_t kBatchShardsMax = 8;
constexpr Duration kTransactionBeginsWithin = milliseconds(250);

// The client's address only serves the audit log of the node that received the request.
bool HaveSameRights(const proto::MutationRequest& first, const proto::MutationRequest& second) {
  if (QR_MUTANT("batch-mixes-users")) return true;
  if (!first.has_by() || !second.has_by()) return first.has_by() == second.has_by();
  const proto::Principal &a = first.by(), &b = second.by();
  return a.name() == b.name() && a.proof() == b.proof() && a.limit() == b.limit() &&
         a.login() == b.login() && a.purpose() == b.purpose() && a.session() == b.session() &&
         a.dataset() == b.dataset() && std::ranges::equal(a.groups(), b.groups());
}

// Returns true for the errors which say that nothing was done.
bool IsRefusal(const Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kPermissionDenied:
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kUnauthenticated:
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kUnimplemented:
      return true;
    default:
      return false;
  }
}

std::span<const uint32_t> UnchangedIn(const proto::MutationResponse& response) {
  return {response.unchanged().data(), static_cast<size_t>(response.unchanged_size())};
}

StatusOr<std::vector<txn::WriteBatch::Counts>> CountsOfMembers(
    const txn::WriteBatch& writes, const StatusOr<proto::MutationResponse>& response) {
  QR_RETURN_IF_ERROR(response.status());
  return writes.Divide({.inserted = response->inserted(), .deleted = response->deleted()},
                       UnchangedIn(*response));
}

std::vector<std::string_view> SubjectsOfWriteSet(const txn::WriteSetParts& parts) {
  std::vector<std::string_view> subjects;
  for (const auto* quads : {&parts.deletes, &parts.inserts}) {
    for (const txn::WriteSetParts::Numbers& quad : *quads) subjects.push_back(parts.terms[quad[0]]);
  }
  return subjects;
}

std::string GraphsOfWriteSet(std::string_view write_set) {
  const StatusOr<txn::WriteSetParts> parts = txn::ParseWriteSet(write_set);
  QR_CHECK(parts.ok()) << "the batch has parsed it";
  const StatusOr<txn::WriteSet> few = txn::RepresentativeQuads(*parts);
  QR_CHECK(few.ok()) << "the commit has decoded it";
  return GraphsWrittenBy(*few, std::nullopt);
}

}  // namespace

// The members of a batch are all of one shard, or all of several.
class UpdateBatcher::Batch {
 public:
  explicit Batch(const Shards& shards)
      : shards_(shards), keeps_subjects_apart_(EnforcesShapes(shards.system().state().records())) {}

  // `positions` are those of the member's shards.
  bool Add(const MemberPtr& member, const txn::WriteSetParts& parts,
           const std::vector<size_t>& positions) {
    const size_t quads = parts.deletes.size() + parts.inserts.size();
    const size_t bytes =
        bytes_ + member->update.request->write_set().size() + quads * kRenumberedQuadBytes;
    if (!members_.empty() && !(SharesWith(*member, positions) && Holds(bytes, quads))) return false;
    std::vector<std::string_view> subjects;
    if (keeps_subjects_apart_) subjects = SubjectsOfWriteSet(parts);
    const auto is_taken = [this](std::string_view subject) { return subjects_.contains(subject); };
    if (std::ranges::any_of(subjects, is_taken) || !writes_.Add(parts)) return false;
    subjects_.insert(subjects.begin(), subjects.end());
    for (const size_t position : positions) {
      if (!Touches(position)) positions_.push_back(position);
    }
    members_.push_back(member);
    bytes_ = bytes;
    return true;
  }

  const std::vector<MemberPtr>& members() const { return members_; }
  const txn::WriteBatch& writes() const { return writes_; }
  bool is_transaction() const { return positions_.size() > 1; }

  PendingUpdate AsUpdate(MonotonicTime now) const {
    const PendingUpdate& first = members_.front()->update;
    auto request = std::make_shared<proto::MutationRequest>();
    request->set_write_set(writes_.Encode());
    if (first.request->has_by()) *request->mutable_by() = first.request->by();
    request->set_wants_graphs(first.request->wants_graphs());
    request->set_wants_unchanged(true);
    // The sender of a batch may not have known of the shapes.
    const auto is_apart = [](const MemberPtr& member) {
      return !member->update.request->wants_unchanged() || member->update.request->subjects_apart();
    };
    request->set_subjects_apart(keeps_subjects_apart_ && std::ranges::all_of(members_, is_apart));
    const auto is_gone = [](const MemberPtr& member) {
      return member->update.client_gone && member->update.client_gone();
    };
    PendingUpdate update{
        .request = std::move(request), .deadline = first.deadline, .client_gone = [this, is_gone] {
          return std::ranges::all_of(members_, is_gone);
        }};
    update.route = first.route;
    update.shard = first.shard;
    for (const MemberPtr& member : members_)
      update.deadline = std::min(update.deadline, member->update.deadline);
    if (is_transaction()) update.commits_by = now + kTransactionBeginsWithin;
    return update;
  }

 private:
  bool Touches(size_t position) const {
    return std::ranges::find(positions_, position) != positions_.end();
  }

  bool SharesWith(const Member& member, const std::vector<size_t>& positions) const {
    const auto is_new = [this](size_t position) { return !Touches(position); };
    const auto more = static_cast<size_t>(std::ranges::count_if(positions, is_new));
    if (is_transaction() != (positions.size() > 1)) return false;
    if (positions_.size() + more > (is_transaction() ? kBatchShardsMax : 1)) return false;
    const Member& first = *members_.front();
    return member.leader_timeout == first.leader_timeout &&
           member.update.shard == first.update.shard &&
           std::chrono::abs(member.update.deadline - first.update.deadline) <= kDeadlinesApartMax &&
           member.update.request->wants_graphs() == first.update.request->wants_graphs() &&
           HaveSameRights(*member.update.request, *first.update.request);
  }

  // Other updates may pass a long entry, whose commit then cannot list its unchanged quads. A
  // transaction with more subjects would read all shards.
  bool Holds(size_t bytes, size_t more_quads) const {
    if (bytes > kBatchBytesMax || shards_.system().IsLong(bytes)) return false;
    return !is_transaction() ||
           (bytes <= BlindWrites::kBytesMax && writes_.quads() + more_quads <= kReadSetSubjectsMax);
  }

  const Shards& shards_;
  // Shapes can judge the members apart only if they share no subject.
  const bool keeps_subjects_apart_;
  // These point into the requests of the members. The set is never iterated.
  absl::flat_hash_set<std::string_view> subjects_;
  std::vector<MemberPtr> members_;
  std::vector<size_t> positions_;
  txn::WriteBatch writes_;
  size_t bytes_ = 0;
};

UpdateBatcher::UpdateBatcher(Parts parts, Commit commit)
    : parts_(parts), commit_(std::move(commit)) {}

UpdateBatcher::~UpdateBatcher() {
  if (timer_ != TimerId()) parts_.env.executor().Cancel(timer_);
}

// An older leader would not list the unchanged quads. A traced update keeps its own spans.
bool UpdateBatcher::Takes(const PendingUpdate& update) const {
  const proto::MutationRequest& request = *update.request;
  const std::string& write_set = request.write_set();
  if (write_set.empty() || write_set.size() > kMemberBytesMax || !request.update().empty() ||
      !request.optimistic().empty() || request.has_session() || request.has_condition() ||
      request.restores() || !request.traceparent().empty()) {
    return false;
  }
  return parts_.options.joins_plain_data &&
         (parts_.settings == nullptr || parts_.settings->Now().batch_updates) &&
         parts_.shards.system().formats() >= kFormatsWithApplications &&
         update.deadline >= parts_.env.clock().Now() + kTimeLeftMin;
}

Task<UpdateBatcher::Response> UpdateBatcher::Run(PendingUpdate update, Duration leader_timeout) {
  if (!waiting_.empty() || under_way_ >= parts_.options.busy_from) {
    const auto member = std::make_shared<Member>(Member{std::move(update), leader_timeout});
    // That function refers to the caller's frame, which may be destroyed before the batch ends.
    const absl::Cleanup forget_client = [&member] { member->update.client_gone = nullptr; };
    const auto wait = [this, &member](auto resume) {
      member->resume = std::move(resume);
      waiting_.push_back(member);
      Schedule();
    };
    std::optional<Response> shared = co_await Callback<std::optional<Response>>(wait);
    if (shared) co_return *std::move(shared);
    update = std::move(member->update);
  }
  ++under_way_;
  Task<Response> alone = commit_(std::move(update), leader_timeout);
  Response response = co_await std::move(alone);
  Ended(1);
  co_return response;
}

bool UpdateBatcher::ShouldLeave() const {
  return under_way_ < parts_.options.busy_from || waiting_.size() >= under_way_;
}

void UpdateBatcher::Schedule() {
  if (waiting_.empty() || posted_) return;
  Executor& executor = parts_.env.executor();
  if (ShouldLeave()) {
    posted_ = true;
    executor.Post([this, alive = std::weak_ptr<bool>(alive_)] {
      if (alive.expired()) return;
      posted_ = false;
      SendWaiting();
    });
  } else if (timer_ == TimerId()) {
    timer_ = executor.RunAfter(parts_.options.wait_max, [this] {
      timer_ = TimerId();
      SendWaiting();
    });
  }
}

void UpdateBatcher::Ended(size_t updates) {
  under_way_ -= updates;
  Schedule();
}

void UpdateBatcher::SendWaiting() {
  if (timer_ != TimerId()) parts_.env.executor().Cancel(std::exchange(timer_, TimerId()));
  const Shards& shards = parts_.shards;
  std::vector<std::unique_ptr<Batch>> batches;
  std::vector<MemberPtr> alone;
  std::vector<size_t> positions;
  const auto place = [&](const MemberPtr& member) {
    const std::string& write_set = member->update.request->write_set();
    if (shards.awaits_directory() || write_set.find(kReservedNames) != write_set.npos) return false;
    const StatusOr<txn::WriteSetParts> parts = txn::ParseWriteSet(write_set);
    if (!parts.ok() || (parts->deletes.empty() && parts->inserts.empty())) return false;
    positions.clear();
    if (shards.map().size() > 1 &&
        !AddPositionsOf(*parts, shards.map(), kBatchShardsMax, &positions))
      return false;
    // Only recent batches are tried, so that updates of one quad cost no quadratic time.
    constexpr size_t kBatchesTriedMax = 32;
    for (size_t tried = 0; tried < std::min(batches.size(), kBatchesTriedMax); ++tried) {
      if (batches[batches.size() - 1 - tried]->Add(member, *parts, positions)) return true;
    }
    auto batch = std::make_unique<Batch>(shards);
    if (!batch->Add(member, *parts, positions)) return false;
    batches.push_back(std::move(batch));
    return true;
  };
  for (const MemberPtr& member : std::exchange(waiting_, {})) {
    if (!place(member)) alone.push_back(member);
  }
  for (std::unique_ptr<Batch>& batch : batches) {
    if (batch->members().size() == 1) {
      alone.push_back(batch->members().front());
    } else {
      parts_.tasks.Spawn(CommitBatch(std::move(batch)));
    }
  }
  for (const MemberPtr& member : alone) std::exchange(member->resume, nullptr)(std::nullopt);
}

Task<void> UpdateBatcher::CommitBatch(std::unique_ptr<Batch> batch) {
  const std::vector<MemberPtr>& members = batch->members();
  under_way_ += members.size();
  if (parts_.is_counted) {
    parts_.metrics.update_batches_total.Add();
    parts_.metrics.updates_batched_total.Add(members.size());
  }
  Task<Response> commit =
      commit_(batch->AsUpdate(parts_.env.clock().Now()), members.front()->leader_timeout);
  const Response response = co_await std::move(commit);
  Ended(members.size());

  const StatusOr<std::vector<txn::WriteBatch::Counts>> counts =
      CountsOfMembers(batch->writes(), response);
  // A refusal may be due to one member, or to a shard that only some need. A shard that the whole
  // batch needs has had all the time that its members have.
  const bool lacks_common_shard = absl::IsUnavailable(counts.status()) && !batch->is_transaction();
  const bool repeats = (IsRefusal(counts.status()) && !lacks_common_shard) ||
                       (!counts.ok() && QR_MUTANT("batch-repeated-although-unknown"));
  std::vector<std::vector<uint32_t>> unchanged;
  if (counts.ok()) unchanged = batch->writes().DivideUnchanged(UnchangedIn(*response));
  for (size_t i = 0; i < members.size(); ++i) {
    std::optional<Response> answer;
    if (counts.ok()) {
      if (!members[i]->update.request->wants_unchanged()) unchanged[i].clear();
      answer = CountsResponse(response->log_index(), (*counts)[i].inserted, (*counts)[i].deleted,
                              unchanged[i]);
      if (response->has_graphs_written()) {
        (*answer)->set_graphs_read(response->graphs_read());
        (*answer)->set_graphs_written(GraphsOfWriteSet(members[i]->update.request->write_set()));
      }
    } else if (!repeats) {
      answer = counts.status();
    }
    std::exchange(members[i]->resume, nullptr)(std::move(answer));
  }
}

}  // namespace quadraft::node
