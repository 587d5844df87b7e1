// The bits of a TermId: 4 of tag, 60 of value. Id equality is term equality, always: a literal is
// inline only when its lexical form is the canonical one and the value fits exactly; everything
// else goes to the dictionary.
//
//   63..60 59..46    45..0
//   tag    bucket    sequence              kIri, kBlank
//   tag    sequence (60)                   kLiteral, kTriple, kLocal
//   tag    value + 2^59 (60)               kInteger: xsd:integer in [-2^59, 2^59), ascending with
//   the value tag    length (4) bytes, left first    kString: xsd:string of 0..7 bytes tag    0 or
//   1                          kBoolean tag    top 60 bits of the IEEE bits    kDouble: xsd:double
//   in canonical form whose low 4 mantissa bits are zero tag    scale, value (see term_id.cc)
//   kDecimal: xsd:decimal, canonical, that fits tag    0: none, 1: default graph       kSpecial
#ifndef QUADRAFT_STORE_READ_TERM_ID_H_
#define QUADRAFT_STORE_READ_TERM_ID_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/rdf/term.h"

namespace quadraft::store {

enum class IdTag : uint8_t {
  kSpecial = 0,
  kIri = 1,
  kBlank = 2,
  kLiteral = 3,
  kInteger = 4,
  kDecimal = 5,
  kDouble = 6,
  kBoolean = 7,
  kString = 8,
  kDate = 9,    // xsd:date without time zone, canonical: days since 1970-01-01 + 2^59.
  kTriple = 10,  // A triple term.
  kLocal = 15,  // A term made by one query and unknown to the dictionary; means nothing outside
                // that query.
};

inline constexpr int kIdValueBits = 60;
inline constexpr uint64_t kIdValueMask = (uint64_t{1} << kIdValueBits) - 1;
inline constexpr int kBucketBits = 14;
inline constexpr uint32_t kBucketCount = 1u << kBucketBits;

// kInteger and kDate hold their value plus the first bias. kDecimal holds its digits plus the
// second one in its low bits, and its scale above them.
inline constexpr int64_t kInlineBias = int64_t{1} << (kIdValueBits - 1);
inline constexpr int kInlineDecimalBits = 56;
inline constexpr int64_t kInlineDecimalBias = int64_t{1} << (kInlineDecimalBits - 1);
inline constexpr int kInlineDecimalScaleMax = 15;

inline constexpr TermId kNoTerm{0};  // Unbound, or "any".
inline constexpr TermId kDefaultGraphId{1};

// Of an IRI or a blank node, by its fingerprint.
constexpr uint32_t BucketOf(const Hash128& fingerprint) {
  return static_cast<uint32_t>(fingerprint.low & (kBucketCount - 1));
}

constexpr TermId MakeTermId(IdTag tag, uint64_t value) {
  return TermId((static_cast<uint64_t>(tag) << kIdValueBits) | (value & kIdValueMask));
}
constexpr IdTag TagOf(TermId id) { return static_cast<IdTag>(id.value() >> kIdValueBits); }
constexpr uint64_t IdValueOf(TermId id) { return id.value() & kIdValueMask; }

inline constexpr size_t kInlineStringBytes = 7;

// Returns the id of the xsd:string with this text, or nullopt if it is too long to be inline.
constexpr std::optional<TermId> InlineStringId(std::string_view text) {
  if (text.size() > kInlineStringBytes) return std::nullopt;
  uint64_t bits = text.size();
  for (const char c : text) bits = bits << 8 | static_cast<uint8_t>(c);
  return MakeTermId(IdTag::kString, bits << 8 * (kInlineStringBytes - text.size()));
}

// The id of a term that needs no dictionary (inline literal or the default graph); nullopt when it
// does need one.
std::optional<TermId> InlineId(const rdf::Term& term);
// Returns the tag of the id that the dictionary gives to an encoded term, which is not empty.
inline IdTag TagOfEncoded(std::string_view bytes) {
  const auto kind = static_cast<rdf::TermKind>(bytes.front() & 0x0f);
  if (kind == rdf::TermKind::kIri) return IdTag::kIri;
  if (kind == rdf::TermKind::kBlank) return IdTag::kBlank;
  return kind == rdf::TermKind::kTriple ? IdTag::kTriple : IdTag::kLiteral;
}
// The term of an inline id or kDefaultGraphId; nullopt for any other.
std::optional<rdf::Term> InlineTerm(TermId id);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_TERM_ID_H_
