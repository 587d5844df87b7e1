// Triple terms <<( s p o )>>, reified triples << s p o ~ name >>, and annotations behind an object:
// ~ name {| ... |} (SPARQL 1.2 Query, section 4.3).
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

bool IsData(TripleContext context) {
  return context == TripleContext::kData || context == TripleContext::kGroundData;
}

size_t BytesOf(const VarOrTerm& position) {
  const auto* term = std::get_if<rdf::Term>(&position);
  return term == nullptr ? 0 : term->value.size() + term->datatype.size();
}

// Of what is copied with them.
size_t BytesOf(const std::vector<TripleTermPattern>& terms) {
  size_t bytes = 0;
  for (const TripleTermPattern& term : terms) {
    bytes += sizeof(term) + BytesOf(term.subject) + BytesOf(term.predicate) + BytesOf(term.object);
  }
  return bytes;
}

TriplePattern ReifiesTriple(VarOrTerm reifier) {
  TriplePattern triple;
  triple.subject = std::move(reifier);
  triple.predicate = rdf::Term::Iri(rdf::kRdfReifies);
  return triple;
}

}  // namespace

StatusOr<VarOrTerm> Parser::ParseSimpleVerb(TripleContext context) {
  if (AtVariable()) {
    if (IsData(context)) return Unexpected("an IRI: data holds no variables");
    QR_ASSIGN_OR_RETURN(const Var variable, ParseVariable());
    return VarOrTerm(variable);
  }
  if (AtA()) {
    Advance();
    return VarOrTerm(rdf::Term::Iri(rdf::kRdfType));
  }
  if (!AtIri()) return Unexpected("a predicate (an IRI, 'a' or a variable)");
  QR_ASSIGN_OR_RETURN(rdf::Term iri, ParseIri());
  return VarOrTerm(std::move(iri));
}

// A subject or object inside << or <<( : no lists, and nothing in brackets.
StatusOr<VarOrTerm> Parser::ParseTriplePart(TripleContext context, TermPatterns* terms) {
  const bool brackets = AtPunctuation("[") && PeekNext().kind == TokenKind::kPunctuation && PeekNext().text == "]";
  if (!AtVariable() && !AtIri() && !AtLiteral() && token_.kind != TokenKind::kBlank && !brackets &&
      !AtPunctuation("<<(")) {
    return Unexpected("a variable, an IRI, a literal, a blank node or a triple term");
  }
  std::vector<TriplePattern> none;
  NodeParts parts;
  QR_ASSIGN_OR_RETURN(VarOrTerm part, ParseGraphNode(context, &none, &parts));
  terms->insert(terms->end(), parts.terms.begin(), parts.terms.end());
  return part;
}

StatusOr<VarOrTerm> Parser::MakeTripleTerm(const TriplePattern& triple, TripleContext context,
                                           size_t at, TermPatterns* terms) {
  triple_terms_ = true;
  const auto* subject = std::get_if<rdf::Term>(&triple.subject);
  const auto* predicate = std::get_if<rdf::Term>(&triple.predicate);
  const auto* object = std::get_if<rdf::Term>(&triple.object);
  if (subject != nullptr && predicate != nullptr && object != nullptr) {
    if (rdf::Term::MayBeTriple(*subject, *predicate, *object)) {
      rdf::Term term = rdf::Term::Triple(*subject, *predicate, *object);
      QR_RETURN_IF_ERROR(Spend(term.value.size()));
      return VarOrTerm(std::move(term));
    }
    if (IsData(context)) {
      return ErrorAt(at, StrCat("found a triple term that is not a valid triple, expected an IRI or a blank node as its ",
                                "subject, and not more than ", rdf::kTripleDepthMax, " inside each other"));
    }
  }
  // In a pattern this may name what no data holds, too: it then matches nothing.
  TripleTermPattern pattern;
  pattern.term = InternalVariable();
  pattern.subject = triple.subject;
  pattern.predicate = triple.predicate;
  pattern.object = triple.object;
  const Var variable = pattern.term;
  QR_RETURN_IF_ERROR(Spend(BytesOf({pattern})));
  terms->insert(terms->begin(), std::move(pattern));
  return VarOrTerm(variable);
}

