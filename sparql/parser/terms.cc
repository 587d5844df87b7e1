// IRIs, literals, variables and blank nodes (rules 108, 125 to 138).
#include "core/rdf/iri.h"
#include "core/rdf/known_prefixes.h"
#include "core/rdf/scan.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {

bool Parser::AtNumber() const {
  return token_.kind == TokenKind::kInteger || token_.kind == TokenKind::kDecimal ||
         token_.kind == TokenKind::kDouble;
}

bool Parser::AtLiteral() const {
  return token_.kind == TokenKind::kString || AtNumber() || AtWord("TRUE") || AtWord("FALSE");
}

bool Parser::AtA() const { return AtWord("A") && source_->text()[token_.begin] == 'a'; }

const std::string* Parser::FindPrefix(const std::string& prefix) {
  if (const auto declared = prefixes_.find(prefix); declared != prefixes_.end()) return &declared->second;
  // Virtuoso declares bif: as itself, which ResolveIriToken knows.
  if (options_.strict || !options_.implies_prefixes || prefix == "bif") return nullptr;
  const bool is_given = options_.prefixes != nullptr && options_.prefixes->contains(prefix);
  const std::string_view space = is_given ? std::string_view(options_.prefixes->at(prefix)) : rdf::ImpliedNamespace(prefix);
  if (options_.implied != nullptr) options_.implied->insert_or_assign(prefix, std::string(space));
  // From here on it counts as declared, so the text of a SERVICE declares it too.
  return space.empty() ? nullptr : &prefixes_.emplace(prefix, space).first->second;
}

StatusOr<std::string> Parser::ResolveIriToken(const Token& token) {
  std::string iri;
  if (token.kind == TokenKind::kPrefixed) {
    const std::string* const space = FindPrefix(token.text);
    // Virtuoso declares this prefix as itself, and its users write it without a PREFIX line.
    if (space == nullptr && token.text == "bif" && !options_.strict) return "bif:" + token.local;
    if (space == nullptr) {
      const std::string_view known = rdf::KnownNamespace(token.text);
      return ErrorAt(token.begin,
                     StrCat("found the undeclared prefix '", token.text, ":', expected a PREFIX line for it",
                            known.empty() ? "" : StrCat(": add PREFIX ", token.text, ": <", known, ">"),
                            token.text == "geof" ? ", or for Wikibase's functions <http://www.opengis.net/def/geosparql/function/>" : ""));
    }
    iri = *space + token.local;  // The namespace was resolved when it was declared.
  } else {
    iri = rdf::ResolveIri(base_, token.text);
  }
  QR_RETURN_IF_ERROR(Spend(iri.size()));
  if (!rdf::IsAbsoluteIri(iri)) {
    return ErrorAt(token.begin, StrCat("found the relative IRI <", iri,
                                       ">, expected an absolute one: ", "there is no BASE"));
  }
  return iri;
}

StatusOr<rdf::Term> Parser::ParseIri() {
  if (!AtIri()) return Unexpected("an IRI");
  rdf::Term iri = rdf::Term::Iri({});
  QR_ASSIGN_OR_RETURN(iri.value, ResolveIriToken(token_));
  Advance();
  return iri;
}

StatusOr<rdf::Term> Parser::ParseLiteral() {
  Token token = std::move(token_);  // Advance reads only its kind.
  Advance();
  switch (token.kind) {
    case TokenKind::kInteger:
      return rdf::Term::Literal(token.text, rdf::kXsdInteger);
    case TokenKind::kDecimal:
      return rdf::Term::Literal(token.text, rdf::kXsdDecimal);
    case TokenKind::kDouble:
      return rdf::Term::Literal(token.text, rdf::kXsdDouble);
    case TokenKind::kWord:
      return rdf::Term::Literal(token.text == "TRUE" ? "true" : "false", rdf::kXsdBoolean);
    default:
      break;
  }
  if (token_.kind == TokenKind::kLanguage) {
    const std::string language = token_.text;
    Advance();
    return rdf::Term::Literal(token.text, {}, language);
  }
  if (!AcceptPunctuation("^^")) return rdf::Term{rdf::TermKind::kLiteral, std::move(token.text), {}, {}};
  const Token name = token_;
  QR_ASSIGN_OR_RETURN(const rdf::Term datatype, ParseIri());
  if (stored_ && rdf::IsLanguageDatatype(datatype.value)) {
    return ErrorAt(name.begin, StrCat("found the datatype ", Describe(name), ", expected ", rdf::kDatatypeExpected));
  }
  return rdf::Term::Literal(token.text, datatype.value);
}

StatusOr<Var> Parser::ParseVariable() {
  if (!AtVariable()) return Unexpected("a variable");
  const Var variable = NamedVariable(token_.text);
  Advance();
  return variable;
}

StatusOr<VarOrTerm> Parser::ParseVarOrIri() {
  if (AtVariable()) {
    QR_ASSIGN_OR_RETURN(const Var variable, ParseVariable());
    return VarOrTerm(variable);
  }
  if (!AtIri()) return Unexpected("a variable or an IRI");
  QR_ASSIGN_OR_RETURN(rdf::Term iri, ParseIri());
  return VarOrTerm(std::move(iri));
}

StatusOr<VarOrTerm> Parser::BlankNode(const std::string& label, size_t offset,
                                      TripleContext context) {
  switch (context) {
    case TripleContext::kNoBlanks:
    case TripleContext::kGroundData:
      return ErrorAt(offset,
                     "found a blank node, expected none in what is deleted (use a variable)");
    case TripleContext::kData:
      if (used_data_labels_.contains(label)) {
        return ErrorAt(offset,
                       StrCat("found the blank node _:", label, ", which an earlier INSERT DATA ",
                              "used, expected another label"));
      }
      if (data_labels_.insert(label).second) {
        // The label outlives its quads.
        for (size_t* bytes : {&held_bytes_, &data_->held_bytes}) *bytes += sizeof(rdf::Term) + label.size();
      }
      return VarOrTerm(rdf::Term::Blank(label));
    case TripleContext::kTemplate:
      return VarOrTerm(rdf::Term::Blank(label));
    case TripleContext::kPattern:
      break;
  }
  const auto it = blanks_.find(label);
  if (it == blanks_.end()) {
    const Var variable = InternalVariable();
    blanks_.emplace(label, BlankUse{block_, variable});
    return VarOrTerm(variable);
  }
  if (it->second.block != block_) {
    return ErrorAt(offset,
                   StrCat("found the blank node _:", label, " again in another basic graph ",
                          "pattern, expected another label (or a variable)"));
  }
  return VarOrTerm(it->second.variable);
}

VarOrTerm Parser::FreshBlank(TripleContext context) {
  if (context == TripleContext::kPattern) return InternalVariable();
  // No label of the text starts with a dot.
  return rdf::Term::Blank(StrCat(".", blank_labels_++));
}

}  // namespace quadraft::sparql
