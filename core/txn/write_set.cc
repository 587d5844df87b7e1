#include "core/txn/write_set.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/write_set_builder.h"

namespace quadraft::txn {
namespace {

// As GetVarint, and faster for the numbers of up to three bytes that most of a write set consists of.
inline bool GetNumber(std::string_view* in, uint64_t* value) {
  if (in->size() < 3) return GetVarint(in, value);
  const auto byte = [in](size_t i) -> uint64_t { return static_cast<uint8_t>((*in)[i]); };
  if (byte(0) < 0x80) {
    *value = byte(0);
    in->remove_prefix(1);
  } else if (byte(1) < 0x80) {
    *value = (byte(0) & 0x7f) | byte(1) << 7;
    in->remove_prefix(2);
  } else if (byte(2) < 0x80) {
    *value = (byte(0) & 0x7f) | (byte(1) & 0x7f) << 7 | byte(2) << 14;
    in->remove_prefix(3);
  } else {
    return GetVarint(in, value);
  }
  return true;
}

Status ParseQuads(std::string_view* in, size_t terms, std::vector<WriteSetParts::Numbers>* quads) {
  uint64_t count = 0;
  if (!GetVarint(in, &count) || count > in->size() / 4) return DataLoss("write set: bad quad count");
  quads->resize(count);
  for (WriteSetParts::Numbers& quad : *quads) {
    for (uint32_t& number : quad) {
      uint64_t value = 0;
      if (!GetNumber(in, &value) || value >= terms) return DataLoss("write set: bad term number");
      number = static_cast<uint32_t>(value);
    }
  }
  return OkStatus();
}

std::vector<rdf::Quad> QuadsOf(const std::vector<WriteSetParts::Numbers>& quads, const std::vector<rdf::Term>& terms) {
  std::vector<rdf::Quad> out;
  out.reserve(quads.size());
  for (const auto& [subject, predicate, object, graph] : quads) {
    out.push_back({terms[subject], terms[predicate], terms[object], terms[graph]});
  }
  return out;
}

bool BeginsAs(std::string_view term, rdf::TermKind kind) { return term.starts_with(static_cast<char>(kind)); }

Status AddRepresentatives(const WriteSetParts& parts, const std::vector<WriteSetParts::Numbers>& quads, bool seeks_triple,
                          std::vector<rdf::Quad>* out) {
  std::vector<bool> graph_seen(quads.empty() ? 0 : parts.terms.size());
  for (const WriteSetParts::Numbers& numbers : quads) {
    const bool triple = seeks_triple && BeginsAs(parts.terms[numbers[2]], rdf::TermKind::kTriple);
    if (graph_seen[numbers[3]] && !triple) continue;
    graph_seen[numbers[3]] = true;
    if (triple) seeks_triple = false;
    rdf::Quad& quad = out->emplace_back();
    rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
    for (size_t i = 0; i < 4; ++i) {
      QR_ASSIGN_OR_RETURN(*terms[i], rdf::DecodeTerm(parts.terms[numbers[i]]));
    }
  }
  return OkStatus();
}

}  // namespace

std::string EncodeWriteSet(const WriteSet& writes) {
  WriteSetBuilder builder;
  for (const rdf::Quad& quad : writes.deletes) builder.Delete(builder.AddTerms(quad));
  for (const rdf::Quad& quad : writes.inserts) builder.Insert(builder.AddTerms(quad));
  return builder.Encode();
}

StatusOr<WriteSetParts> ParseWriteSet(std::string_view bytes) {
  if (bytes.empty() || bytes.front() != kWriteSetFormat) return DataLoss("write set: unknown format");
  bytes.remove_prefix(1);
  uint64_t count = 0;
  if (!GetVarint(&bytes, &count) || count > bytes.size() / 2) return DataLoss("write set: bad term count");
  WriteSetParts parts;
  parts.terms.resize(count);
  for (std::string_view& term : parts.terms) {
    if (!GetLengthPrefixed(&bytes, &term)) return DataLoss("write set: cut short");
  }
  QR_RETURN_IF_ERROR(ParseQuads(&bytes, count, &parts.deletes));
  QR_RETURN_IF_ERROR(ParseQuads(&bytes, count, &parts.inserts));
  if (!bytes.empty()) return DataLoss("write set: ", bytes.size(), " bytes too many");
  return parts;
}

StatusOr<WriteSet> DecodeWriteSet(std::string_view bytes) {
  QR_ASSIGN_OR_RETURN(const WriteSetParts parts, ParseWriteSet(bytes));
  std::vector<rdf::Term> terms;
  terms.reserve(parts.terms.size());
  for (const std::string_view term : parts.terms) {
    QR_ASSIGN_OR_RETURN(terms.emplace_back(), rdf::DecodeTerm(term));
  }
  return WriteSet{QuadsOf(parts.deletes, terms), QuadsOf(parts.inserts, terms)};
}

StatusOr<WriteSet> RepresentativeQuads(const WriteSetParts& parts) {
  using rdf::TermKind;
  bool has_triple = false;
  for (const std::string_view term : parts.terms) {
    // Any bytes may follow these three kinds.
    if (BeginsAs(term, TermKind::kIri) || BeginsAs(term, TermKind::kBlank) || BeginsAs(term, TermKind::kLiteral)) continue;
    QR_RETURN_IF_ERROR(rdf::DecodeTerm(term).status());
    has_triple = has_triple || BeginsAs(term, TermKind::kTriple);
  }
  WriteSet few;
  QR_RETURN_IF_ERROR(AddRepresentatives(parts, parts.deletes, has_triple, &few.deletes));
  QR_RETURN_IF_ERROR(AddRepresentatives(parts, parts.inserts, has_triple, &few.inserts));
  return few;
}

bool ReadPattern::Matches(const rdf::Quad& quad) const {
  return (!subject || *subject == quad.subject) && (!predicate || *predicate == quad.predicate) &&
         (!object || *object == quad.object) &&
         (graph ? *graph == quad.graph || rdf::IsInFamily(quad.graph, *graph) : !rdf::IsInternalGraph(quad.graph));
}

}  // namespace quadraft::txn
