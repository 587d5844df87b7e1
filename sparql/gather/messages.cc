#include "sparql/gather/messages.h"

#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/base/bytes.h"
#include "core/rdf/syntax.h"
#include "sparql/fragment/fields.h"

namespace quadraft::sparql {
namespace {

// The terms of a question may grow to this size when each request gets its own copies.
constexpr size_t kUnfoldedBytesMax = size_t{256} << 20;
constexpr size_t kShownTermBytesMax = 200;

std::optional<ShardCursor> GetCursor(FieldReader* in) {
  if (!in->Flag()) return std::nullopt;
  ShardCursor cursor{.reader = in->Number()};
  for (TermId& id : cursor.last) id = TermId(in->Number());
  return cursor;
}

void PutCursor(std::string* out, const std::optional<ShardCursor>& cursor) {
  PutVarint(out, cursor ? 1 : 0);
  if (!cursor) return;
  PutVarint(out, cursor->reader);
  for (const TermId id : cursor->last) PutVarint(out, id.value());
}

}  // namespace

std::string EncodeQuestion(const ShardQuestion& question) {
  absl::flat_hash_map<std::string, uint64_t> numbers;  // Never iterated.
  std::string terms, requests;
  for (const ShardRequest& request : question.requests) {
    PutVarint(&requests, static_cast<uint64_t>(request.operation));
    PutVarint(&requests, static_cast<uint64_t>(request.selection.graphs));
    for (const std::optional<rdf::Term>& term : request.selection.terms) {
      uint64_t number = 0;
      if (term) {
        const auto [known, added] = numbers.try_emplace(rdf::EncodeTerm(*term), numbers.size() + 1);
        if (added) PutLengthPrefixed(&terms, known->first);
        number = known->second;
      }
      PutVarint(&requests, number);
    }
    // Adding one turns kAllRows into the shortest number.
    PutVarint(&requests, request.rows_max + 1);
    PutCursor(&requests, request.cursor);
  }
  std::string out;
  PutGrants(&out, question.grants);
  PutVarint(&out, numbers.size());
  out += terms;
  PutVarint(&out, question.requests.size());
  return out + requests;
}

StatusOr<ShardQuestion> DecodeQuestion(std::string_view bytes) {
  FieldReader in(bytes);
  ShardQuestion question;
  question.grants = in.Grants();
  const std::vector<rdf::Term> terms = in.Terms();
  size_t unfolded_bytes = 0;
  for (uint64_t left = in.Number(kRequestsMax); left > 0 && in.ok(); --left) {
    ShardRequest& request = question.requests.emplace_back();
    request.operation = in.Choice(ShardOperation::kEstimate);
    request.selection.graphs = in.Choice(GraphScope::kMerged);
    for (std::optional<rdf::Term>& term : request.selection.terms) {
      const uint64_t number = in.Number(terms.size());
      if (number == 0) continue;
      const rdf::Term& named = terms[number - 1];
      unfolded_bytes += named.value.size() + named.datatype.size() + named.language.size();
      in.Require(unfolded_bytes <= kUnfoldedBytesMax &&
                 request.operation != ShardOperation::kGraphs);
      term = named;
    }
    request.rows_max = in.Number() - 1;
    request.cursor = GetCursor(&in);
    in.Require(request.rows_max > 0);
  }
  if (!in.ended() || question.requests.empty()) {
    return DataLoss("a question of ", bytes.size(), " bytes to a shard is malformed");
  }
  return question;
}

std::string EncodePage(const ShardPage& page) {
  std::string out;
  PutTerms(&out, page.terms);
  PutVarint(&out, page.quads.size());
  for (const auto& quad : page.quads) {
    for (const uint32_t index : quad) PutVarint(&out, index);
  }
  PutVarint(&out, page.results.size());
  for (const ShardResult& result : page.results) {
    PutVarint(&out, result.restarted ? 1 : 0);
    PutVarint(&out, result.rows);
    PutCursor(&out, result.rest);
  }
  return out;
}

StatusOr<ShardPage> DecodePage(std::string_view bytes) {
  FieldReader in(bytes);
  ShardPage page;
  page.terms = in.Terms();
  for (size_t left = in.Length(); left > 0 && in.ok(); --left) {
    for (uint32_t& index : page.quads.emplace_back()) {
      index = static_cast<uint32_t>(in.Number(UINT32_MAX));
      in.Require(index < page.terms.size());
    }
  }
  for (uint64_t left = in.Number(kRequestsMax); left > 0 && in.ok(); --left) {
    ShardResult& result = page.results.emplace_back();
    result.restarted = in.Flag();
    result.rows = in.Number();
    result.rest = GetCursor(&in);
  }
  if (!in.ended() || page.results.empty()) {
    return DataLoss("a page of ", bytes.size(), " bytes from a shard is malformed");
  }
  return page;
}

std::string PatternText(const QuadSelection& selection) {
  const auto text_of = [&](size_t position, const char* variable) {
    const std::optional<rdf::Term>& term = selection.terms[position];
    if (!term) return std::string(variable);
    std::string text;
    rdf::AppendNTerm(&text, *term);
    if (text.size() <= kShownTermBytesMax) return text;
    size_t shown = kShownTermBytesMax;
    while ((static_cast<unsigned char>(text[shown]) & 0xC0) == 0x80) --shown;
    return text.substr(0, shown) + "...";
  };
  std::string triple =
      StrCat("{ ", text_of(0, "?s"), " ", text_of(1, "?p"), " ", text_of(2, "?o"), " }");
  const std::optional<rdf::Term>& graph = selection.terms[3];
  if (graph && graph->is_default_graph()) return triple;
  return StrCat("GRAPH ", text_of(3, "?g"), " ", triple);
}

}  // namespace quadraft::sparql
