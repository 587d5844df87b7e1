#include "sparql/update/templates.h"

#include <set>

#include "core/rdf/checked_term.h"
#include "store/read/gathered_ids.h"

namespace quadraft::sparql {
namespace {

bool IsQuad(const rdf::Quad& quad) {
  return (quad.subject.is_iri() || quad.subject.is_blank()) && quad.predicate.is_iri() &&
         !quad.graph.is_literal() && !quad.graph.is_triple();
}

}  // namespace

StatusOr<bool> Templates::FillTriple(const QuadTemplate& quad, const TripleTermPattern& pattern,
                                     const Solution& solution, rdf::Term* term) const {
  rdf::TripleParts parts;
  const std::pair<const VarOrTerm*, rdf::Term*> all[] = {{&pattern.subject, &parts.subject},
                                                         {&pattern.predicate, &parts.predicate},
                                                         {&pattern.object, &parts.object}};
  for (const auto& [position, part] : all) {
    QR_ASSIGN_OR_RETURN(const bool whole, Fill(quad, *position, solution, part));
    if (!whole) return false;
  }
  if (!rdf::Term::MayBeTriple(parts.subject, parts.predicate, parts.object)) return false;
  *term = rdf::Term::Triple(parts.subject, parts.predicate, parts.object);
  return true;
}

StatusOr<bool> Templates::Fill(const QuadTemplate& quad, const VarOrTerm& position,
                               const Solution& solution, rdf::Term* term) const {
  if (const Var* variable = std::get_if<Var>(&position)) {
    if (const TripleTermPattern* pattern = quad.FindTerm(*variable)) {
      return FillTriple(quad, *pattern, solution, term);
    }
    const TermId id = solution.IdOf(*variable);
    if (id == store::kNoTerm) return false;
    QR_ASSIGN_OR_RETURN(*term, solution.Lookup(id));
    if (!store::IsUnconfirmedId(id)) return true;
    // No dictionary knows the term, so nobody has checked it as one that may be stored.
    if (!rdf::IsCheckedTerm(*term)) return false;
    // The label of a blank node that this query made is unique there only. Other blank nodes are
    // parts of stored triple terms, which have no ids of their own.
    Status status;
    rdf::RenameBlanks(term, [&](std::string_view label) {
      const StatusOr<bool> is_new = solution.IsNewBlank(rdf::Term::Blank(label));
      if (!is_new.ok()) status = is_new.status();
      return is_new.ok() && *is_new ? StrCat(blank_prefix_, ".n.", label) : std::string(label);
    });
    QR_RETURN_IF_ERROR(status);
    return true;
  }
  *term = std::get<rdf::Term>(position);
  rdf::RenameBlanks(term, [this](std::string_view label) {
    // The parser labels anonymous nodes ".0", ".1" and so on. Some clients refuse two dots in a row.
    if (label.starts_with('.')) return StrCat(blank_prefix_, "s", solutions_, "a", label.substr(1));
    return StrCat(blank_prefix_, ".", solutions_, ".", label);
  });
  return true;
}

Status Templates::Instantiate(const Solution& solution, const Emit& emit) {
  for (const QuadTemplate& quad : *quads_) {
    rdf::Quad filled;
    bool whole = true;
    const std::pair<const VarOrTerm*, rdf::Term*> positions[] = {
        {&quad.subject, &filled.subject},
        {&quad.predicate, &filled.predicate},
        {&quad.object, &filled.object},
        {&quad.graph, &filled.graph}};
    for (const auto& [position, term] : positions) {
      QR_ASSIGN_OR_RETURN(whole, Fill(quad, *position, solution, term));
      if (!whole) break;
    }
    if (whole && IsQuad(filled)) QR_RETURN_IF_ERROR(emit(std::move(filled)));
  }
  ++solutions_;
  return OkStatus();
}

std::vector<Var> VariablesOf(const std::vector<QuadTemplate>& deletes,
                             const std::vector<QuadTemplate>& inserts) {
  std::set<Var> variables;
  for (const auto* templates : {&deletes, &inserts}) {
    for (const QuadTemplate& quad : *templates) {
      for (const VarOrTerm* position :
           {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
        if (const Var* variable = std::get_if<Var>(position)) variables.insert(*variable);
      }
      for (const TripleTermPattern& term : quad.terms) {
        for (const VarOrTerm* position : {&term.subject, &term.predicate, &term.object}) {
          if (const Var* variable = std::get_if<Var>(position)) variables.insert(*variable);
        }
      }
    }
  }
  return {variables.begin(), variables.end()};
}

}  // namespace quadraft::sparql
