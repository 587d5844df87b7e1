// An update on the leader of a cluster's only shard, and the commands of sessions with any number
// of shards. The log index is the timestamp, so no oracle is needed. The shard's latches
// (node/shard/latches.h) detect conflicts with the proposals that the evaluation has not seen.
//
// An update that reads waits for its turn (node/shard/evaluation_turn.h). Plain data does not.
#ifndef QUADRAFT_NODE_UPDATE_LATCHED_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_LATCHED_UPDATE_H_

#include <optional>

#include "node/shard/evaluation_turn.h"
#include "node/shard/shard.h"
#include "node/update/update_attempt.h"

namespace quadraft::node {

class LatchedUpdate : public UpdateAttempt {
 public:
  // `triple_terms_known` is shared by all updates, and is set once every member knows such terms.
  LatchedUpdate(Env& env, Shard& shard, UpdateEvaluation& evaluation, PendingUpdate& update,
                bool* triple_terms_known)
      : env_(env),
        shard_(shard),
        evaluation_(evaluation),
        update_(update),
        request_(*update.request),
        triple_terms_known_(*triple_terms_known) {}

  std::optional<proto::MutationResponse> KnownAnswer() override;
  Task<StatusOr<DatasetView>> Begin() override;
  Task<StatusOr<Verdict>> Validate(const StatusOr<Evaluated>& result) override;
  Task<StatusOr<proto::MutationResponse>> Commit(StatusOr<Evaluated> result) override;
  void End() override;

 private:
  // Returns the newest format that the request needs, if some member might not know it.
  std::optional<PayloadFormat> FormatNeeded() const;
  Task<StatusOr<Verdict>> ValidateData(const StatusOr<Evaluated>& result);
  Task<StatusOr<Verdict>> ValidateReads(const StatusOr<Evaluated>& result);
  Task<Status> AwaitConflict(std::optional<uint64_t> conflict, const Evaluated& done);
  // Proposes the payload whose latches `ticket` holds. `command` is null outside a session.
  Task<StatusOr<proto::MutationResponse>> Propose(std::string payload, replica::Place place,
                                                  uint64_t ticket,
                                                  std::unique_ptr<txn::SessionCommand> command);
  // Waits until that ticket of the latches is settled, or until the deadline.
  Task<void> AwaitTicket(uint64_t ticket);
  bool Expired() const { return env_.clock().Now() >= update_.deadline; }
  void Unpin();

  Env& env_;
  Shard& shard_;
  UpdateEvaluation& evaluation_;
  PendingUpdate& update_;
  const proto::MutationRequest& request_;
  bool& triple_terms_known_;
  bool members_asked_ = false;
  bool begun_ = false;
  // How often the update has waited for a conflicting one.
  int waits_ = 0;
  // This is empty for plain data.
  std::optional<EvaluationTurn> turn_;
  // What Begin saw: the leader's term, its changes of rights, and the index that it has pinned.
  RaftTerm term_;
  uint64_t record_changes_ = 0;
  std::optional<LogIndex> pinned_;
  // The index from which on a refusal that speaks of the data is as true as a query's answer.
  std::optional<LogIndex> fresh_from_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_LATCHED_UPDATE_H_
