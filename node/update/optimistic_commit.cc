#include "node/update/optimistic_commit.h"

#include <utility>

#include "absl/strings/match.h"
#include "core/proto/interactive.pb.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/read_patterns.h"
#include "node/auth/request_scope.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// A session keeps only the code and the message of an error, so the message has to tell its kind.
constexpr std::string_view kAborted = "the transaction was aborted, and nothing was done: ";
constexpr std::string_view kUnmet = "nothing was done: the requirement does not hold";

StatusOr<txn::WriteSet> DecodeWrites(const std::string& encoded, bool internal) {
  if (encoded.empty()) return txn::WriteSet();
  QR_ASSIGN_OR_RETURN(txn::WriteSet writes, txn::DecodeWriteSet(encoded));
  for (const auto* quads : {&writes.deletes, &writes.inserts}) {
    for (const rdf::Quad& quad : *quads) {
      if (rdf::IsInternalGraph(quad.graph) != internal)
        return InvalidArgument("nothing was done: a commit mixes internal and other writes");
    }
  }
  return writes;
}

}  // namespace

Origin OptimisticCommit::origin() const {
  if (!by_cluster) return Origin::kUser;
  if (of_dropped_dataset) return Origin::kDroppedDataset;
  if (without_dots) return Origin::kLeavingSite;
  return overrides_shapes ? Origin::kForcedErasure : Origin::kCluster;
}

void OptimisticCommit::set_origin(Origin value) {
  by_cluster = value != Origin::kUser;
  without_dots = value == Origin::kLeavingSite;
  of_dropped_dataset = value == Origin::kDroppedDataset;
  overrides_shapes = value == Origin::kForcedErasure;
}

proto::MutationRequest MutationOf(const OptimisticCommit& commit) {
  proto::OptimisticCommit encoded;
  encoded.set_snapshot(commit.snapshot.value());
  encoded.set_reads(txn::EncodeReadPatterns(commit.reads));
  if (!commit.writes.empty()) encoded.set_writes(txn::EncodeWriteSet(commit.writes));
  if (!commit.internal_writes.empty())
    encoded.set_internal_writes(txn::EncodeWriteSet(commit.internal_writes));
  encoded.set_requirement(commit.requirement.SerializeAsString());
  for (const proto::MutationRequest& step : commit.tail) encoded.add_tail(step.SerializeAsString());
  encoded.set_abandoned(commit.abandoned);
  encoded.set_by_cluster(commit.by_cluster);
  encoded.set_merge(commit.merge);
  encoded.set_without_dots(commit.without_dots);
  encoded.set_of_dropped_dataset(commit.of_dropped_dataset);
  encoded.set_overrides_shapes(commit.overrides_shapes);
  encoded.set_dataset_id(commit.dataset_id);
  encoded.set_read_rights(commit.read_rights);
  proto::MutationRequest request;
  request.set_optimistic(encoded.SerializeAsString());
  return request;
}

proto::MutationRequest MutationIn(const RequestScope& scope, OptimisticCommit commit,
                                  std::string_view client) {
  QR_CHECK(scope.by() == nullptr || commit.origin() == Origin::kUser);
  commit.dataset_id = scope.dataset_id();
  proto::MutationRequest request = MutationOf(commit);
  if (scope.by() != nullptr) EncodeBy(*scope.by(), client, request.mutable_by());
  return request;
}

StatusOr<OptimisticCommit> OptimisticCommitOf(const proto::MutationRequest& request) {
  const auto malformed = [] { return InvalidArgument("nothing was done: a commit is malformed"); };
  proto::OptimisticCommit encoded;
  OptimisticCommit commit;
  if (!encoded.ParseFromString(request.optimistic()) ||
      !commit.requirement.ParseFromString(encoded.requirement()))
    return malformed();
  commit.snapshot = Timestamp(encoded.snapshot());
  commit.abandoned = encoded.abandoned();
  commit.by_cluster = encoded.by_cluster();
  commit.without_dots = encoded.without_dots();
  commit.of_dropped_dataset = encoded.of_dropped_dataset();
  commit.overrides_shapes = encoded.overrides_shapes();
  commit.merge = std::move(*encoded.mutable_merge());
  commit.dataset_id = encoded.dataset_id();
  commit.read_rights = encoded.read_rights();
  QR_ASSIGN_OR_RETURN(commit.reads, txn::DecodeReadPatterns(encoded.reads()));
  QR_ASSIGN_OR_RETURN(commit.writes, DecodeWrites(encoded.writes(), /*internal=*/false));
  QR_ASSIGN_OR_RETURN(commit.internal_writes,
                      DecodeWrites(encoded.internal_writes(), /*internal=*/true));
  for (const std::string& bytes : encoded.tail()) {
    proto::MutationRequest& step = commit.tail.emplace_back();
    if (!step.ParseFromString(bytes) || step.has_condition() || step.restores() ||
        !step.optimistic().empty())
      return malformed();
  }
  return commit;
}

Status TransactionAborted(std::string_view why) {
  return sparql::WithAdvice(Aborted(kAborted, why),
                            "Begin a new transaction, and repeat all of its requests.");
}

Status UnmetRequirement() { return FailedPrecondition(kUnmet); }

bool IsChangedRead(const Status& status) {
  return absl::IsAborted(status) && absl::StartsWith(status.message(), Absl(kAborted));
}

bool IsUnmetRequirement(const Status& status) {
  return absl::IsFailedPrecondition(status) && status.message() == Absl(kUnmet);
}

}  // namespace quadraft::node
