// A search over a gathered view. The shards first count, if the scores need statistics, and then
// send their best matches. The changes of an update or a transaction are searched here, as if they
// were one more shard.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/functions/value.h"
#include "sparql/own_limit.h"
#include "sparql/search/searchable_shards.h"
#include "sparql/search/searcher.h"

namespace quadraft::sparql {
namespace {

// Each shard is told of the changed quads, so they must fit into one message.
constexpr size_t kChangedBytesMax = 32u << 20;

const SearchableShards& ShardsOf(const store::ShardSearch& reach) {
  return dynamic_cast<const SearchableShards&>(*reach.gathered);
}

// Appends the matches in the rows of a part, whose columns are the outputs that PartOf asks for.
Status AddShardMatches(ExecContext* context, const SearchPattern& part,
                       const SearchableShards::Rows& rows, uint32_t probe,
                       std::vector<SearchMatch>* matches) {
  for (size_t cell = 0; cell < rows.size();) {
    std::array<TermId, kSearchOutputs> found;
    for (size_t i = 0; i < found.size(); ++i) found[i] = part.outputs[i] ? rows[cell++] : kNoTerm;
    SearchMatch match{
        {found[kFoundSubject], found[kFoundProperty], found[kFoundLiteral], found[kFoundGraph]}};
    match.probe = probe;
    if (part.outputs[kFoundScore]) {
      QR_ASSIGN_OR_RETURN(const rdf::Term* const score, context->TermOf(found[kFoundScore]));
      match.score = ParseDouble(score->value).value_or(0);
    }
    matches->push_back(match);
  }
  return OkStatus();
}

// A changed quad may repeat a triple that a shard has in another one of the merged graphs.
void DropRepeatedTriples(size_t first, std::vector<SearchMatch>* matches) {
  const auto triple_of = [](const SearchMatch& match) {
    return std::tuple(match.quad[kQuadSubject], match.quad[kQuadPredicate],
                      match.quad[kQuadLiteral]);
  };
  const auto begin = matches->begin() + static_cast<ptrdiff_t>(first);
  std::ranges::sort(begin, matches->end(), {}, triple_of);
  matches->erase(std::ranges::unique(begin, matches->end(), {}, triple_of).begin(), matches->end());
}

}  // namespace

StatusOr<SearchPattern> Searcher::PartOf(const store::ShardSearch& reach, bool counts) const {
  SearchPattern part = pattern_;
  part.arguments.clear();
  part.outputs.fill(counts ? std::nullopt : std::optional<VarOrTerm>(Var()));
  part.outputs[kFoundScore] = Var();
  if (pattern_.kind == SearchKind::kSpatial) part.outputs[kFoundScore].reset();
  const SearchedGraphs<TermId>& graphs = counts ? planned_.dataset : planned_.active;
  part.part = {counts, {std::nullopt, graphs.named_only, graphs.merged, graphs.each}};
  if (graphs.listed) part.part->graphs.listed.emplace();
  for (const TermId graph : graphs.listed.value_or(std::vector<TermId>())) {
    QR_ASSIGN_OR_RETURN(part.part->graphs.listed->emplace_back(), context_->Lookup(graph));
  }
  // The ids may differ from run to run, but the request must not.
  if (graphs.listed) std::ranges::sort(*part.part->graphs.listed, {}, &rdf::Term::value);
  size_t bytes = 0;
  for (const auto& [ids, present] : reach.changes) {
    if (!Admits(graphs, ids[kQuadGraph])) continue;
    rdf::Quad& quad = part.part->ignored.emplace_back();
    const std::array terms = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
    for (size_t i = 0; i < ids.size(); ++i) {
      QR_ASSIGN_OR_RETURN(*terms[i], context_->Lookup(ids[i]));
      bytes += terms[i]->value.size() + terms[i]->datatype.size();
    }
    if (bytes <= kChangedBytesMax) continue;
    return OverOwnLimit("the request has changed more than ", kChangedBytesMax >> 20,
                        " MiB of the predicates that it searches on other nodes; commit the "
                        "changes before the search");
  }
  return part;
}

std::unique_ptr<QuadCorpus> Searcher::OwnQuads(const store::ShardSearch& reach,
                                               const Source& source,
                                               const SearchedGraphs<TermId>& graphs) const {
  std::vector<SearchedQuad> quads;
  for (const auto& [quad, present] : reach.changes) {
    if (present && Admits(graphs, quad[kQuadGraph]) &&
        (!source.predicates || std::ranges::count(*source.predicates, quad[kQuadPredicate]) > 0))
      quads.push_back(quad);
  }
  if (QR_MUTANT("own-write-not-found")) quads.clear();
  return quads.empty() ? nullptr : NewListCorpus(context_, std::move(quads));
}

// A call whose statistics have yet to be fetched loses its groups.
Status Searcher::SumStatistics(const store::ShardSearch& reach, std::span<Call> calls) {
  for (Call& call : calls) {
    if (!NeedsStatistics(call)) continue;
    QR_ASSIGN_OR_RETURN(const SearchPattern part, PartOf(reach, /*counts=*/true));
    QR_ASSIGN_OR_RETURN(const auto answers,
                        ShardsOf(reach).RowsOfSearch(part, {&call.arguments, 1}));
    if (answers[0] == nullptr) call.groups.clear();
    if (answers[0] == nullptr) continue;
    for (const TermId counts : *answers[0]) {
      QR_ASSIGN_OR_RETURN(const rdf::Term text, context_->Lookup(counts));
      QR_RETURN_IF_ERROR(AddStatisticsText(text.value, call.sums));
      if (QR_MUTANT("weights-of-one-shard")) break;
    }
    std::span<uint64_t> rest = call.sums;
    for (const auto& [source, search] : call.groups) {
      const std::span<uint64_t> sums = rest.first(search->statistic_count());
      rest = rest.subspan(sums.size());
      const auto own = OwnQuads(reach, *source, planned_.dataset);
      if (own == nullptr || sums.empty()) continue;
      QR_ASSIGN_OR_RETURN(const auto counting, call.parsed.NewSearch(source->indexer.get(), true));
      QR_RETURN_IF_ERROR(counting->AddStatistics(*own, sums));
    }
  }
  return OkStatus();
}

Status Searcher::AddOwnMatches(const store::ShardSearch& reach, Call* call, uint32_t probe,
                               std::vector<SearchMatch>* matches) {
  std::span<const uint64_t> rest = call->sums;
  for (const auto& [source, search] : call->groups) {
    const std::span<const uint64_t> sums = rest.first(search->statistic_count());
    rest = rest.subspan(sums.size());
    const auto own = OwnQuads(reach, *source, planned_.active);
    if (own == nullptr) continue;
    QR_ASSIGN_OR_RETURN(std::vector<search::Hit> hits, own->Run(*search, sums, std::nullopt));
    std::ranges::sort(hits, {}, &search::Hit::literal);
    std::vector<TermId> literals;
    literals.reserve(hits.size());
    for (const search::Hit& hit : hits) literals.push_back(hit.literal);
    QR_RETURN_IF_ERROR(own->Join(literals, [&](size_t index, const SearchedQuad& quad) {
      matches->push_back({quad, hits[index].score, probe});
    }));
  }
  return OkStatus();
}

StatusOr<bool> Searcher::RunAtShards(Call* first, std::span<const Probe> probes, size_t* done,
                                     std::vector<SearchMatch>* matches) {
  std::vector<TermId> predicates;
  for (const GroupSearch& group : first->groups) {
    if (group.source->predicates)
      std::ranges::copy(*group.source->predicates, std::back_inserter(predicates));
  }
  store::ShardSearch reach{.predicates = predicates};
  const Status reached = context_->view().SearchShards(&reach);
  if (absl::IsUnimplemented(reached)) return false;
  QR_RETURN_IF_ERROR(reached);

  // The probes of a spatial search all have the same predicates.
  *done = pattern_.kind == SearchKind::kSpatial ? probes.size() : 1;
  std::vector<Call> calls;
  calls.push_back(std::move(*first));
  for (const Probe& probe : probes.first(*done).subspan(1)) {
    QR_ASSIGN_OR_RETURN(calls.emplace_back(), Prepare(probe));
  }
  QR_RETURN_IF_ERROR(SumStatistics(reach, calls));
  std::vector<std::vector<rdf::Term>> arguments;
  std::vector<uint32_t> asked;
  for (uint32_t probe = 0; probe < calls.size(); ++probe) {
    if (calls[probe].groups.empty()) continue;
    asked.push_back(probe);
    arguments.push_back(std::move(calls[probe].arguments));
    arguments.back().push_back(rdf::Term::Literal(StatisticsText(calls[probe].sums)));
  }
  QR_ASSIGN_OR_RETURN(const SearchPattern part, PartOf(reach, /*counts=*/false));
  QR_ASSIGN_OR_RETURN(const auto answers, ShardsOf(reach).RowsOfSearch(part, arguments));
  for (size_t i = 0; i < asked.size(); ++i) {
    if (answers[i] == nullptr) continue;
    const size_t begin = matches->size();
    QR_RETURN_IF_ERROR(AddShardMatches(context_, part, *answers[i], asked[i], matches));
    const size_t stored = matches->size();
    QR_RETURN_IF_ERROR(AddOwnMatches(reach, &calls[asked[i]], asked[i], matches));
    if (planned_.active.merged && matches->size() > stored) DropRepeatedTriples(begin, matches);
    QR_RETURN_IF_ERROR(charge_.Set(matches->capacity() * sizeof(SearchMatch)));
    QR_RETURN_IF_ERROR(Finish(calls[asked[i]], begin, matches));
  }
  return true;
}

}  // namespace quadraft::sparql
