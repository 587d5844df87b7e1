#include "sparql/entailment/meanings.h"

#include "core/rdf/syntax.h"
#include "sparql/entailment/entailment.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kBytesPerMeaning = 160;

bool IsNode(TermId id) { return store::TagOf(id) == store::IdTag::kIri || store::TagOf(id) == store::IdTag::kBlank; }

// No other literal means the same.
bool IsTextItself(ValueSpace space) {
  return space == ValueSpace::kString || space == ValueSpace::kLangString || space == ValueSpace::kDirLangString || space == ValueSpace::kHtml;
}

std::string TextOfTerm(const rdf::Term& term) {
  std::string text;
  rdf::AppendNTerm(&text, term);
  return text;
}

}  // namespace

Status Meanings::Start(const MeaningNames& names) {
  names_ = names;
  for (const Datatype* const datatype : recognized_) {
    QR_ASSIGN_OR_RETURN(const TermId id, terms_->Intern(rdf::Term::Iri(datatype->iri)));
    datatypes_.emplace(id, datatype);
  }
  return OkStatus();
}

void Meanings::StartGraph() {
  mentioned_.clear();
  ranges_.clear();
}

const Datatype* Meanings::Recognized(std::string_view iri) const {
  for (const Datatype* const datatype : recognized_) {
    if (datatype->iri == iri) return datatype;
  }
  return nullptr;
}

StatusOr<TermId> Meanings::Of(TermId id) {
  if (recognized_.empty() || IsNode(id)) return id;
  const auto [known, fresh] = meanings_.try_emplace(id, id);
  if (!fresh) return known->second;
  QR_RETURN_IF_ERROR(charge_.Add(kBytesPerMeaning));
  QR_ASSIGN_OR_RETURN(const rdf::Term term, terms_->Lookup(id));
  TermId meaning = id;
  if (term.is_literal()) {
    QR_ASSIGN_OR_RETURN(meaning, OfLiteral(id, term));
  } else if (term.is_triple()) {
    QR_ASSIGN_OR_RETURN(meaning, OfTripleTerm(id, term));
  }
  meanings_[id] = meaning;
  return meaning;
}

StatusOr<TermId> Meanings::OfLiteral(TermId id, const rdf::Term& literal) {
  const Datatype* const datatype = Recognized(literal.DatatypeIri());
  if (datatype == nullptr) return id;
  const auto value = DenotedValue(literal, *datatype);
  if (!value) return Inconsistent(TextOfTerm(literal), " is ill-typed");
  if (IsTextItself(value->space)) return id;
  QR_RETURN_IF_ERROR(charge_.Add(value->text.size()));
  return by_value_.try_emplace(StrCat(static_cast<int>(value->space), " ", value->text), id).first->second;
}

// Triple terms are transparent: those whose parts mean the same do so too. As deep as they are: kTripleDepthMax.
StatusOr<TermId> Meanings::OfTripleTerm(TermId id, const rdf::Term& term) {
  const rdf::TripleParts parts = term.Parts();
  QR_ASSIGN_OR_RETURN(const TermId object, terms_->Intern(parts.object));
  QR_ASSIGN_OR_RETURN(const TermId meaning, Of(object));
  if (meaning == object) return id;
  QR_ASSIGN_OR_RETURN(const rdf::Term other, terms_->Lookup(meaning));
  return terms_->Intern(rdf::Term::Triple(parts.subject, parts.predicate, other));
}

StatusOr<std::optional<LiteralValue>> Meanings::ValueOf(TermId id) const {
  if (IsNode(id)) return std::optional<LiteralValue>();
  QR_ASSIGN_OR_RETURN(const rdf::Term term, terms_->Lookup(id));
  const Datatype* const datatype = term.is_literal() ? Recognized(term.DatatypeIri()) : nullptr;
  return datatype == nullptr ? std::optional<LiteralValue>() : DenotedValue(term, *datatype);
}

