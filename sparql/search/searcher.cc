#include "sparql/search/searcher.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/rdf/syntax.h"
#include "sparql/functions/geo_budget.h"

namespace quadraft::sparql {
namespace {

// The hits of several probes are joined with the view together, until there are so many.
constexpr size_t kHitsJoinedTogether = 128u << 10;
// Probes may name any predicates, so the oldest sources are dropped beyond this number.
constexpr size_t kSourcesMax = 64;
constexpr size_t kShownArgumentBytesMax = 60;

// Names a search for an error. It shows a value that a pattern has supplied, so users can find it.
std::string CallText(const PlannedSearch& planned, std::span<const rdf::Term> arguments) {
  std::string text(NameOfSearch(*planned.pattern));
  const auto value = std::ranges::find_if(arguments, &rdf::Term::is_literal);
  if (value == arguments.end() ||
      !planned.arguments[static_cast<size_t>(value - arguments.begin())].var)
    return text;
  size_t shown = std::min(value->value.size(), kShownArgumentBytesMax);
  while (shown < value->value.size() && (value->value[shown] & 0xc0) == 0x80) ++shown;
  text += " with the value ";
  rdf::AppendNTerm(&text, rdf::Term::Literal(value->value.substr(0, shown) +
                                             (shown < value->value.size() ? "..." : "")));
  return text;
}

}  // namespace

std::string StatisticsText(std::span<const uint64_t> counts) { return absl::StrJoin(counts, " "); }

Status AddStatisticsText(std::string_view text, std::span<uint64_t> sums) {
  const std::vector<absl::string_view> numbers = absl::StrSplit(Absl(text), ' ', absl::SkipEmpty());
  bool whole = numbers.size() == sums.size();
  for (size_t i = 0; whole && i < sums.size(); ++i) {
    uint64_t count = 0;
    whole = absl::SimpleAtoi(numbers[i], &count);
    sums[i] += count;
  }
  return whole ? OkStatus() : DataLoss("the statistics of a search are malformed");
}

Searcher::Searcher(ExecContext* context, const PlannedSearch& planned)
    : context_(context),
      planned_(planned),
      pattern_(*planned.pattern),
      charge_(context),
      figures_charge_(context),
      figures_([this](size_t bytes) {
        return context_->HasRoomFor(bytes) && figures_charge_.Add(bytes).ok();
      }) {}

Status Searcher::ReadIgnoredQuads() {
  if (!pattern_.part || !ignored_.empty()) return OkStatus();
  for (const rdf::Quad& quad : pattern_.part->ignored) {
    SearchedQuad ids;
    const std::array terms = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
    for (size_t i = 0; i < ids.size(); ++i) {
      QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, context_->FindId(*terms[i]));
      ids[i] = id.value_or(kNoTerm);
    }
    ignored_.insert(ids);
  }
  return OkStatus();
}

// Most stores have only the default graph, and a search then reads its postings once.
StatusOr<bool> Searcher::NeedsDatasetCorpus() {
  if (needs_dataset_corpus_) return *needs_dataset_corpus_;
  const SearchedGraphs<TermId>&active = planned_.active, &dataset = planned_.dataset;
  bool differs =
      active.merged || active.listed != dataset.listed || active.named_only != dataset.named_only;
  if (differs && !dataset.listed && !context_->view().is_gathered() &&
      Admits(active, store::kDefaultGraphId)) {
    const auto scan =
        context_->view().Scan({.permutation = store::Permutation::kGspo, .first_rows = 1});
    QR_RETURN_IF_ERROR(scan->SeekTo({store::kDefaultGraphId.Next()}));
    store::ColumnBatch batch;
    QR_ASSIGN_OR_RETURN(const size_t named_rows, scan->Next(&batch));
    differs = named_rows > 0;
  }
  return *(needs_dataset_corpus_ = differs);
}

StatusOr<Searcher::Source*> Searcher::SourceOf(const SearchCall& call,
                                               const PredicateGroup& group) {
  const auto known = std::ranges::find(sources_, group, &Source::group);
  if (known != sources_.end()) return &*known;
  QR_RETURN_IF_ERROR(ReadIgnoredQuads());
  Source source{.group = group, .indexer = call.NewIndexer(group)};
  if (!group.predicates.empty()) source.predicates.emplace();
  for (const rdf::Term& predicate : group.predicates) {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, context_->view().Find(predicate));
    if (id) source.predicates->push_back(*id);
  }
  source.active = NewViewCorpus(context_, source.predicates, &planned_.active, &ignored_);
  return &sources_.emplace_back(std::move(source));
}

