#include "sparql/gather/messages.h"

#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/base/bytes.h"
#include "core/rdf/syntax.h"

namespace quadraft::sparql {
namespace {

// The terms of a question may grow to this size when each request gets its own copies.
constexpr size_t kUnfoldedBytesMax = size_t{256} << 20;
constexpr size_t kShownTermBytesMax = 200;

// Reads the fields of a message. After the first bad field, all others read as zero.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

  uint64_t Number(uint64_t most = UINT64_MAX) {
    uint64_t value = 0;
    ok_ = ok_ && GetVarint(&rest_, &value) && value <= most;
    return ok_ ? value : 0;
  }
  bool Flag() { return Number(1) == 1; }
  // Reads the length of a list whose items take at least one byte each.
  size_t Length() { return Number(rest_.size()); }
  template <typename Enum>
  Enum Choice(Enum last) {
    return static_cast<Enum>(Number(static_cast<uint64_t>(last)));
  }
  std::string_view Bytes() {
    std::string_view bytes;
    ok_ = ok_ && GetLengthPrefixed(&rest_, &bytes);
    return ok_ ? bytes : std::string_view();
  }
  std::vector<rdf::Term> Terms() {
    std::vector<rdf::Term> terms;
    for (size_t left = Length(); left > 0 && ok_; --left) {
      StatusOr<rdf::Term> term = rdf::DecodeTerm(Bytes());
      Require(term.ok());
      if (term.ok()) terms.push_back(*std::move(term));
    }
    return terms;
  }
  std::optional<ShardCursor> Cursor() {
    if (!Flag()) return std::nullopt;
    ShardCursor cursor{.reader = Number()};
    for (TermId& id : cursor.last) id = TermId(Number());
    return cursor;
  }

  void Require(bool condition) { ok_ = ok_ && condition; }
  bool ok() const { return ok_; }
  bool ended() const { return ok_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

void PutCursor(std::string* out, const std::optional<ShardCursor>& cursor) {
  PutVarint(out, cursor ? 1 : 0);
  if (!cursor) return;
  PutVarint(out, cursor->reader);
  for (const TermId id : cursor->last) PutVarint(out, id.value());
}

void PutGrants(std::string* out, const std::vector<auth::Grant>& grants) {
  PutVarint(out, grants.size());
  for (const auth::Grant& grant : grants) {
    PutVarint(out, grant.deny ? 1 : 0);
    PutVarint(out, grant.actions);
    PutVarint(out, static_cast<uint64_t>(grant.scope));
    PutLengthPrefixed(out, grant.iri);
  }
}

std::vector<auth::Grant> GetGrants(FieldReader* in) {
  std::vector<auth::Grant> grants;
  for (size_t left = in->Length(); left > 0 && in->ok(); --left) {
    auth::Grant& grant = grants.emplace_back();
    grant.deny = in->Flag();
    grant.actions = static_cast<uint8_t>(in->Number(UINT8_MAX));
    grant.scope = in->Choice(auth::Grant::Scope::kPrefix);
    grant.iri = in->Bytes();
  }
  return grants;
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
  PutVarint(&out, question.grants ? 1 : 0);
  if (question.grants) PutGrants(&out, *question.grants);
  PutVarint(&out, numbers.size());
  out += terms;
  PutVarint(&out, question.requests.size());
  return out + requests;
}

StatusOr<ShardQuestion> DecodeQuestion(std::string_view bytes) {
  FieldReader in(bytes);
  ShardQuestion question;
  if (in.Flag()) question.grants = GetGrants(&in);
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
    request.cursor = in.Cursor();
    in.Require(request.rows_max > 0);
  }
  if (!in.ended() || question.requests.empty()) {
    return DataLoss("a question of ", bytes.size(), " bytes to a shard is malformed");
  }
  return question;
}

std::string EncodePage(const ShardPage& page) {
  std::string out, encoded;
  PutVarint(&out, page.terms.size());
  for (const rdf::Term& term : page.terms) {
    encoded.clear();
    rdf::AppendTerm(&encoded, term);
    PutLengthPrefixed(&out, encoded);
  }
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
    result.rest = in.Cursor();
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