StatusOr<VarOrTerm> Parser::ParseTripleTerm(TripleContext context, TermPatterns* terms) {
  const size_t begin = token_.begin;
  Depth depth(this);
  QR_RETURN_IF_ERROR(Deepen());
  QR_RETURN_IF_ERROR(ExpectPunctuation("<<("));
  TriplePattern triple;
  TermPatterns inner;
  QR_ASSIGN_OR_RETURN(triple.subject, ParseTriplePart(context, &inner));
  QR_ASSIGN_OR_RETURN(triple.predicate, ParseSimpleVerb(context));
  QR_ASSIGN_OR_RETURN(triple.object, ParseTriplePart(context, &inner));
  QR_RETURN_IF_ERROR(ExpectPunctuation(")>>"));
  QR_ASSIGN_OR_RETURN(VarOrTerm term, MakeTripleTerm(triple, context, begin, &inner));
  terms->insert(terms->end(), std::make_move_iterator(inner.begin()), std::make_move_iterator(inner.end()));
  return term;
}

// Stands for its reifier, which one more triple ties to the triple term.
StatusOr<VarOrTerm> Parser::ParseReifiedTriple(TripleContext context,
                                               std::vector<TriplePattern>* out) {
  const size_t begin = token_.begin;
  Depth depth(this);
  QR_RETURN_IF_ERROR(Deepen());
  QR_RETURN_IF_ERROR(ExpectPunctuation("<<"));
  const size_t at = out->size();
  held_bytes_ += kTripleBytes;
  out->emplace_back();  // Before those of the parts, as it is written.
  TriplePattern triple;
  TermPatterns inner;
  const auto parse_part = [&]() -> StatusOr<VarOrTerm> {
    return AtPunctuation("<<") ? ParseReifiedTriple(context, out) : ParseTriplePart(context, &inner);
  };
  QR_ASSIGN_OR_RETURN(triple.subject, parse_part());
  QR_ASSIGN_OR_RETURN(triple.predicate, ParseSimpleVerb(context));
  QR_ASSIGN_OR_RETURN(triple.object, parse_part());
  QR_ASSIGN_OR_RETURN(const VarOrTerm reifier,
                      AcceptPunctuation("~") ? ParseReifier(context) : FreshReifier(context));
  QR_RETURN_IF_ERROR(ExpectPunctuation(">>"));
  TriplePattern reifies = ReifiesTriple(reifier);
  QR_ASSIGN_OR_RETURN(reifies.object, MakeTripleTerm(triple, context, begin, &inner));
  reifies.terms = std::move(inner);
  (*out)[at] = std::move(reifies);
  return reifier;
}

StatusOr<VarOrTerm> Parser::FreshReifier(TripleContext context) {
  if (context == TripleContext::kNoBlanks || context == TripleContext::kGroundData) {
    return Unexpected("'~' and the name of the reifier: no blank node in what is deleted");
  }
  return FreshBlank(context);
}

StatusOr<VarOrTerm> Parser::ParseReifier(TripleContext context) {
  const bool brackets = AtPunctuation("[") && PeekNext().kind == TokenKind::kPunctuation && PeekNext().text == "]";
  if (!AtVariable() && !AtIri() && token_.kind != TokenKind::kBlank && !brackets) {
    return FreshReifier(context);
  }
  TermPatterns none;
  return ParseTriplePart(context, &none);
}