StatusOr<Searcher::Call> Searcher::Prepare(const Probe& probe) {
  Call call;
  for (const TermId id : probe) {
    QR_ASSIGN_OR_RETURN(call.arguments.emplace_back(), context_->Lookup(id));
  }
  const bool has_sums = pattern_.part && !pattern_.part->counts && !probe.empty();
  const auto written = std::span(call.arguments).first(probe.size() - (has_sums ? 1 : 0));
  QR_ASSIGN_OR_RETURN(std::optional<SearchCall> parsed, ParseCall(pattern_, written));
  if (!parsed) return call;
  call.parsed = *std::move(parsed);
  if (auto* const place = std::get_if<geo::GeoRequest>(&call.parsed.request))
    place->kept = &figures_;
  for (const PredicateGroup& group : call.parsed.groups) {
    QR_ASSIGN_OR_RETURN(Source* const source, SourceOf(call.parsed, group));
    GeoBudget budget(context_);
    auto search = call.parsed.NewSearch(source->indexer.get(), /*exact=*/false);
    const bool is_expression =
        pattern_.kind == SearchKind::kSpatial || pattern_.kind == SearchKind::kRank;
    if (is_expression && absl::IsInvalidArgument(search.status())) return Call();
    if (!search.ok()) return budget.Explain(Annotate(search.status(), CallText(planned_, written)));
    call.sums.resize(call.sums.size() + (*search)->statistic_count());
    call.groups.push_back({source, *std::move(search)});
  }
  if (has_sums) {
    QR_RETURN_IF_ERROR(AddStatisticsText(call.arguments.back().value, call.sums));
  } else if (!pattern_.part && !NeedsStatistics(call)) {
    std::ranges::fill(call.sums, 1);
  }
  return call;
}

bool Searcher::NeedsStatistics(const Call& call) const {
  return !call.sums.empty() && (call.parsed.limit || !pattern_.separable);
}

Status Searcher::AddStatistics(Call* call) {
  std::span<uint64_t> rest = call->sums;
  for (auto& [source, search] : call->groups) {
    const std::span<uint64_t> sums = rest.first(search->statistic_count());
    rest = rest.subspan(sums.size());
    if (sums.empty()) continue;
    QR_ASSIGN_OR_RETURN(const bool differs, NeedsDatasetCorpus());
    if (!differs) {
      QR_RETURN_IF_ERROR(search->AddStatistics(*source->active, sums));
      continue;
    }
    if (source->dataset == nullptr)
      source->dataset = NewViewCorpus(context_, source->predicates, &planned_.dataset, &ignored_);
    QR_ASSIGN_OR_RETURN(const auto counting, call->parsed.NewSearch(source->indexer.get(), true));
    QR_RETURN_IF_ERROR(counting->AddStatistics(*source->dataset, sums));
    source->dataset->EndSearches();
  }
  return OkStatus();
}

Status Searcher::FindHits(Call* call, uint32_t probe) {
  std::span<const uint64_t> rest = call->sums;
  const std::optional<uint64_t> limit = planned_.active.each ? std::nullopt : call->parsed.limit;
  for (auto& [source, search] : call->groups) {
    QuadCorpus& corpus = *source->active;
    if (call->parsed.is_approximate() && source->indexer != nullptr) {
      // Centroids reflect hidden quads, so a user who may not read all gets the exact search.
      const auto none = [](std::string_view, std::string_view) { return false; };
      QR_RETURN_IF_ERROR(corpus.CompanionsOf(*source->indexer, none).status());
      if (corpus.hides_graphs()) {
        QR_ASSIGN_OR_RETURN(search, call->parsed.NewSearch(source->indexer.get(), /*exact=*/true));
      }
    }
    const std::span<const uint64_t> sums = rest.first(search->statistic_count());
    rest = rest.subspan(sums.size());
    QR_ASSIGN_OR_RETURN(const std::vector<search::Hit> hits, corpus.Run(*search, sums, limit));
    corpus.EndSearches();
    QR_RETURN_IF_ERROR(
        corpus.HoldHits(2 * (source->hits.size() + hits.size()) * sizeof(SearchMatch)));
    for (const search::Hit& hit : hits)
      source->hits.push_back({{kNoTerm, kNoTerm, hit.literal, kNoTerm}, hit.score, probe});
  }
  return OkStatus();
}

Status Searcher::JoinHits(Source* source, std::vector<SearchMatch>* matches) {
  std::vector<SearchMatch> hits = std::exchange(source->hits, {});
  const auto literal_of = [](const SearchMatch& hit) { return hit.quad[kQuadLiteral]; };
  if (!std::ranges::is_sorted(hits, {}, literal_of)) std::ranges::sort(hits, {}, literal_of);
  std::vector<TermId> literals;
  std::vector<size_t> starts;
  for (size_t i = 0; i < hits.size(); ++i) {
    if (i > 0 && literal_of(hits[i]) == literals.back()) continue;
    literals.push_back(literal_of(hits[i]));
    starts.push_back(i);
  }
  starts.push_back(hits.size());
  // One literal may have any number of quads, so the matches are charged as they come.
  Status charged;
  QR_RETURN_IF_ERROR(source->active->Join(literals, [&](size_t index, const SearchedQuad& quad) {
    for (size_t i = starts[index]; i < starts[index + 1] && charged.ok(); ++i) {
      if (matches->size() % kBatchRows == 0)
        charged = charge_.Add(kBatchRows * sizeof(SearchMatch));
      matches->push_back({quad, hits[i].score, hits[i].probe});
    }
  }));
  QR_RETURN_IF_ERROR(source->active->HoldHits(0));
  return charged;
}

