#include "core/merge/dot.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/hash.h"
#include "core/merge/limits.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/commit_placeholder.h"
#include "core/txn/write_set.h"

namespace quadraft::merge {
namespace {

constexpr std::string_view kDotFolder = "dots/";
constexpr size_t kHexDigits = 16;

std::string GraphNameOf(const Dot& dot, const rdf::Term& family) {
  std::string name = family.value + HexOf(dot.site);
  if (dot.wall_us != 0) name.append(":").append(std::to_string(dot.wall_us));
  name.push_back(':');
  if (dot.at == Timestamp()) return name + txn::kCommitPlaceholder;
  return name + std::to_string(dot.at.value());
}

// Consumes a number and the colon after it, if there is one. Returns zero if there is no number.
uint64_t TakeNumber(std::string_view* text, int base) {
  uint64_t number = 0;
  const char* const end =
      std::from_chars(text->data(), text->data() + text->size(), number, base).ptr;
  text->remove_prefix(static_cast<size_t>(end - text->data()));
  if (text->starts_with(':')) text->remove_prefix(1);
  return number;
}

bool IsSubject(const rdf::Term& term) {
  return (term.is_iri() || term.is_blank()) && rdf::IsCheckedTerm(term);
}

}  // namespace

std::string HexOf(uint64_t name) { return Hash128{0, name}.ToHex().substr(kHexDigits); }

std::string GraphIdOf(std::string_view iri) { return HexOf(Fingerprint64(iri)); }

rdf::Term DotFamilyOf(std::string_view iri) {
  return rdf::InternalGraph(std::string(kDotFolder) + GraphIdOf(iri) + rdf::kFamilyMemberMark);
}

bool IsDotGraph(const rdf::Term& graph) {
  return rdf::IsInternalGraph(graph) &&
         std::string_view(graph.value).substr(rdf::kInternalPrefix.size()).starts_with(kDotFolder);
}

rdf::Quad QuadOf(const Dot& dot, const rdf::Term& family) {
  return {dot.subject, dot.predicate, dot.object, rdf::Term::Literal(GraphNameOf(dot, family))};
}

StatusOr<Dot> DotOf(rdf::Quad quad, const rdf::Term& family) {
  const auto malformed = [] { return DataLoss("the name of a dot is malformed"); };
  if (!rdf::IsInFamily(quad.graph, family)) return malformed();
  std::string_view rest = std::string_view(quad.graph.value).substr(family.value.size());
  Dot dot;
  dot.site = TakeNumber(&rest, 16);
  uint64_t at = TakeNumber(&rest, 10);
  if (!rest.empty()) dot.wall_us = std::exchange(at, TakeNumber(&rest, 10));
  dot.at = Timestamp(at);
  const bool plain = quad.graph.datatype.empty() && quad.graph.language.empty();
  if (dot.site == 0 || at == 0 || !plain || GraphNameOf(dot, family) != quad.graph.value)
    return malformed();
  dot.subject = std::move(quad.subject);
  dot.predicate = std::move(quad.predicate);
  dot.object = std::move(quad.object);
  return dot;
}

SiteName SiteOfDot(const rdf::Term& graph, const rdf::Term& family) {
  std::string_view rest = std::string_view(graph.value).substr(family.value.size());
  return TakeNumber(&rest, 16);
}

std::string EncodeDots(std::vector<rdf::Quad> quads) {
  return txn::EncodeWriteSet({.deletes = {}, .inserts = std::move(quads)});
}

StatusOr<std::vector<Dot>> DecodeDots(std::string_view bytes, const rdf::Term& family) {
  const StatusOr<txn::WriteSetParts> parts = txn::ParseWriteSet(bytes);
  if (!parts.ok() || !parts->deletes.empty()) return InvalidArgument("the dots are malformed");
  // A short message can repeat a long term in every dot, so the decoded size counts.
  uint64_t decoded_bytes = 0;
  for (const txn::WriteSetParts::Numbers& quad : parts->inserts) {
    for (const uint32_t term : quad) decoded_bytes += parts->terms[term].size();
  }
  if (parts->inserts.size() > kLeafDotsMax || decoded_bytes > kLeafBytesMax) {
    return InvalidArgument(parts->inserts.size(), " dots of ", decoded_bytes,
                           " bytes are too many for one transaction, which merges at most ",
                           kLeafDotsMax, " dots and ", kLeafBytesMax, " bytes");
  }
  StatusOr<txn::WriteSet> writes = txn::DecodeWriteSet(bytes);
  if (!writes.ok()) return InvalidArgument("a dot has a malformed term");
  std::vector<Dot> dots;
  dots.reserve(writes->inserts.size());
  for (rdf::Quad& quad : writes->inserts) {
    const bool known = !dots.empty() && dots.back().subject == quad.subject;
    if ((!known && !IsSubject(quad.subject)) || !quad.predicate.is_iri() ||
        !rdf::IsCheckedTerm(quad.predicate) || quad.object.is_default_graph() ||
        !rdf::IsCheckedTerm(quad.object))
      return InvalidArgument("dot ", dots.size() + 1, " is no valid triple");
    StatusOr<Dot> dot = DotOf(std::move(quad), family);
    if (!dot.ok()) return InvalidArgument("dot ", dots.size() + 1, " has a malformed name");
    dots.push_back(*std::move(dot));
  }
  std::ranges::sort(dots);
  if (std::ranges::adjacent_find(dots) != dots.end()) return InvalidArgument("a dot is repeated");
  return dots;
}

StatusOr<rdf::Term> DecodeSubject(std::string_view bytes) {
  StatusOr<rdf::Term> subject = rdf::DecodeTerm(bytes);
  if (subject.ok() && IsSubject(*subject)) return subject;
  return InvalidArgument("a subject is neither a valid IRI nor a blank node");
}

}  // namespace quadraft::merge
