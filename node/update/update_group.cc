#include "node/update/update_group.h"

#include <map>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "node/auth/request_scope.h"
#include "node/query/dataset_work.h"
#include "node/update/dot_writes.h"
#include "node/update/stored_names.h"
#include "sparql/shacl/commit/schema.h"
#include "sparql/update/overlay_view.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

constexpr size_t kGroupedRequestBytesMax = 16u << 10;

// `schema` is null in a cluster without shapes.
bool NeedsValidation(const txn::WriteSet& writes, const sparql::shacl::Schema* schema) {
  if (QR_MUTANT("group-member-not-validated")) return false;
  return schema == nullptr ? sparql::shacl::InsertsIntoShapesRoot(writes)
                           : schema->IsConcernedBy(writes, std::nullopt);
}

// `written` says of each quad whether the group inserts it. Returns false if `writes` disagree.
bool AddUnlessUndoing(const txn::WriteSet& writes, std::map<rdf::Quad, bool>* written) {
  bool agrees = true;
  for (const rdf::Quad& quad : writes.inserts) agrees &= written->emplace(quad, true).first->second;
  for (const rdf::Quad& quad : writes.deletes)
    agrees &= !written->emplace(quad, false).first->second;
  return agrees || QR_MUTANT("group-hides-change");
}

class GroupBuilder {
 public:
  explicit GroupBuilder(std::shared_ptr<const store::ReadView> base)
      : terms_(sparql::OverlayTerms::Beneath(std::move(base))) {}

  // Returns the data as the updates so far have left it.
  std::shared_ptr<const store::ReadView> view() const {
    if (QR_MUTANT("group-member-sees-only-the-snapshot")) return terms_.base();
    return view_;
  }
  bool HasRoomFor(const Evaluated& one, size_t bytes_max) const {
    return bytes_ + one.encoded.size() <= bytes_max &&
           group_.together.effect.reads.size() + one.effect.reads.size() <=
               sparql::kReadPatternsMax;
  }

  Status Add(const Evaluated& one) {
    bytes_ += one.encoded.size();
    QR_ASSIGN_OR_RETURN(group_.counts.emplace_back(), CountChanges(one, *view_, {}));
    for (const rdf::Quad& quad : one.effect.writes.deletes)
      QR_RETURN_IF_ERROR(writes_.Delete(quad));
    for (const rdf::Quad& quad : one.effect.writes.inserts)
      QR_RETURN_IF_ERROR(writes_.Insert(quad));
    for (const auto* change : writes_.TakeChanged())
      QR_RETURN_IF_ERROR(view_->Apply(*change, &terms_));
    std::vector<txn::ReadPattern>& reads = group_.together.effect.reads;
    for (const txn::ReadPattern& read : one.effect.reads) {
      if (!sparql::HasPattern(reads, read)) reads.push_back(read);
    }
    return OkStatus();
  }

  UpdateGroup Take() {
    group_.together.effect.writes = writes_.Take();
    return std::move(group_);
  }

 private:
  sparql::OverlayTerms terms_;
  const std::shared_ptr<sparql::OverlayView> view_ = std::make_shared<sparql::OverlayView>(&terms_);
  // HasRoomFor bounds the writes.
  sparql::NetWrites writes_{SIZE_MAX};
  size_t bytes_ = 0;
  UpdateGroup group_;
};

}  // namespace

// A prepare records the outcome of only one session, and a condition needs the dataset's digest.
bool MayJoinGroup(const Change& change) {
  const proto::MutationRequest& request = *change.request;
  return !change.clear && !change.fetched && !request.has_session() && !request.has_condition() &&
         change.optimistic == nullptr &&
         request.update().size() + request.write_set().size() <= kGroupedRequestBytesMax;
}

StatusOr<UpdateGroup> EvaluateGroup(const Evaluated& first, const std::vector<GroupMember>& members,
                                    std::shared_ptr<const store::ReadView> view, size_t bytes_max,
                                    Undoing undoing) {
  GroupBuilder group(std::move(view));
  std::map<rdf::Quad, bool> written;
  if (undoing == Undoing::kEndsGroup) AddUnlessUndoing(first.effect.writes, &written);
  QR_RETURN_IF_ERROR(group.Add(first));
  for (const GroupMember& member : members) {
    const RequestScope scope(member.rights);
    const DatasetView dataset = scope.View({.view = group.view(), .exact = false});
    sparql::QueryLimits limits = member.limits;
    UseIndexesOfDataset(member.rights.get(), &limits);
    StatusOr<Evaluated> one = EvaluateChange(*member.change, dataset, member.blank_prefix, limits);
    if (!one.ok() || WritesMergeableGraph(one->effect.writes) ||
        NeedsValidation(one->effect.writes, first.schema.get()) ||
        !group.HasRoomFor(*one, bytes_max))
      break;
    if (!scope.dataset_id().empty()) one = InStoredNames(scope.dataset_id(), *std::move(one));
    if (undoing == Undoing::kEndsGroup && !AddUnlessUndoing(one->effect.writes, &written)) break;
    QR_RETURN_IF_ERROR(group.Add(*one));
  }
  UpdateGroup taken = group.Take();
  if (!QR_MUTANT("group-skips-key-index")) taken.together.key_builds = first.key_builds;
  size_t changes = 0;
  for (const auto& counts : taken.counts) changes += counts.inserted + counts.deleted;
  QR_CHECK(undoing != Undoing::kEndsGroup || changes <= written.size() ||
           QR_MUTANT("group-hides-change"))
      << "a shared commit would hide a change from those who follow it";
  return taken;
}

}  // namespace quadraft::node
