#include "sparql/parser/lookup_cache.h"

#include <algorithm>
#include <utility>

#include "core/rdf/iri.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/lookup.h"

namespace quadraft::sparql {
namespace {

// The parts of a lookup. The graph is that of its innermost GRAPH, and may be null.
struct LookupParts {
  explicit LookupParts(Query* query) {
    Pattern* pattern = query->pattern.get();
    for (; pattern->kind != PatternKind::kBasic; pattern = pattern->children[0].get()) {
      if (pattern->kind == PatternKind::kGraph) terms[0] = std::get_if<rdf::Term>(&pattern->graph);
    }
    triple = &pattern->triples.front();
    terms[1] = std::get_if<rdf::Term>(&triple->subject);
    terms[2] = std::get_if<rdf::Term>(&triple->predicate);
    terms[3] = std::get_if<rdf::Term>(&triple->object);
  }

  TriplePattern* triple = nullptr;
  std::array<rdf::Term*, 4> terms{};
};

// Returns true if the parser takes the text between two angle brackets as it stands.
bool IsPlainIri(std::string_view iri) {
  const auto is_plain = [](char c) {
    return c > ' ' && c < '\x7f' && c != '<' && c != '"' && c != '{' && c != '}' && c != '|' &&
           c != '^' && c != '`' && c != '\\';
  };
  return std::ranges::all_of(iri, is_plain) && !iri.starts_with("urn:quadraft:") &&
         rdf::IsAbsoluteIri(iri);
}

}  // namespace

// Outside of strings and comments, which are declined, each '<' of a lookup begins an IRI.
bool LookupCache::Split(std::string_view text, const ParseOptions& options) {
  if (text.size() > kTextBytesMax || options.dataset.set || options.version != SparqlVersion::k12 ||
      options.entailment != Entailment::kSimple || options.dataset.union_default_graph ||
      options.strict || !options.implies_prefixes || options.prefixes != nullptr) {
    return false;
  }
  key_.assign(options.base).push_back('\0');
  iris_.clear();
  bool in_pattern = false;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"' || c == '\'' || c == '#' || c == '\\' || c == '\0') return false;
    in_pattern |= c == '{';
    key_.push_back(c);
    if (c != '<') continue;
    const size_t end = text.find('>', at);
    if (end == std::string_view::npos) return false;
    const std::string_view iri = text.substr(at + 1, end - at - 1);
    if (!IsPlainIri(iri) || iris_.size() == kPlaces) return false;
    if (in_pattern) iris_.push_back(iri);
    if (!in_pattern) key_.append(iri);
    key_.push_back('>');
    at = end;
  }
  return true;
}

void LookupCache::Remember(const Query& query) {
  Shape shape{.query = CloneQuery(query)};
  const LookupParts parts(&shape.query);
  for (size_t i = 0; i < iris_.size(); ++i) {
    const auto is_it = [iri = iris_[i]](const rdf::Term* term) {
      return term != nullptr && term->is_iri() && term->value == iri;
    };
    if (std::ranges::count_if(parts.terms, is_it) != 1) return;
    shape.places.at(i) =
        static_cast<size_t>(std::ranges::find_if(parts.terms, is_it) - parts.terms.begin());
    parts.terms.at(shape.places.at(i))->value.clear();
  }
  if (shapes_.size() >= kShapesMax) shapes_.clear();
  shapes_.emplace(key_, std::move(shape));
}

StatusOr<Query> LookupCache::Parse(std::string_view text, const ParseOptions& options) {
  if (!Split(text, options)) return ParseQuery(text, options);
  const auto known = shapes_.find(key_);
  if (known != shapes_.end()) {
    Query query = CloneQuery(known->second.query);
    const LookupParts parts(&query);
    for (size_t i = 0; i < iris_.size(); ++i)
      parts.terms.at(known->second.places.at(i))->value = iris_[i];
    const TriplePattern& triple = *parts.triple;
    if (IsQueryHint(triple.subject, triple.predicate, triple.object))
      return ParseQuery(text, options);
    ++hits_;
    return query;
  }
  StatusOr<Query> query = ParseQuery(text, options);
  // The caller must learn of an undeclared prefix each time, because it may have been stored.
  const bool implies = options.implied != nullptr && !options.implied->empty();
  if (query.ok() && !implies && !iris_.empty() && IsLookup(*query)) Remember(*query);
  return query;
}

}  // namespace quadraft::sparql
