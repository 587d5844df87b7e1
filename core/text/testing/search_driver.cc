// Answers text queries over the lines of a file, for the comparison with Lucene
// (tools/bench/text_answers.py, which describes the output).
//
//   search_driver words|keyword|stems TEXTS HIGHLIGHT_OPTIONS < QUERIES
#include <algorithm>
#include <fstream>
#include <iostream>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "core/search/testing/memory_corpus.h"
#include "core/text/analyzer.h"
#include "core/text/text_search.h"

namespace quadraft::text {
namespace {

constexpr size_t kBest = 10;

// `first` is the id of the file's first line.
StatusOr<std::string> AnswerOf(const search::Indexer& indexer, search::MemoryCorpus& corpus,
                               TermId first, const TextRequest& request) {
  QR_ASSIGN_OR_RETURN(const auto search, NewTextSearch(indexer, request));
  std::vector<uint64_t> sums(search->statistic_count());
  QR_RETURN_IF_ERROR(search->AddStatistics(corpus, sums));
  QR_ASSIGN_OR_RETURN(std::vector<search::Hit> best, search->Find(corpus, sums, kBest));
  QR_ASSIGN_OR_RETURN(const std::vector<search::Hit> all, search->Find(corpus, sums, std::nullopt));
  uint64_t digest = 0;
  for (const search::Hit& hit : all) {
    const uint64_t mixed = (hit.literal.value() - first.value() + 1) * 0x9e3779b97f4a7c15;
    digest += mixed ^ mixed >> 29;
  }
  std::string answer = StrCat(all.size(), '\t', digest, '\t');
  const std::span<search::Hit> shown = std::span(best).first(std::min(best.size(), kBest));
  std::ranges::partial_sort(best, best.begin() + std::ssize(shown), [](auto a, auto b) {
    return std::tie(b.score, a.literal) < std::tie(a.score, b.literal);
  });
  for (const search::Hit& hit : shown) StrAppend(&answer, hit.literal.value() - first.value(), ' ');
  if (all.empty()) return answer + '\t';
  const TermId lowest = std::ranges::min(all, {}, &search::Hit::literal).literal;
  return StrCat(answer, '\t', search->Highlight(rdf::TermView::Of(corpus.TermOf(lowest))));
}

void AnswerQueries(std::string_view analyzer, const char* path, const char* highlight) {
  // The first version has Lucene's words. tools/bench/text_recall.py compares the newest one.
  search::IndexDefinition definition{.analyzer_version = search::kFirstAnalyzerVersion};
  for (const search::Analyzer kind : {search::Analyzer::kKeyword, search::Analyzer::kStems}) {
    if (search::NameOf(kind) == analyzer) definition.analyzer = kind;
  }
  search::MemoryCorpus corpus;
  std::vector<TermId> ids;
  double words = 0;
  std::ifstream texts(path);
  for (std::string line; std::getline(texts, line);) {
    ids.push_back(corpus.Add(rdf::Term::Literal(line, {}, "en")));
    words += static_cast<double>(CountWords(line));
  }
  definition.mean_length = words / static_cast<double>(ids.size());
  const auto indexer = NewTextIndexer(definition);
  corpus.Index(*indexer, 2);
  for (std::string query; std::getline(std::cin, query);) {
    const TextRequest request{.query = query, .highlight = highlight};
    std::cout << AnswerOf(*indexer, corpus, ids.at(0), request).value_or("refused") << '\n';
  }
}

}  // namespace
}  // namespace quadraft::text

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: search_driver words|keyword|stems TEXTS HIGHLIGHT_OPTIONS < QUERIES\n";
    return 2;
  }
  quadraft::text::AnswerQueries(argv[1], argv[2], argv[3]);
  return 0;
}
