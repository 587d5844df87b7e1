// A term whose texts lie elsewhere: in a Term, or in the bytes of its encoding. Code that only
// prints or compares many terms uses it to avoid copying them.
//
//   TermView term;
//   QR_RETURN_IF_ERROR(DecodeTermView(bytes, &term));   // Valid as long as `bytes` is.
//   if (term.is_iri()) out->append(term.value);
#ifndef QUADRAFT_CORE_RDF_TERM_VIEW_H_
#define QUADRAFT_CORE_RDF_TERM_VIEW_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::rdf {

// The fields and methods mean what those of Term do.
struct TermView {
  TermKind kind = TermKind::kDefaultGraph;
  std::string_view value;
  std::string_view datatype;
  std::string_view language;

  static TermView Of(const Term& term) {
    return {term.kind, term.value, term.datatype, term.language};
  }
  Term ToTerm() const {
    return {kind, std::string(value), std::string(datatype), std::string(language)};
  }

  bool is_iri() const { return kind == TermKind::kIri; }
  bool is_blank() const { return kind == TermKind::kBlank; }
  bool is_literal() const { return kind == TermKind::kLiteral; }
  bool is_triple() const { return kind == TermKind::kTriple; }
  bool is_default_graph() const { return kind == TermKind::kDefaultGraph; }
  std::string_view LanguageTag() const;
  std::string_view BaseDirection() const;
};

struct QuadView {
  TermView subject;
  TermView predicate;
  TermView object;
  TermView graph;

  static QuadView Of(const Quad& quad) {
    return {TermView::Of(quad.subject), TermView::Of(quad.predicate), TermView::Of(quad.object),
            TermView::Of(quad.graph)};
  }
  Quad ToQuad() const {
    return {subject.ToTerm(), predicate.ToTerm(), object.ToTerm(), graph.ToTerm()};
  }
};

// Accepts exactly what DecodeTerm accepts, and returns DataLoss for anything else.
Status DecodeTermView(std::string_view bytes, TermView* term);

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_TERM_VIEW_H_
