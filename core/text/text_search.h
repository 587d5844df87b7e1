// Text search (docs/text-search.md): the indexer of text indexes, and the searches that use it.
//
//   const std::unique_ptr<search::Indexer> indexer = NewTextIndexer(definition);
//   QR_ASSIGN_OR_RETURN(auto search, NewTextSearch(*indexer, {.query = "red +fox"}));
//
// A search serves one corpus, but AddStatistics and Find may run on different objects. The number
// of statistics depends only on the request and the definition. Each score is exactly a float.
#ifndef QUADRAFT_CORE_TEXT_TEXT_SEARCH_H_
#define QUADRAFT_CORE_TEXT_TEXT_SEARCH_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/status.h"
#include "core/search/search.h"

namespace quadraft::text {

enum class TextSyntax : uint8_t {
  kLucene,    // text:query
  kVirtuoso,  // bif:contains
  kAnyWord,   // bds:search
  kAllWords,  // bds:search with bds:matchAllTerms
};

struct TextRequest {
  TextSyntax syntax = TextSyntax::kLucene;
  std::string query;
  // This is empty for any language, or what follows "lang:", such as "en", "en*" or "none".
  std::string language;
  // This is what follows "highlight:", with Jena's options s:, e:, f:, m:, z:, jh: and jf:.
  std::optional<std::string> highlight;
};

std::unique_ptr<search::Indexer> NewTextIndexer(search::IndexDefinition definition);

// `indexer` comes from NewTextIndexer and outlives the search. Returns InvalidArgument, with the
// position, for a malformed query or option, and also for a query beyond the bounds of query.h.
// Returns Unimplemented for fields, ranges and regular expressions.
StatusOr<std::unique_ptr<search::Search>> NewTextSearch(const search::Indexer& indexer,
                                                        const TextRequest& request);

// Does what Search::Highlight does, within the time and the memory that the corpus allows.
StatusOr<std::string> HighlightWithin(search::Corpus& corpus, const search::Search& search,
                                      const rdf::TermView& literal);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_TEXT_SEARCH_H_
