#include "node/batched/state.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/compress.h"
#include "core/base/mutant.h"
#include "node/base/fields.h"
#include "node/feature/owners.h"

namespace quadraft::node::batched {
namespace {

constexpr std::string_view kNamePrefix = "urn:", kProgressIri = "urn:progress",
                           kTextIri = "urn:text", kBatchPrefix = "urn:batch/";
constexpr char kCompressed = 'c', kPlain = 'p';
// This is above the size of any entry of the log.
constexpr size_t kUnpackedBytesMax = size_t{1} << 31;

constexpr uint64_t Progress::* kCounters[] = {
    &Progress::fingerprint,    &Progress::operation,        &Progress::operations,
    &Progress::delete_batches, &Progress::insert_batches,   &Progress::next_batch,
    &Progress::staged_quads,   &Progress::deletions,        &Progress::insertions,
    &Progress::version,        &Progress::owner_generation, &Progress::lost_batches};

std::string EncodeProgress(const Progress& progress) {
  FieldWriter out;
  out.Number(static_cast<uint64_t>(progress.phase));
  out.Text(Pack(progress.error));
  out.User(progress.owner);
  out.Number(static_cast<uint64_t>(progress.changed.unix_us));
  for (const auto counter : kCounters) out.Number(progress.*counter);
  return out.encoded();
}

StatusOr<Head> HeadIn(const rdf::Quad& quad, Timestamp at) {
  FieldReader in(quad.object.value);
  Progress progress{.phase =
                        static_cast<Phase>(in.Number(static_cast<uint64_t>(Phase::kRemoving)))};
  QR_ASSIGN_OR_RETURN(progress.error, Unpack(in.Text()));
  progress.owner = in.User();
  progress.changed.unix_us = static_cast<int64_t>(in.Number());
  for (const auto counter : kCounters) progress.*counter = in.Number();
  QR_RETURN_IF_ERROR(in.Finish("the progress of a batched update"));
  return Head{std::string(rdf::SplitInternalGraph(quad.graph).dataset),
              quad.subject.value.substr(kNamePrefix.size()), at, quad, std::move(progress)};
}

// Nothing runs an update that has no record.
StatusOr<Head> HeadIn(const rdf::Quad& quad, Timestamp at, const txn::RecordTable& records) {
  QR_ASSIGN_OR_RETURN(Head head, HeadIn(quad, at));
  head.progress.owner = PresentOwner(records, head.progress.owner, head.progress.owner_generation);
  if (records.Find(head.record()) == nullptr && head.progress.phase != Phase::kDone &&
      !head.progress.stopped())
    head.progress.error =
        "the cluster was restored, or the request that starts it has not finished";
  return head;
}

txn::ReadPattern WithSubject(txn::ReadPattern pattern, std::string_view name) {
  pattern.subject = rdf::Term::Iri(StrCat(kNamePrefix, name));
  return pattern;
}

}  // namespace

rdf::Term GraphOf(std::string_view dataset) { return rdf::InternalGraphIn(dataset, "batched"); }

txn::ReadPattern PatternOfAllProgress(std::string_view dataset) {
  return {.predicate = rdf::Term::Iri(kProgressIri), .graph = GraphOf(dataset)};
}

txn::ReadPattern Head::ProgressPattern() const {
  return WithSubject(PatternOfAllProgress(dataset), name);
}

txn::ReadPattern Head::TextPattern() const {
  return WithSubject({.predicate = rdf::Term::Iri(kTextIri), .graph = GraphOf(dataset)}, name);
}

txn::ReadPattern Head::BatchesPattern() const {
  return {.predicate = rdf::Term::Iri(StrCat(kBatchPrefix, name)), .graph = GraphOf(dataset)};
}

txn::ReadPattern Head::BatchPattern(bool inserts, uint64_t number) const {
  return WithSubject(BatchesPattern(), StrCat(name, inserts ? "/insert/" : "/delete/", number));
}

bool IsTextQuad(const rdf::Quad& quad) { return quad.predicate.value == kTextIri; }

bool IsBatchQuad(const rdf::Quad& quad) { return quad.predicate.value.starts_with(kBatchPrefix); }

rdf::Quad QuadAt(const txn::ReadPattern& place, std::string_view literal) {
  QR_CHECK(place.subject && place.predicate && place.graph);
  return {*place.subject, *place.predicate, rdf::Term::Literal(literal), *place.graph};
}

std::string Pack(std::string_view bytes) {
  const std::optional<std::string> small = Compress(bytes);
  return (small ? kCompressed : kPlain) + absl::Base64Escape(Absl(small ? *small : bytes));
}

StatusOr<std::string> Unpack(std::string_view literal) {
  std::string bytes;
  if (literal.empty() || !absl::Base64Unescape(Absl(literal.substr(1)), &bytes))
    return DataLoss("the state of a batched update is malformed");
  if (literal.front() == kCompressed) return Decompress(bytes, kUnpackedBytesMax);
  return bytes;
}

StatusOr<txn::WriteSet> UnpackBatch(const rdf::Quad& quad) {
  QR_ASSIGN_OR_RETURN(const std::string encoded, Unpack(quad.object.value));
  return txn::DecodeWriteSet(encoded);
}

StatusOr<std::string> ProgressWithoutTerms(const rdf::Quad& quad) {
  QR_ASSIGN_OR_RETURN(Head head, HeadIn(quad, Timestamp()));
  head.progress.error = head.progress.stopped() ? "an erasure has removed the reason" : "";
  return EncodeProgress(head.progress);
}

bool SaysHalfDone(std::string_view literal) {
  const StatusOr<Head> head = HeadIn(QuadAt(Head().ProgressPattern(), literal), Timestamp());
  return head.ok() && head->progress.phase < Phase::kDone && head->progress.has_committed();
}

Task<StatusOr<Head>> Heads::Load(std::string dataset, std::string name) const {
  Head head{std::move(dataset), std::move(name)};
  std::vector<rdf::Quad> found;
  std::function<Task<Status>(Timestamp)> read = [&](Timestamp now) -> Task<Status> {
    head.at = now;
    QR_CO_ASSIGN_OR_RETURN(found, co_await quads_.Read(head.ProgressPattern(), now, 1));
    co_return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await quads_.ReadPresent(std::move(read)));
  if (found.empty()) co_return head;
  co_return HeadIn(found.front(), head.at, context_.records());
}

Task<StatusOr<std::vector<Head>>> Heads::LoadAll(std::vector<std::string> datasets,
                                                 Timestamp at) const {
  std::vector<txn::ReadPattern> patterns;
  patterns.reserve(datasets.size());
  for (const std::string& dataset : datasets) patterns.push_back(PatternOfAllProgress(dataset));
  std::vector<Head> heads;
  InternalQuads::Visitor add = [&](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(heads.emplace_back(), HeadIn(quad, at, context_.records()));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await quads_.Visit(QuadsAt(std::move(patterns), at), std::move(add)));
  co_return heads;
}

Task<StatusOr<proto::MutationResponse>> Heads::Replace(Head* head, std::optional<Progress> next,
                                                       OptimisticCommit commit,
                                                       RequestScope scope) const {
  commit.snapshot = head->at;
  if (!QR_MUTANT("batch-ignores-progress")) commit.reads.push_back(head->ProgressPattern());
  if (head->quad) commit.internal_writes.deletes.push_back(*head->quad);
  Head after{head->dataset, head->name};
  if (next) {
    after.progress = *std::move(next);
    after.progress.version = head->progress.version + 1;
    after.progress.changed = context_.WallNow();
    after.quad = QuadAt(head->ProgressPattern(), EncodeProgress(after.progress));
    commit.internal_writes.inserts.push_back(*after.quad);
  }
  const InternalQuads& quads = commit.writes.empty() ? quads_ : with_users_quads_;
  proto::MutationRequest request = MutationIn(scope, std::move(commit));
  request.set_wants_graphs(context_.audit != nullptr);
  QR_CO_ASSIGN_OR_RETURN(proto::MutationResponse response, co_await quads.Run(std::move(request)));
  after.at = Timestamp(response.log_index());
  *head = std::move(after);
  co_return response;
}

Task<Status> Heads::Set(Head* head, std::optional<Progress> next) const {
  OptimisticCommit commit;
  commit.set_origin(Origin::kCluster);
  if (!next || next->phase == Phase::kDone) {
    QR_CO_ASSIGN_OR_RETURN(commit.internal_writes.deletes,
                           co_await quads_.ReadNow(head->TextPattern(), 1));
  }
  co_return (co_await Replace(head, std::move(next), std::move(commit),
                              RequestScope::OfCluster(head->dataset)))
      .status();
}

}  // namespace quadraft::node::batched