Status Meanings::OnTriple(const Closure::Triple& triple, Closure* closure) {
  const auto& [subject, predicate, object] = triple;
  if (about_graph_) QR_RETURN_IF_ERROR(SayWhatIs(object, closure));
  if (recognized_.empty()) return OkStatus();
  QR_RETURN_IF_ERROR(OnMention(subject, closure));
  QR_RETURN_IF_ERROR(OnMention(object, closure));
  if (predicate == names_.type) {
    const auto datatype = datatypes_.find(object);
    return datatype == datatypes_.end() ? OkStatus() : OnType(subject, *datatype->second, triple, closure);
  }
  if (predicate != names_.same || subject == object || IsNode(subject) || IsNode(object)) return OkStatus();
  QR_ASSIGN_OR_RETURN(const auto one, ValueOf(subject));
  QR_ASSIGN_OR_RETURN(const auto other, ValueOf(object));
  return one && other ? OnContradiction("two different values are equal", triple) : OkStatus();
}

Status Meanings::OnMention(TermId id, Closure* closure) {
  const auto found = datatypes_.find(id);
  if (found == datatypes_.end() || !mentioned_.try_emplace(id, true).second) return OkStatus();
  QR_RETURN_IF_ERROR(closure->Add({id, names_.type, names_.datatype}));  // rdfs1
  for (size_t i = 0; i < found->second->witnesses.size(); ++i) {
    QR_ASSIGN_OR_RETURN(const TermId witness, terms_->Intern(WitnessOf(*found->second, i)));
    QR_ASSIGN_OR_RETURN(const TermId meaning, Of(witness));
    QR_RETURN_IF_ERROR(closure->Add({meaning, names_.type, id}));
  }
  return OkStatus();
}

Status Meanings::OnType(TermId thing, const Datatype& datatype, const Closure::Triple& triple, Closure* closure) {
  if (datatypes_.contains(thing)) return OnContradiction("a datatype is not a value", triple);
  QR_ASSIGN_OR_RETURN(const auto value, ValueOf(thing));
  if (value) return HasValue(datatype, *value) ? OkStatus() : OnContradiction("a literal has a value of its own datatype", triple);
  const auto [range, fresh] = ranges_.try_emplace(thing, datatype);
  if (fresh) QR_RETURN_IF_ERROR(charge_.Add(kBytesPerMeaning));
  if (!fresh && !range->second.Narrow(datatype)) return OnContradiction("no value is in all its datatypes", triple);
  if (!range->second.IsOne()) return OkStatus();
  QR_ASSIGN_OR_RETURN(const TermId number, terms_->Intern(rdf::Term::Literal(range->second.least, rdf::kXsdInteger)));
  QR_ASSIGN_OR_RETURN(const TermId meaning, Of(number));
  return closure->Add({thing, names_.same, meaning});
}

Status Meanings::SayWhatIs(TermId object, Closure* closure) {
  if (IsNode(object)) return OkStatus();
  if (store::TagOf(object) == store::IdTag::kTriple) {
    return names_.proposition == store::kNoTerm ? OkStatus() : closure->Add({object, names_.type, names_.proposition});
  }
  QR_ASSIGN_OR_RETURN(const auto value, ValueOf(object));
  if (!value) return OkStatus();
  for (const Datatype* const datatype : recognized_) {
    if (!HasValue(*datatype, *value)) continue;
    QR_ASSIGN_OR_RETURN(const TermId id, terms_->Intern(rdf::Term::Iri(datatype->iri)));
    QR_RETURN_IF_ERROR(closure->Add({object, names_.type, id}));
  }
  return OkStatus();
}

StatusOr<std::string> Meanings::TextOf(const Closure::Triple& triple) const {
  std::string text;
  for (const TermId id : triple) {
    QR_ASSIGN_OR_RETURN(const rdf::Term term, terms_->Lookup(id));
    StrAppend(&text, text.empty() ? "" : " ", TextOfTerm(term));
  }
  return text;
}

Status Meanings::OnContradiction(std::string_view rule, const Closure::Triple& last) {
  QR_ASSIGN_OR_RETURN(const std::string text, TextOf(last));
  return Inconsistent("it follows that ", text, ", which is a contradiction (", rule, ")");
}

}  // namespace quadraft::sparql
