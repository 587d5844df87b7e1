// The part of Oracle that runs on its leader: it reserves and grants timestamps.
#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

// All nodes can read TimestampGrant::commit once the cluster writes these formats.
constexpr uint32_t kFormatsWithCommitInGrants = 16;

}  // namespace

void Oracle::HandleRequests() {
  for (const RpcMethod method :
       {RpcMethod::kGrant, RpcMethod::kGrantToFollower, RpcMethod::kGrantWithMarks}) {
    rpc_.HandleRepeatable(
        method, [this, method](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
          Request request;
          if (!request.Decode(method, bytes))
            return reply(DataLoss("the request for a timestamp could not be decoded"));
          auto send = [reply = std::move(reply)](const StatusOr<TimestampGrant>& grant) mutable {
            if (!grant.ok()) return reply(grant.status());
            reply(EncodeTimestampGrant(*grant));
          };
          tasks_.Spawn(Answer(from, std::move(request), std::move(send)));
        });
  }
  rpc_.HandleRepeatable(
      RpcMethod::kDeclareQuiet, [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
        uint64_t group = 0, index = 0, named = 0;
        if (!GetVarint(&bytes, &group) || !GetVarint(&bytes, &index) || !GetVarint(&bytes, &named))
          return reply(DataLoss("the declaration of a quiet shard could not be decoded"));
        if (!AcceptHere({GroupId(group), LogIndex(index), Timestamp(named)}))
          return reply(Aborted("the declaration does not cite the last grant of its group"));
        reply(std::string());
      });
  rpc_.Handle(RpcMethod::kSealTimestamps,
              [this](NodeId, std::string_view, RpcEndpoint::Reply reply) {
                tasks_.Spawn(AnswerSeal(std::move(reply)));
              });
}

bool Oracle::AcceptHere(const QuietDeclaration& declaration) {
  return has_marks() && replicas_.is_leader(group_) &&
         registered_ == std::pair(group_, replicas_.raft(group_).term()) &&
         register_.Accept(declaration);
}

Task<void> Oracle::Answer(NodeId from, Request request, GrantDone done) {
  done(co_await GrantTo(from, request));
}

Task<StatusOr<RaftTerm>> Oracle::ConfirmFor(NodeId from, const Request& request) {
  const GroupId group = group_;
  const RaftTerm term = replicas_.raft(group).term();
  std::vector<NodeId> followers;
  const auto suffice = [&] {
    const std::optional<LogIndex> commit = replicas_.CommitConfirmedBy(group, followers, term);
    return commit && replicas_.applied_index(group) >= *commit;
  };
  if (request.group == group) {
    if (request.followed == term) followers.push_back(from);
    if (suffice()) co_return RaftTerm();
    followers.insert(followers.end(), request.voters.begin(), request.voters.end());
    if (suffice()) co_return QR_MUTANT("grant-without-confirmation") ? RaftTerm() : term;
  }
  if (QR_MUTANT("grant-without-confirmation")) co_return RaftTerm();
  const Status barrier =
      co_await Callback<Status>([&](auto done) { replicas_.ReadBarrier(group, std::move(done)); });
  if (!barrier.ok()) co_return Unavailable(barrier.message());
  co_return RaftTerm();
}

Task<StatusOr<TimestampGrant>> Oracle::GrantTo(NodeId from, const Request& request) {
  const GroupId group = group_;
  const auto lost = [this] {
    return Unavailable("node ", self_, " does not lead the group that gives timestamps");
  };
  if (!replicas_.is_leader(group)) co_return lost();
  const RaftTerm term = replicas_.raft(group).term();
  TimestampGrant grant;
  QR_CO_ASSIGN_OR_RETURN(grant.unconfirmed, co_await ConfirmFor(from, request));
  while (LeadsIn(group, term) && !HasWindowIn(term)) {
    Task<Status> reserve = records_ == nullptr ? Reserve(term) : ReserveInRecord(term);
    QR_CO_RETURN_IF_ERROR(co_await std::move(reserve));
  }
  if (!LeadsIn(group, term)) co_return lost();
  // This node has applied all that was committed when the request came, so these are up to date.
  if (request.last_recovery != LastRecovery() && !QR_MUTANT("lost-group-gets-timestamps"))
    co_return Unavailable("a shard was recovered, and the asking node has not applied that yet");
  if (has_marks() && !request.marks_as_of)
    co_return Unavailable(
        "the upgrade was finalized, and the asking node has not applied that yet");
  if (request.named != GroupId() && !register_.Serves(request.named))
    co_return Unavailable("group ", request.named, " is no shard in the directory of node ", self_);

  grant.at = Timestamp(window_.next++);
  if (records_ != nullptr && replicas_.formats() >= kFormatsWithCommitInGrants)
    grant.commit = replicas_.raft(group).commit();
  if (!request.marks_as_of) co_return grant;
  if (std::exchange(registered_, {group, term}) != std::pair(group, term)) register_.Restart();
  grant.marks = register_.Grant(grant.at, request.named, *request.marks_as_of);
  co_return grant;
}

