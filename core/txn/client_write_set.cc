#include "core/txn/client_write_set.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/base/bytes.h"
#include "core/rdf/chars.h"
#include "core/rdf/iri.h"
#include "core/rdf/scan.h"
#include "core/rdf/term.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {
namespace {

using rdf::TermKind;

// The first bytes of literals with a datatype and with a language (rdf::AppendTerm).
constexpr char kTypedHead = 0x13;
constexpr char kTaggedHead = 0x23;

constexpr char HeadOf(TermKind kind) { return static_cast<char>(kind); }
constexpr uint8_t BitOf(TermKind kind) { return static_cast<uint8_t>(1 << static_cast<int>(kind)); }
// The term must be valid.
uint8_t KindBitOf(std::string_view term) { return BitOf(static_cast<TermKind>(term[0] & 0x0f)); }

struct QuadPosition {
  std::string_view name;
  uint8_t kinds;
  std::string_view expected;
};
constexpr uint8_t kResource = BitOf(TermKind::kIri) | BitOf(TermKind::kBlank);
constexpr QuadPosition kQuadPositions[] = {
    {"subject", kResource, "an IRI or a blank node"},
    {"predicate", BitOf(TermKind::kIri), "an IRI"},
    {"object", kResource | BitOf(TermKind::kLiteral) | BitOf(TermKind::kTriple),
     "an IRI, a blank node, a literal or a triple term"},
    {"graph", kResource | BitOf(TermKind::kDefaultGraph),
     "an IRI, a blank node or the default graph"},
};

// Each function whose name ends in Fault returns what is wrong, or an empty view.

std::string_view TextFault(std::string_view text) {
  return rdf::FindInvalidUtf8(text) == std::string_view::npos ? "" : "text that is not UTF-8";
}

std::string_view IriFault(std::string_view iri) {
  uint8_t high = 0;
  const char* const end = iri.data() + iri.size();
  if (rdf::SkipIriBytes(iri.data(), end, &high) != end)
    return "an IRI with a space, a control character or one of <>\"{}|^`\\";
  if (!rdf::IsAbsoluteIri(iri)) return "an IRI that is not absolute";
  return high < 0x80 ? "" : TextFault(iri);
}

std::string_view LabelFault(std::string_view label) {
  const char* const end = label.data() + label.size();
  const bool valid = rdf::StartsLabel(label.data(), end) == 1 &&
                     rdf::SkipNameAndDots(label.data(), end) == end && label.back() != '.';
  return valid ? "" : "a blank node label that N-Quads does not allow";
}

std::string_view LanguageFault(std::string_view tag) {
  const char* const end = tag.data() + tag.size();
  if (rdf::SkipTagBytes(tag.data(), end) != end || rdf::FindTagError(tag.data(), end) != nullptr)
    return "a malformed language tag";
  const bool upper =
      std::any_of(tag.begin(), tag.end(), [](char c) { return c >= 'A' && c <= 'Z'; });
  return upper ? "a language tag that is not in lower case" : "";
}

std::string_view DatatypeFault(std::string_view iri) {
  if (iri == rdf::kXsdString || rdf::IsLanguageDatatype(iri))
    return "a datatype that is implied and must be left out";
  return IriFault(iri);
}

// Takes a part that is not empty and whose length is written in the fewest bytes.
bool TakePart(std::string_view* rest, std::string_view* part) {
  const size_t before = rest->size();
  return GetLengthPrefixed(rest, part) && !part->empty() &&
         before - rest->size() == VarintBytes(part->size()) + part->size();
}
constexpr std::string_view kBadPart = "a part that is empty, is cut short or has a padded length";

// Judges any term but a triple term and the default graph.
std::string_view SimpleTermFault(std::string_view term) {
  const char head = term.front();
  term.remove_prefix(1);
  if (head == HeadOf(TermKind::kIri)) return IriFault(term);
  if (head == HeadOf(TermKind::kBlank)) return LabelFault(term);
  if (head == HeadOf(TermKind::kLiteral)) return TextFault(term);
  if (head != kTypedHead && head != kTaggedHead) return "an unknown kind of term";
  std::string_view part;
  if (!TakePart(&term, &part)) return kBadPart;
  const std::string_view fault = head == kTypedHead ? DatatypeFault(part) : LanguageFault(part);
  return fault.empty() ? TextFault(term) : fault;
}

std::string_view TermFault(std::string_view term) {
  if (term.size() == 1 && term.front() == HeadOf(TermKind::kDefaultGraph)) return "";
  for (int depth = 1; term.starts_with(HeadOf(TermKind::kTriple)); ++depth) {
    if (depth > rdf::kTripleDepthMax) return "more than 64 triple terms inside each other";
    term.remove_prefix(1);
    for (const QuadPosition& position : {kQuadPositions[0], kQuadPositions[1]}) {
      std::string_view part;
      if (!TakePart(&term, &part)) return kBadPart;
      if (const std::string_view fault = SimpleTermFault(part); !fault.empty()) return fault;
      if ((KindBitOf(part) & position.kinds) == 0)
        return "a triple term whose subject or predicate is of the wrong kind";
    }
  }
  return term.empty() ? "a term without bytes" : SimpleTermFault(term);
}

Status CheckTermTable(const std::vector<std::string_view>& terms) {
  absl::flat_hash_set<std::string_view> seen;
  seen.reserve(terms.size());
  for (size_t i = 0; i < terms.size(); ++i) {
    std::string_view fault = TermFault(terms[i]);
    if (fault.empty() && !seen.insert(terms[i]).second) fault = "a copy of an earlier term";
    if (!fault.empty()) return InvalidArgument("write set, term ", i, ": found ", fault);
  }
  return OkStatus();
}

// `blank_prefix_bytes` is what each blank node gains when it is stored.
Status CheckInserts(const WriteSetParts& parts, size_t blank_prefix_bytes) {
  struct Use {
    size_t bytes = 0;
    uint8_t kind = 0;
    bool used = false;
  };
  std::vector<Use> uses;
  uses.reserve(parts.terms.size());
  for (const std::string_view term : parts.terms) {
    const bool blank = term.front() == HeadOf(TermKind::kBlank);
    uses.push_back({term.size() + (blank ? blank_prefix_bytes : 0), KindBitOf(term)});
  }
  uint64_t expanded = 0;
  for (size_t i = 0; i < parts.inserts.size(); ++i) {
    for (size_t at = 0; at < 4; ++at) {
      Use& use = uses[parts.inserts[i][at]];
      const QuadPosition& position = kQuadPositions[at];
      if ((use.kind & position.kinds) == 0) {
        return InvalidArgument("write set, quad ", i, ": found term ", parts.inserts[i][at],
                               " as the ", position.name, ", expected ", position.expected);
      }
      use.used = true;
      expanded += use.bytes;
    }
  }
  for (size_t i = 0; i < uses.size(); ++i) {
    if (!uses[i].used) return InvalidArgument("write set, term ", i, ": no quad uses it");
  }
  if (expanded <= kClientExpandedBytesMax) return OkStatus();
  return ResourceExhausted("write set: its quads have ", expanded,
                           " bytes with their terms written out, and the limit is ",
                           kClientExpandedBytesMax);
}

size_t ShortestEncodingBytes(const WriteSetParts& parts) {
  size_t bytes = 1 + VarintBytes(parts.terms.size()) + VarintBytes(parts.deletes.size()) +
                 VarintBytes(parts.inserts.size());
  for (const std::string_view term : parts.terms) bytes += VarintBytes(term.size()) + term.size();
  for (const WriteSetParts::Numbers& quad : parts.inserts) {
    for (const uint32_t number : quad) bytes += VarintBytes(number);
  }
  return bytes;
}

// Checks the counts before ParseWriteSet allocates memory for them.
Status CheckCounts(std::string_view encoded) {
  if (!encoded.starts_with(kWriteSetFormat)) return OkStatus();
  encoded.remove_prefix(1);
  uint64_t terms = 0, deletes = 0, inserts = 0;
  if (!GetVarint(&encoded, &terms) || terms > encoded.size() / 2) return OkStatus();
  if (terms > 4 * kClientQuadsMax) {
    return ResourceExhausted("write set: it has ", terms, " terms, and the limit is ",
                             4 * kClientQuadsMax);
  }
  for (std::string_view term; terms > 0; --terms) {
    if (!GetLengthPrefixed(&encoded, &term)) return OkStatus();
  }
  if (GetVarint(&encoded, &deletes) && deletes > 0)
    return InvalidArgument("write set: it deletes quads, but a POST can only insert");
  if (!GetVarint(&encoded, &inserts) || inserts <= kClientQuadsMax) return OkStatus();
  return ResourceExhausted("write set: it has ", inserts, " quads, and the limit is ",
                           kClientQuadsMax);
}

bool MayHaveLabels(std::string_view term) {
  return term.front() == HeadOf(TermKind::kBlank) || term.front() == HeadOf(TermKind::kTriple);
}

// Writes the term table anew, and copies the quads behind it. There must be at least one term.
StatusOr<std::string> WithBlankPrefix(std::string_view encoded, const WriteSetParts& parts,
                                      std::string_view prefix) {
  std::string out(1, kWriteSetFormat);
  out.reserve(encoded.size() + encoded.size() / 8);
  PutVarint(&out, parts.terms.size());
  for (const std::string_view term : parts.terms) {
    if (term.front() == HeadOf(TermKind::kBlank)) {
      PutVarint(&out, term.size() + prefix.size());
      out.append(1, term.front()).append(prefix).append(term.substr(1));
    } else if (term.front() == HeadOf(TermKind::kTriple)) {
      QR_ASSIGN_OR_RETURN(rdf::Term triple, rdf::DecodeTerm(term));
      rdf::RenameBlanks(&triple, [&](std::string_view label) { return StrCat(prefix, label); });
      PutLengthPrefixed(&out, rdf::EncodeTerm(triple));
    } else {
      PutLengthPrefixed(&out, term);
    }
  }
  const std::string_view last = parts.terms.back();
  out += encoded.substr(static_cast<size_t>(last.data() - encoded.data()) + last.size());
  return out;
}

}  // namespace

StatusOr<std::string> AcceptClientWriteSet(std::string encoded, std::string_view blank_prefix) {
  QR_RETURN_IF_ERROR(CheckCounts(encoded));
  const StatusOr<WriteSetParts> parts = ParseWriteSet(encoded);
  if (!parts.ok()) return InvalidArgument(parts.status().message());
  if (ShortestEncodingBytes(*parts) != encoded.size())
    return InvalidArgument("write set: a number is not written in the fewest bytes");
  QR_RETURN_IF_ERROR(CheckTermTable(parts->terms));
  QR_RETURN_IF_ERROR(CheckInserts(*parts, blank_prefix.size()));
  if (std::none_of(parts->terms.begin(), parts->terms.end(), MayHaveLabels)) return encoded;
  return WithBlankPrefix(encoded, *parts, blank_prefix);
}

}  // namespace quadraft::txn
