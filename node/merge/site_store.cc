#include "node/merge/site_store.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "core/base/bytes.h"
#include "core/merge/limits.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/commit_placeholder.h"
#include "node/update/dot_reads.h"

namespace quadraft::node::merging {
namespace {

// A pattern of the state matches one quad.
constexpr size_t kStateQuadsMax = 1;

rdf::Term StatePredicate() { return rdf::Term::Iri(StrCat(rdf::kInternalPrefix, "merge/state")); }

// A literal must be UTF-8, so it holds a number and further bytes in Base64.
rdf::Term NumberedLiteral(uint64_t number, std::string_view rest) {
  std::string bytes;
  PutVarint(&bytes, number);
  return rdf::Term::Literal(absl::Base64Escape(bytes.append(rest)));
}

StatusOr<std::pair<uint64_t, std::string>> ReadNumberedLiteral(const rdf::Term& literal) {
  std::string bytes;
  const bool decoded = absl::Base64Unescape(literal.value, &bytes);
  std::string_view rest = bytes;
  uint64_t number = 0;
  if (!decoded || !GetVarint(&rest, &number))
    return DataLoss("the state of a mergeable graph is damaged");
  return std::pair(number, std::string(rest));
}

rdf::Term TagLiteral(const merge::Tag& tag) {
  std::string random;
  PutFixed<uint64_t>(&random, tag.random);
  return NumberedLiteral(tag.serial, random);
}

StatusOr<merge::Tag> ReadTagLiteral(const rdf::Term& literal) {
  QR_ASSIGN_OR_RETURN(const auto numbered, ReadNumberedLiteral(literal));
  if (numbered.second.size() != sizeof(uint64_t))
    return DataLoss("a tag of a mergeable graph is damaged");
  return merge::Tag{numbered.first, LoadFixed<uint64_t>(numbered.second.data())};
}

std::string SlotOf(const merge::Tag& tag) { return StrCat("tag/", tag.serial % merge::kTagsKept); }

}  // namespace

rdf::Term SiteStore::StateGraph() const {
  return rdf::InternalGraphIn(graph_->name.dataset,
                              StrCat("merge/", merge::GraphIdOf(graph_->iri())));
}

rdf::Term SiteStore::HeadFamily() const {
  return rdf::Term::Literal(StateGraph().value + "/head" + rdf::kFamilyMemberMark);
}

rdf::Term SiteStore::NameAt(merge::SiteName site, std::string_view name) {
  return rdf::Term::Iri(StrCat(rdf::kInternalPrefix, "site/", merge::HexOf(site), "/", name));
}

txn::ReadPattern SiteStore::PatternOf(std::string_view name, rdf::Term graph) const {
  return {NameAt(graph_->site(), name), StatePredicate(), std::nullopt, std::move(graph)};
}

OptimisticCommit SiteStore::NewCommit(Origin origin) const {
  OptimisticCommit commit;
  commit.set_origin(origin);
  commit.dataset_id = graph_->name.dataset;
  return commit;
}

void SiteStore::RemoveDatasetFrom(rdf::Term* graph) const {
  if (!graph_->name.dataset.empty() && rdf::IsInFamily(*graph, dot_family()))
    graph->value.replace(0, dot_family().value.size(), shared_family().value);
}

Task<StatusOr<bool>> SiteStore::VisitShared(ChangesRequest request, BatchVisitor visit) const {
  BatchVisitor rename = [this, visit = std::move(visit)](std::vector<Toggle> batch) {
    for (Toggle& toggle : batch) RemoveDatasetFrom(&toggle.quad.graph);
    return visit(std::move(batch));
  };
  return VisitBatches(std::move(request), std::move(rename));
}

Task<StatusOr<std::vector<rdf::Quad>>> SiteStore::ReadDots(
    std::span<const txn::ReadPattern> patterns, Timestamp at, size_t dots_max) const {
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> dots,
                         co_await ReadDotsAt(context_.changes, patterns, at, dots_max));
  for (rdf::Quad& dot : dots) RemoveDatasetFrom(&dot.graph);
  co_return dots;
}

ChangesRequest SiteStore::AllOf(const rdf::Term& graph, Timestamp at) {
  return QuadsAt(txn::ReadPattern{.graph = graph}, at);
}

ChangesRequest SiteStore::ChangedDots(Timestamp since, Timestamp until) const {
  ChangesRequest request{.since = since, .until = until, .order = ChangeOrder::kNet};
  request.patterns.front().graph = dot_family();
  return request;
}