Status Parser::ParseAnnotations(const TriplePattern& triple, TripleContext context,
                                std::vector<TriplePattern>* out) {
  if (triple.path != nullptr) return Unexpected("no annotation of a property path: it is not a triple");
  // `out` grows, and `triple` lies in it.
  TriplePattern annotated;
  annotated.subject = triple.subject;
  annotated.predicate = triple.predicate;
  annotated.object = triple.object;
  annotated.terms = triple.terms;
  std::optional<VarOrTerm> reifier;  // Named, and not yet taken by {| .
  while (AtPunctuation("~") || AtPunctuation("{|")) {
    const size_t begin = token_.begin;
    const bool named = AcceptPunctuation("~");
    if (named || !reifier.has_value()) {
      QR_ASSIGN_OR_RETURN(reifier, named ? ParseReifier(context) : FreshReifier(context));
      TriplePattern reifies = ReifiesTriple(*reifier);
      // A template's triple stands for itself; in a pattern the annotated triple explains the terms.
      if (context != TripleContext::kPattern) {
        QR_RETURN_IF_ERROR(Spend(BytesOf(annotated.terms)));
        reifies.terms = annotated.terms;
      }
      QR_ASSIGN_OR_RETURN(reifies.object, MakeTripleTerm(annotated, context, begin, &reifies.terms));
      held_bytes_ += kTripleBytes;
      out->push_back(std::move(reifies));
    }
    if (named) continue;
    Depth depth(this);
    QR_RETURN_IF_ERROR(Deepen());
    QR_RETURN_IF_ERROR(ExpectPunctuation("{|"));
    QR_RETURN_IF_ERROR(ParsePropertyList(*reifier, context, out));
    QR_RETURN_IF_ERROR(ExpectPunctuation("|}"));
    reifier.reset();
  }
  return OkStatus();
}

// <<( s p o )>> in an expression: TRIPLE(s, p, o) of what may stand in a triple.
StatusOr<ExpressionPtr> Parser::ParseTripleExpression() {
  Depth depth(this);
  QR_RETURN_IF_ERROR(Deepen());
  QR_RETURN_IF_ERROR(ExpectPunctuation("<<("));
  ExpressionPtr call = MakeExpression(ExpressionKind::kFunction);
  call->function = "TRIPLE";
  triple_terms_ = true;
  const auto add = [&call](VarOrTerm part) {
    if (const Var* variable = std::get_if<Var>(&part)) {
      call->args.push_back(MakeVariable(*variable));
    } else {
      call->args.push_back(MakeExpression(ExpressionKind::kTerm));
      call->args.back()->term = std::get<rdf::Term>(std::move(part));
    }
  };
  QR_ASSIGN_OR_RETURN(VarOrTerm subject, ParseVarOrIri());
  add(std::move(subject));
  QR_ASSIGN_OR_RETURN(VarOrTerm predicate, ParseSimpleVerb(TripleContext::kPattern));
  add(std::move(predicate));
  if (AtPunctuation("<<(")) {
    QR_ASSIGN_OR_RETURN(call->args.emplace_back(), ParseTripleExpression());
  } else if (AtLiteral()) {
    QR_ASSIGN_OR_RETURN(rdf::Term literal, ParseLiteral());
    add(std::move(literal));
  } else {
    QR_ASSIGN_OR_RETURN(VarOrTerm object, ParseVarOrIri());
    add(std::move(object));
  }
  QR_RETURN_IF_ERROR(ExpectPunctuation(")>>"));
  return call;
}

VarOrTerm Parser::WithoutBlanks(const VarOrTerm& position, std::map<std::string, Var>* blanks,
                                TermPatterns* terms) {
  const auto* term = std::get_if<rdf::Term>(&position);
  if (term == nullptr || (!term->is_blank() && !term->is_triple())) return position;
  if (term->is_blank()) {
    const auto it = blanks->find(term->value);
    const Var variable = it != blanks->end() ? it->second : InternalVariable();
    if (it == blanks->end()) blanks->emplace(term->value, variable);
    return variable;
  }
  const rdf::TripleParts parts = term->Parts();
  TermPatterns inner;
  TripleTermPattern pattern;
  pattern.subject = WithoutBlanks(parts.subject, blanks, &inner);
  pattern.predicate = parts.predicate;
  pattern.object = WithoutBlanks(parts.object, blanks, &inner);
  if (std::holds_alternative<rdf::Term>(pattern.subject) && std::holds_alternative<rdf::Term>(pattern.object)) {
    return position;
  }
  pattern.term = InternalVariable();
  const Var variable = pattern.term;
  terms->push_back(std::move(pattern));
  terms->insert(terms->end(), inner.begin(), inner.end());
  return variable;
}

}  // namespace quadraft::sparql
