#include "core/text/text_search.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/rdf/chars.h"
#include "core/text/best_hits.h"
#include "core/text/highlight.h"
#include "core/text/parsers.h"

namespace quadraft::text {
namespace {

StatusOr<uint64_t> CountQuadsOf(std::span<const TermId> literals, search::Corpus& corpus) {
  if (literals.empty()) return 0;
  std::vector<uint32_t> counts;
  QR_RETURN_IF_ERROR(corpus.CountQuads(literals, &counts));
  if (QR_MUTANT("hidden-quad-in-score")) std::ranges::replace(counts, 0U, 1U);
  return std::accumulate(counts.begin(), counts.end(), uint64_t{0});
}

class TextSearch final : public search::Search {
 public:
  TextSearch(const search::Indexer& indexer, Query query, std::optional<HighlightOptions> highlight)
      : indexer_(indexer),
        query_(std::move(query)),
        counted_(CountedMatchers(query_)),
        highlight_(std::move(highlight)) {}

  size_t statistic_count() const override { return counted_.empty() ? 0 : 1 + counted_.size(); }

  Status AddStatistics(search::Corpus& corpus, std::span<uint64_t> sums) override {
    QR_RETURN_IF_ERROR(CheckStatistics(sums.size()));
    if (counted_.empty()) return OkStatus();
    QR_ASSIGN_OR_RETURN(lists_, ReadTermLists(query_, counted_, indexer_, corpus));
    corpus_of_lists_ = &corpus;
    QR_ASSIGN_OR_RETURN(const uint64_t all, corpus.CountAll());
    sums[0] += all;
    for (size_t i = 0; i < counted_.size(); ++i) {
      const TermList& list = lists_[counted_[i]];
      QR_ASSIGN_OR_RETURN(const uint64_t in_language, CountQuadsOf(list.ids, corpus));
      QR_ASSIGN_OR_RETURN(const uint64_t in_others, CountQuadsOf(list.other_ids, corpus));
      sums[i + 1] += in_language + in_others;
    }
    return OkStatus();
  }

  StatusOr<std::vector<search::Hit>> Find(search::Corpus& corpus, std::span<const uint64_t> sums,
                                          std::optional<uint64_t> limit) override {
    QR_RETURN_IF_ERROR(CheckStatistics(sums.size()));
    if (query_.root.empty()) return std::vector<search::Hit>();
    std::vector<TermList> lists = std::exchange(lists_, {});
    if (std::exchange(corpus_of_lists_, nullptr) != &corpus) {
      QR_ASSIGN_OR_RETURN(lists, ReadTermLists(query_, {}, indexer_, corpus));
    }
    const Weights weights(query_, counted_, sums);
    QR_ASSIGN_OR_RETURN(auto candidates, FindCandidates(query_, lists, weights, corpus));
    lists.clear();
    return BestHits(query_, weights, indexer_.definition().mean_length, std::move(candidates),
                    limit, corpus);
  }

  bool highlights() const override { return highlight_.has_value(); }
  std::string Highlight(const rdf::TermView& literal) const override {
    WorkMeter unlimited(nullptr);
    return Highlight(literal, unlimited);
  }
  std::string Highlight(const rdf::TermView& literal, WorkMeter& meter) const {
    return highlight_ ? text::Highlight(query_, *highlight_, literal, meter)
                      : std::string(literal.value);
  }

 private:
  // The sums may come from another node, whose ICU may break the query into other words.
  Status CheckStatistics(size_t count) const {
    if (count == statistic_count()) return OkStatus();
    return FailedPrecondition("a text search got ", count, " statistics and needs ",
                              statistic_count(), "; run the same version on all nodes");
  }

  const search::Indexer& indexer_;
  const Query query_;
  const std::vector<size_t> counted_;
  const std::optional<HighlightOptions> highlight_;
  // AddStatistics keeps the lists that it has read for the next Find on the same corpus.
  std::vector<TermList> lists_;
  const search::Corpus* corpus_of_lists_ = nullptr;
};

StatusOr<Clause> ParseRequest(const TextRequest& request, QueryBuilder* builder) {
  const std::string_view query = request.query;
  if (query.size() > kQueryBytesMax) {
    return InvalidArgument("the text query has ", query.size(), " bytes, and at most ",
                           kQueryBytesMax, " are allowed; shorten it");
  }
  if (const size_t invalid = rdf::FindInvalidUtf8(query); invalid < query.size())
    return MalformedQuery(query, invalid, "it is not UTF-8");
  if (request.syntax == TextSyntax::kLucene) return ParseLucene(query, builder);
  if (request.syntax == TextSyntax::kVirtuoso) return ParseVirtuoso(query, builder);
  Clause words = builder->AnyWordWithStars(query);
  if (request.syntax == TextSyntax::kAllWords) {
    for (Clause& word : words.clauses) word.occur = Occur::kMust;
  }
  return words;
}

}  // namespace

std::unique_ptr<search::Indexer> NewTextIndexer(search::IndexDefinition definition) {
  return std::make_unique<TextIndexer>(std::move(definition));
}

StatusOr<std::unique_ptr<search::Search>> NewTextSearch(const search::Indexer& indexer,
                                                        const TextRequest& request) {
  QueryBuilder builder{TextAnalyzer(indexer.definition())};
  QR_ASSIGN_OR_RETURN(Clause root, ParseRequest(request, &builder));
  QR_ASSIGN_OR_RETURN(Query query, std::move(builder).Finish(std::move(root)));
  QR_ASSIGN_OR_RETURN(query.language, LanguageFilter::Parse(request.language));
  std::optional<HighlightOptions> highlight;
  if (request.highlight) {
    QR_ASSIGN_OR_RETURN(highlight, HighlightOptions::Parse(*request.highlight));
  }
  return std::unique_ptr<search::Search>(
      std::make_unique<TextSearch>(indexer, std::move(query), std::move(highlight)));
}

StatusOr<std::string> HighlightWithin(search::Corpus& corpus, const search::Search& search,
                                      const rdf::TermView& literal) {
  const auto* const words = dynamic_cast<const TextSearch*>(&search);
  if (words == nullptr) return search.Highlight(literal);
  QR_RETURN_IF_ERROR(ChargeAnalysis(literal, /*held_bytes=*/0, corpus));
  WorkMeter meter(&corpus);
  std::string text = words->Highlight(literal, meter);
  QR_RETURN_IF_ERROR(meter.status());
  return text;
}

}  // namespace quadraft::text