Task<StatusOr<std::optional<std::vector<Toggle>>>> SiteStore::ReadFew(ChangesRequest request,
                                                                      size_t toggles_max) const {
  using Few = std::optional<std::vector<Toggle>>;
  StatusOr<std::vector<Toggle>> toggles =
      co_await context_.changes.ReadAll(std::move(request), toggles_max);
  if (OldestLeft(toggles.status()) || absl::IsResourceExhausted(toggles.status())) co_return Few();
  QR_CO_RETURN_IF_ERROR(toggles.status());
  for (Toggle& toggle : *toggles) RemoveDatasetFrom(&toggle.quad.graph);
  co_return Few(*std::move(toggles));
}

Task<StatusOr<SiteState>> SiteStore::ReadState(Timestamp at) const {
  SiteState state;
  QR_CO_ASSIGN_OR_RETURN(state.vector_quads,
                         co_await Read(PatternOf("vector", StateGraph()), at, kStateQuadsMax));
  QR_CO_ASSIGN_OR_RETURN(state.head_quads,
                         co_await Read(PatternOf("head", HeadFamily()), at, kStateQuadsMax));
  for (const rdf::Quad& quad : state.vector_quads) {
    QR_CO_ASSIGN_OR_RETURN(const auto numbered, ReadNumberedLiteral(quad.object));
    state.revision = numbered.first;
    QR_CO_ASSIGN_OR_RETURN(state.vector, merge::VersionVector::Decode(numbered.second));
  }
  for (const rdf::Quad& quad : state.head_quads) {
    QR_CO_ASSIGN_OR_RETURN(state.head.tag, ReadTagLiteral(quad.object));
    uint64_t logged = 0;
    if (!absl::SimpleAtoi(quad.graph.value.substr(HeadFamily().value.size()), &logged))
      co_return DataLoss("the last tag of a mergeable graph has no timestamp");
    state.head.at = Timestamp(logged);
  }
  co_return state;
}

rdf::Quad SiteStore::VectorQuad(merge::SiteName site, uint64_t revision,
                                const merge::VersionVector& vector) const {
  return {NameAt(site, "vector"), StatePredicate(), NumberedLiteral(revision, vector.Encode()),
          StateGraph()};
}

OptimisticCommit SiteStore::Replacing(const SiteState& state, Timestamp at,
                                      const merge::VersionVector& vector) const {
  OptimisticCommit commit = NewCommit(Origin::kUser);
  commit.snapshot = at;
  commit.reads.push_back(PatternOf("vector", StateGraph()));
  commit.internal_writes = {state.vector_quads,
                            {VectorQuad(graph_->site(), state.revision + 1, vector)}};
  return commit;
}

Task<StatusOr<Timestamp>> SiteStore::LogTag(const SiteState& state, Timestamp at) const {
  const merge::Tag tag{state.head.tag.serial + 1, DrawName(context_)};
  // A site with a full disk can still send its writes.
  OptimisticCommit commit = NewCommit(Origin::kCluster);
  commit.snapshot = at;
  commit.reads.push_back(PatternOf("head", HeadFamily()));
  txn::WriteSet& writes = commit.internal_writes;
  QR_CO_ASSIGN_OR_RETURN(writes.deletes,
                         co_await Read(PatternOf(SlotOf(tag), StateGraph()), at, kStateQuadsMax));
  writes.deletes.insert(writes.deletes.end(), state.head_quads.begin(), state.head_quads.end());
  const rdf::Term stamped = rdf::Term::Literal(HeadFamily().value + txn::kCommitPlaceholder);
  writes.inserts.push_back(
      {NameAt(graph_->site(), "head"), StatePredicate(), TagLiteral(tag), stamped});
  writes.inserts.push_back(
      {NameAt(graph_->site(), SlotOf(tag)), StatePredicate(), TagLiteral(tag), StateGraph()});
  co_return co_await Commit(commit);
}

Task<StatusOr<bool>> SiteStore::KnowsTag(merge::Tag tag, Timestamp at) const {
  QR_CO_ASSIGN_OR_RETURN(const std::vector<rdf::Quad> slot,
                         co_await Read(PatternOf(SlotOf(tag), StateGraph()), at, kStateQuadsMax));
  if (slot.empty()) co_return false;
  QR_CO_ASSIGN_OR_RETURN(const merge::Tag logged, ReadTagLiteral(slot.front().object));
  co_return logged == tag || logged.serial > tag.serial;
}

}  // namespace quadraft::node::merging
