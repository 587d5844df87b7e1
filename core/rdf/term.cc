#include "core/rdf/term.h"

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/rdf/term_view.h"

namespace quadraft::rdf {
namespace {

// Literal bytes: kind | flag, then datatype or language length-prefixed when flagged, then the lexical form.
// Triple term: kind, subject and predicate length-prefixed, then the object: terms inside each other form a chain of tails.
constexpr uint8_t kHasDatatype = 0x10;
constexpr uint8_t kHasLanguage = 0x20;
constexpr char kTripleHead = static_cast<char>(TermKind::kTriple);
constexpr std::string_view kDirectionMark = "--";  // Nowhere in a language tag.

std::string AsciiLower(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

// Takes subject and predicate from `rest`, the value of a triple term; the object's bytes are left.
bool TakeParts(std::string_view* rest, std::string_view* subject, std::string_view* predicate) {
  return GetLengthPrefixed(rest, subject) && GetLengthPrefixed(rest, predicate);
}

// Triple terms inside each other in `bytes`, an encoded term.
int TripleDepth(std::string_view bytes) {
  int depth = 0;
  std::string_view subject, predicate;
  for (; bytes.starts_with(kTripleHead); ++depth) {
    bytes.remove_prefix(1);
    QR_CHECK(TakeParts(&bytes, &subject, &predicate));
  }
  return depth;
}

// Terms but triple terms.
Status DecodeSimple(std::string_view bytes, TermView* term) {
  if (bytes.empty()) return DataLoss("term: no bytes");
  const auto head = static_cast<uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  const uint8_t kind = head & 0x0f;
  const uint8_t flags = head & 0xf0;
  if (kind > static_cast<uint8_t>(TermKind::kLiteral) || (flags & ~(kHasDatatype | kHasLanguage)) ||
      flags == (kHasDatatype | kHasLanguage) ||
      (flags != 0 && kind != static_cast<uint8_t>(TermKind::kLiteral))) {
    return DataLoss("term: unknown kind byte ", static_cast<int>(head));
  }
  *term = {.kind = static_cast<TermKind>(kind)};
  std::string_view part;
  if (flags != 0) {
    if (!GetLengthPrefixed(&bytes, &part) || part.empty()) return DataLoss("term: cut short");
    (flags & kHasDatatype ? term->datatype : term->language) = part;
  }
  if (term->is_default_graph() && !bytes.empty()) return DataLoss("term: bytes after default graph");
  term->value = bytes;
  return OkStatus();
}

// Whether `value` is what Term::Triple writes.
Status CheckTriple(std::string_view value) {
  std::string_view subject, predicate;
  for (int depth = 1; TakeParts(&value, &subject, &predicate); ++depth) {
    TermView s, p, o;
    QR_RETURN_IF_ERROR(DecodeSimple(subject, &s));
    QR_RETURN_IF_ERROR(DecodeSimple(predicate, &p));
    if ((!s.is_iri() && !s.is_blank()) || !p.is_iri() || depth > kTripleDepthMax) break;
    if (!value.starts_with(kTripleHead)) {
      QR_RETURN_IF_ERROR(DecodeSimple(value, &o));
      return o.is_default_graph() ? DataLoss("term: a triple term without an object") : OkStatus();
    }
    value.remove_prefix(1);
  }
  return DataLoss("term: malformed triple term");
}

}  // namespace

Term Term::Iri(std::string_view iri) { return {TermKind::kIri, std::string(iri), {}, {}}; }

Term Term::Blank(std::string_view label) { return {TermKind::kBlank, std::string(label), {}, {}}; }

Term Term::Literal(std::string_view lexical, std::string_view datatype, std::string_view language) {
  Term term{TermKind::kLiteral, std::string(lexical), {}, AsciiLower(language)};
  if (language.empty() && datatype != kXsdString) term.datatype = datatype;
  return term;
}

bool Term::MayBeTriple(const Term& subject, const Term& predicate, const Term& object) {
  return (subject.is_iri() || subject.is_blank()) && predicate.is_iri() && !object.is_default_graph() &&
         (!object.is_triple() || TripleDepth(EncodeTerm(object)) < kTripleDepthMax);
}

Term Term::Triple(const Term& subject, const Term& predicate, const Term& object) {
  QR_CHECK(MayBeTriple(subject, predicate, object));
  Term term;
  term.kind = TermKind::kTriple;
  PutLengthPrefixed(&term.value, EncodeTerm(subject));
  PutLengthPrefixed(&term.value, EncodeTerm(predicate));
  AppendTerm(&term.value, object);
  return term;
}

TripleParts Term::Parts() const {
  std::string_view rest = value, subject, predicate;
  QR_CHECK(is_triple() && TakeParts(&rest, &subject, &predicate));
  TripleParts parts;
  const std::pair<Term*, std::string_view> all[] = {
      {&parts.subject, subject}, {&parts.predicate, predicate}, {&parts.object, rest}};
  for (const auto& [part, bytes] : all) {
    if (bytes.starts_with(kTripleHead)) {
      part->kind = TermKind::kTriple;
      part->value = bytes.substr(1);
      continue;
    }
    TermView term;
    const Status status = DecodeSimple(bytes, &term);
    QR_CHECK(status.ok()) << ToString(status);
    *part = term.ToTerm();
  }
  return parts;
}

std::string_view Term::DatatypeIri() const {
  if (!datatype.empty()) return datatype;
  if (language.empty()) return kXsdString;
  return BaseDirection().empty() ? kRdfLangString : kRdfDirLangString;
}

std::string_view Term::LanguageTag() const { return TermView::Of(*this).LanguageTag(); }

std::string_view Term::BaseDirection() const { return TermView::Of(*this).BaseDirection(); }

std::string_view TermView::LanguageTag() const {
  return language.substr(0, language.find(kDirectionMark));
}

std::string_view TermView::BaseDirection() const {
  const size_t mark = language.find(kDirectionMark);
  if (mark == std::string::npos) return {};
  return language.substr(mark + kDirectionMark.size());
}

void AppendTerm(std::string* out, const Term& term) {
  const uint8_t flags = (term.datatype.empty() ? 0 : kHasDatatype) |
                        (term.language.empty() ? 0 : kHasLanguage);
  out->push_back(static_cast<char>(static_cast<uint8_t>(term.kind) | flags));
  if (flags & kHasDatatype) PutLengthPrefixed(out, term.datatype);
  if (flags & kHasLanguage) PutLengthPrefixed(out, term.language);
  out->append(term.value);
}

std::string EncodeTerm(const Term& term) {
  std::string out;
  out.reserve(term.value.size() + term.datatype.size() + term.language.size() + 4);
  AppendTerm(&out, term);
  return out;
}

Status DecodeTermView(std::string_view bytes, TermView* term) {
  if (!bytes.starts_with(kTripleHead)) return DecodeSimple(bytes, term);
  bytes.remove_prefix(1);
  *term = {.kind = TermKind::kTriple, .value = bytes};
  return CheckTriple(bytes);
}

StatusOr<Term> DecodeTerm(std::string_view bytes) {
  TermView term;
  QR_RETURN_IF_ERROR(DecodeTermView(bytes, &term));
  return term.ToTerm();
}

void RenameBlanks(Term* term, absl::FunctionRef<std::string(std::string_view label)> rename) {
  if (term->is_blank()) term->value = rename(term->value);
  if (!term->is_triple()) return;
  TripleParts parts = term->Parts();  // At most kTripleDepthMax calls inside each other.
  RenameBlanks(&parts.subject, rename);
  RenameBlanks(&parts.object, rename);
  *term = Term::Triple(parts.subject, parts.predicate, parts.object);
}

Hash128 TermFingerprint(const Term& term) { return Fingerprint(EncodeTerm(term)); }

Hash128 QuadFingerprint(const Quad& quad) {
  constexpr size_t kUsualFramingBytes = 64;
  std::string bytes, encoded;
  bytes.reserve(quad.subject.value.size() + quad.predicate.value.size() + quad.object.value.size() + quad.object.datatype.size() +
                quad.graph.value.size() + kUsualFramingBytes);
  encoded.reserve(bytes.capacity());
  for (const Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
    encoded.clear();
    AppendTerm(&encoded, *term);
    PutLengthPrefixed(&bytes, encoded);
  }
  return Fingerprint(bytes);
}

}  // namespace quadraft::rdf
