#include "node/feature/internal_quads.h"

#include "core/base/check.h"
#include "core/rdf/internal_graph.h"
#include "node/backup/version_holds.h"
#include "node/update/mutations.h"

namespace quadraft::node {
namespace {

// A part of a deletion ends once its subjects and objects have this size, to fit into one entry.
constexpr size_t kDeletedPartBytes = 16u << 20;

class HeldStream : public ChangeStream {
 public:
  HeldStream(const FeatureContext& context, ChangesRequest request)
      : context_(context),
        needed_(request.from_nothing ? request.until : request.since),
        stream_(request.patterns.empty() ? nullptr : context.changes.Read(std::move(request))) {}

  Task<StatusOr<std::vector<Toggle>>> Next() override {
    if (stream_ == nullptr) co_return std::vector<Toggle>();
    // Without the hold the read goes on, and fails only if its versions do go.
    if (context_.Now() >= hold_from_) (co_await context_.holds.Hold(needed_)).IgnoreError();
    co_return co_await stream_->Next();
  }

 private:
  const FeatureContext& context_;
  const Timestamp needed_;
  const MonotonicTime hold_from_ = context_.Now() + InternalQuads::kHoldAfter;
  const std::unique_ptr<ChangeStream> stream_;
};

Task<StatusOr<Timestamp>> TimestampOfCommit(Task<StatusOr<proto::MutationResponse>> commit) {
  QR_CO_ASSIGN_OR_RETURN(const proto::MutationResponse response, co_await std::move(commit));
  co_return Timestamp(response.log_index());
}

}  // namespace

Task<StatusOr<Timestamp>> InternalQuads::Now() const {
  return context_.changes.Now(context_.Deadline());
}

Task<Status> InternalQuads::ReadPresent(std::function<Task<Status>(Timestamp)> read) const {
  for (int attempt = 0; attempt < kPresentReadsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await Now());
    const Status status = co_await read(now);
    if (!OldestLeft(status)) co_return status;
  }
  co_return Unavailable("the cluster gave up its old versions during each of ", kPresentReadsMax,
                        " reads; retry once no compaction runs and no disk is nearly full");
}

std::unique_ptr<ChangeStream> InternalQuads::Stream(ChangesRequest request) const {
  return std::make_unique<HeldStream>(context_, std::move(request));
}

Task<StatusOr<bool>> InternalQuads::VisitBatches(ChangesRequest request, BatchVisitor visit) const {
  HeldStream stream(context_, std::move(request));
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> batch, co_await stream.Next());
    if (batch.empty()) co_return true;
    QR_CO_ASSIGN_OR_RETURN(const bool goes_on, co_await visit(std::move(batch)));
    if (!goes_on) co_return false;
  }
}

Task<Status> InternalQuads::Visit(ChangesRequest request, Visitor visit) const {
  HeldStream stream(context_, std::move(request));
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> batch, co_await stream.Next());
    if (batch.empty()) co_return OkStatus();
    for (const Toggle& toggle : batch) QR_CO_RETURN_IF_ERROR(visit(toggle.quad));
  }
}

Task<StatusOr<std::vector<rdf::Quad>>> InternalQuads::Read(txn::ReadPattern pattern, Timestamp at,
                                                           size_t quads_max) const {
  QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles,
                         co_await context_.changes.ReadAll(QuadsAt(pattern, at), quads_max));
  std::vector<rdf::Quad> quads;
  quads.reserve(toggles.size());
  for (Toggle& toggle : toggles) quads.push_back(std::move(toggle.quad));
  co_return quads;
}

Task<StatusOr<std::vector<rdf::Quad>>> InternalQuads::ReadNow(txn::ReadPattern pattern,
                                                              size_t quads_max) const {
  std::vector<rdf::Quad> quads;
  std::function<Task<Status>(Timestamp)> read = [&](Timestamp now) -> Task<Status> {
    QR_CO_ASSIGN_OR_RETURN(quads, co_await Read(pattern, now, quads_max));
    co_return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await ReadPresent(std::move(read)));
  co_return quads;
}

Task<StatusOr<Timestamp>> InternalQuads::Commit(const OptimisticCommit& commit) const {
  return TimestampOfCommit(Run(MutationOf(commit)));
}

Task<StatusOr<proto::MutationResponse>> InternalQuads::Run(proto::MutationRequest request) const {
  return context_.mutations.Run(std::move(request), context_.Now() + commit_timeout_,
                                kFeatureStepTimeout);
}

Task<Status> InternalQuads::DeleteInParts(ChangesRequest request, Deletion deletion) const {
  return DeleteInParts(std::vector<ChangesRequest>{std::move(request)}, std::move(deletion));
}

Task<Status> InternalQuads::DeleteInParts(std::vector<ChangesRequest> requests,
                                          Deletion deletion) const {
  QR_CHECK(deletion.part_quads > 0);
  OptimisticCommit part = deletion.commit;
  size_t quads = 0, bytes = 0;
  const auto commit = [&]() -> Task<Status> {
    if (quads == 0) co_return OkStatus();
    if (deletion.before_part) QR_CO_RETURN_IF_ERROR(deletion.before_part());
    QR_CO_ASSIGN_OR_RETURN(const proto::MutationResponse response, co_await Run(MutationOf(part)));
    if (deletion.deleted != nullptr) *deletion.deleted += response.deleted();
    part = deletion.commit;
    quads = bytes = 0;
    co_return OkStatus();
  };
  const BatchVisitor collect = [&](std::vector<Toggle> batch) -> Task<StatusOr<bool>> {
    for (Toggle& toggle : batch) {
      if (deletion.only && !deletion.only(toggle.quad)) continue;
      bytes += toggle.quad.subject.value.size() + toggle.quad.object.value.size();
      txn::WriteSet& writes =
          rdf::IsInternalGraph(toggle.quad.graph) ? part.internal_writes : part.writes;
      writes.deletes.push_back(std::move(toggle.quad));
      if (++quads == deletion.part_quads || bytes >= kDeletedPartBytes)
        QR_CO_RETURN_IF_ERROR(co_await commit());
    }
    co_return true;
  };
  const MonotonicTime hold_from = context_.Now() + kHoldAfter;
  for (ChangesRequest& request : requests) {
    // Many short reads need the hold as much as one long read.
    if (context_.Now() >= hold_from) (co_await context_.holds.Hold(request.until)).IgnoreError();
    QR_CO_RETURN_IF_ERROR((co_await VisitBatches(std::move(request), collect)).status());
  }
  co_return co_await commit();
}

}  // namespace quadraft::node