Task<void> Oracle::AnswerSeal(RpcEndpoint::Reply reply) {
  const StatusOr<Timestamp> reserved = co_await SealHere();
  if (!reserved.ok()) co_return reply(reserved.status());
  reply(EncodeTimestampGrant({*reserved}));
}

Task<StatusOr<Timestamp>> Oracle::SealHere() {
  auto propose = [&](auto done) {
    replicas_.Propose(meta::MetaData::kMetaGroup, meta::EncodeSeal(), std::move(done));
  };
  const auto result = co_await Callback<StatusOr<replica::ProposalResult>>(std::move(propose));
  if (!result.ok())
    co_return Unavailable("the meta group is not sealed: ", result.status().message());
  co_return meta::DecodeReserved(result->result);
}

bool Oracle::LeadsIn(GroupId group, RaftTerm term) const {
  return group == group_ && replicas_.is_leader(group) && replicas_.raft(group).term() == term &&
         (records_ != nullptr || !meta_->data().sealed());
}

bool Oracle::HasWindowIn(RaftTerm term) const {
  return window_.group == group_ && window_.term == term && window_.next <= window_.last &&
         (records_ == nullptr || ReservedInRecord().value() == window_.last);
}

Timestamp Oracle::ReservedInRecord() const {
  return std::max(floor_, ReservedTimestampIn(*records_));
}

// When reservations run concurrently, only one succeeds, and the others use its window.
Task<Status> Oracle::ReserveInRecord(RaftTerm term) {
  const uint64_t count =
      replicas_.raft(group_).configuration().has_many_learners() ? kLargeWindow : kWindow;
  const uint64_t last = ReservedInRecord().value() + count;
  std::string payload = txn::EncodeRecordChanges(
      {{std::string(kTimestampsRecord), StrCat(last), records_->FingerprintOf(kTimestampsRecord)}});
  auto propose = [&](auto done) { replicas_.Propose(group_, std::move(payload), std::move(done)); };
  const auto result = co_await Callback<StatusOr<replica::ProposalResult>>(std::move(propose));
  if (result.ok()) window_ = {group_, term, last - count + 1, last};
  if (result.ok() || absl::IsAborted(result.status())) co_return OkStatus();
  co_return Unavailable("no timestamps could be reserved: ", result.status().message());
}

// Others may do so at the same time: the largest window counts, and what lies between is never
// given out.
Task<Status> Oracle::Reserve(RaftTerm term) {
  if (QR_MUTANT("window-used-before-reserved")) {
    window_ = {meta::MetaData::kMetaGroup, term, meta_->data().reserved().value() + 1,
               meta_->data().reserved().value() + kWindow};
    co_return OkStatus();
  }
  const uint64_t reserved = meta_->data().reserved().value();
  const uint64_t written = written_ ? written_().value() : 0;
  const uint64_t count = kWindow + (written > reserved + 1 ? written - reserved : 0);
  const auto result = co_await Callback<StatusOr<replica::ProposalResult>>([&](auto done) {
    replicas_.Propose(meta::MetaData::kMetaGroup, meta::EncodeReserve(count), std::move(done));
  });
  if (!result.ok())
    co_return Unavailable("no timestamps could be reserved: ", result.status().message());
  QR_CO_ASSIGN_OR_RETURN(const Timestamp last, meta::DecodeReserved(result->result));
  if (window_.term == term && window_.last >= last.value()) co_return OkStatus();
  SIM_SOMETIMES(window_.last != 0, "another-window-reserved");
  window_ = {meta::MetaData::kMetaGroup, term, last.value() - kWindow + 1, last.value()};
  co_return OkStatus();
}

}  // namespace quadraft::node
