// The lines of the input are a query, a language, the options of highlighting, and literals. Each
// syntax must refuse the query cleanly or answer it. An answer must not depend on the index, a
// limit must keep its best rows, and highlighting must keep the texts valid.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "core/fuzz/input.h"
#include "core/rdf/chars.h"
#include "core/text/collation.h"
#include "core/text/testing/run_search.h"

namespace quadraft::text {
namespace {

constexpr size_t kFuzzedLinesMax = 16;

bool IsUtf8(std::string_view text) { return rdf::FindInvalidUtf8(text) == std::string_view::npos; }

void CheckRequest(const search::Indexer& indexer, search::MemoryCorpus corpus,
                  const TextRequest& request) {
  const StatusOr<std::vector<Row>> scanned = RunSearch(indexer, {&corpus, 1}, request);
  if (!scanned.ok()) {
    QR_CHECK(absl::IsInvalidArgument(scanned.status()) || absl::IsUnimplemented(scanned.status()));
    return;
  }
  std::vector<Row> rows = *scanned;
  for (const Row& row : rows) QR_CHECK(row.score >= 0 && row.score <= 1 && IsUtf8(row.text));
  corpus.Index(indexer, 2);
  QR_CHECK(RunSearch(indexer, {&corpus, 1}, request).value() == rows);
  rows.resize(std::min<size_t>(rows.size(), 2));
  QR_CHECK(RunSearch(indexer, {&corpus, 1}, request, 2).value() == rows);
}

void CheckInput(std::string_view input) {
  const size_t choice = fuzz::Choice(input, 6);
  const auto indexer = NewTextIndexer(
      {.analyzer = static_cast<search::Analyzer>(choice / 2), .fold_accents = choice % 2 == 1});
  std::vector<std::string> lines(kFuzzedLinesMax);
  search::MemoryCorpus corpus;
  for (size_t i = 0; i < lines.size() && !input.empty(); ++i) {
    lines[i] = input.substr(0, input.find('\n'));
    input.remove_prefix(std::min(input.size(), lines[i].size() + 1));
    if (IsUtf8(lines[i]))
      corpus.Add(rdf::Term::Literal(lines[i], {}, i % 2 == 0 ? "en" : ""), i % 5 == 4 ? 0 : 1);
  }
  TextRequest request{.query = lines[0], .language = lines[1]};
  if (IsUtf8(lines[2])) request.highlight = lines[2];
  for (const TextSyntax syntax :
       {TextSyntax::kLucene, TextSyntax::kVirtuoso, TextSyntax::kAnyWord, TextSyntax::kAllWords}) {
    request.syntax = syntax;
    CheckRequest(*indexer, corpus, request);
  }
  QR_CHECK(CollationKey(lines[1], lines[0]) == CollationKey(lines[1], lines[0]));
}

}  // namespace
}  // namespace quadraft::text

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::text::CheckInput({reinterpret_cast<const char*>(data), size});
  return 0;
}