Status Searcher::Highlight(const Call& call, std::span<SearchMatch> matches) {
  for (SearchMatch& match : matches) {
    const auto group = std::ranges::find_if(call.groups, [&match](const GroupSearch& one) {
      const auto& predicates = one.source->predicates;
      return !predicates || std::ranges::count(*predicates, match.quad[kQuadPredicate]) > 0;
    });
    if (group == call.groups.end()) continue;
    QR_ASSIGN_OR_RETURN(rdf::Term literal, context_->Lookup(match.quad[kQuadLiteral]));
    QuadCorpus& corpus = *group->source->active;
    QR_ASSIGN_OR_RETURN(literal.value,
                        text::HighlightWithin(corpus, *group->search, rdf::TermView::Of(literal)));
    corpus.EndSearches();
    QR_ASSIGN_OR_RETURN(match.quad[kQuadLiteral], context_->IdOf(literal));
  }
  return OkStatus();
}

Status Searcher::Finish(const Call& call, size_t first, std::vector<SearchMatch>* matches) {
  if (call.groups.empty() || pattern_.kind == SearchKind::kSpatial) return OkStatus();
  const search::Search& search = *call.groups[0].search;
  // Only the asking node knows the order of all matches, so a shard orders them just to cut them.
  if (call.parsed.limit || !pattern_.part) {
    const MatchOrder order{search.prefers_low_scores(), call.parsed.limit, planned_.active.each};
    QR_RETURN_IF_ERROR(KeepBestMatches(context_, order, first, matches));
  }
  if (!search.highlights() || pattern_.part || !pattern_.outputs[kFoundLiteral]) return OkStatus();
  return Highlight(call, std::span(*matches).subspan(first));
}

StatusOr<size_t> Searcher::Run(std::span<const Probe> probes, std::vector<SearchMatch>* matches) {
  *matches = {};
  QR_RETURN_IF_ERROR(charge_.Set(0));
  while (sources_.size() > kSourcesMax) sources_.pop_front();
  QR_ASSIGN_OR_RETURN(Call call, Prepare(probes[0]));
  size_t done = 0;
  if (call.groups.empty()) return size_t{1};
  if (context_->view().is_gathered()) {
    QR_ASSIGN_OR_RETURN(const bool has_shards, RunAtShards(&call, probes, &done, matches));
    if (has_shards) return done;
  }
  if (!pattern_.part && NeedsStatistics(call)) QR_RETURN_IF_ERROR(AddStatistics(&call));
  QR_RETURN_IF_ERROR(FindHits(&call, 0));
  // Spatial matches need no order, so the probes of a join share one pass over the view.
  for (done = 1; pattern_.kind == SearchKind::kSpatial && done < probes.size() &&
                 call.groups[0].source->hits.size() < kHitsJoinedTogether;
       ++done) {
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    QR_ASSIGN_OR_RETURN(Call next, Prepare(probes[done]));
    QR_RETURN_IF_ERROR(FindHits(&next, static_cast<uint32_t>(done)));
  }
  for (const GroupSearch& group : call.groups) QR_RETURN_IF_ERROR(JoinHits(group.source, matches));
  QR_RETURN_IF_ERROR(Finish(call, 0, matches));
  return done;
}

StatusOr<std::string> Searcher::CountsOf(const Probe& probe) {
  while (sources_.size() > kSourcesMax) sources_.pop_front();
  QR_ASSIGN_OR_RETURN(Call call, Prepare(probe));
  QR_RETURN_IF_ERROR(AddStatistics(&call));
  for (const GroupSearch& group : call.groups) group.source->active->EndSearches();
  return StatisticsText(call.sums);
}

StatusOr<std::optional<std::vector<TermId>>> Searcher::BestLiterals(
    const Probe& probe, std::vector<SearchedQuad> rows) {
  QR_ASSIGN_OR_RETURN(const Call call, Prepare(probe));
  if (call.groups.size() != 1) return std::optional<std::vector<TermId>>();
  const auto corpus = NewListCorpus(context_, std::move(rows), call.groups[0].source->predicates);
  QR_ASSIGN_OR_RETURN(const std::vector<search::Hit> hits,
                      corpus->Run(*call.groups[0].search, {}, call.parsed.limit));
  std::vector<TermId> literals;
  literals.reserve(hits.size());
  for (const search::Hit& hit : hits) literals.push_back(hit.literal);
  std::ranges::sort(literals);
  return std::optional(std::move(literals));
}

}  // namespace quadraft::sparql
