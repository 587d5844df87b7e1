// One word that says what most expressions need to know about a literal of the dictionary: its
// annotation, which is its language or datatype, and its value if it is a time, a date, an integer
// or a decimal. The store caches these words (docs/adr/0032-value-indexes.md). They are never
// written or sent.
//
//   ReadSummaries(&env, ids, &summaries);
//   const Cell time = CellOfSummary(summaries[0], ids[0]);
//
//   63..9                    8..2   1..0
//   microseconds since 1970  zone   kTime
//   days since 1970          zone   kDate
//   the tag in base 38              kLanguage
//
//   63..13   12..8                            7..2                       1..0
//   digits   scale plus one, or 0: no value   a number for the datatype  kDatatype
#ifndef QUADRAFT_SPARQL_FUNCTIONS_LITERAL_SUMMARY_H_
#define QUADRAFT_SPARQL_FUNCTIONS_LITERAL_SUMMARY_H_

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "sparql/functions/cell.h"
#include "sparql/functions/environment.h"

namespace quadraft::sparql {

enum class SummaryKind : uint8_t { kDatatype, kLanguage, kTime, kDate };

inline constexpr int kSummaryKindBits = 2, kSummaryZoneBits = 7;
// A zone is held in quarters of an hour plus the bias. Zero means that there is no zone.
inline constexpr int kSummaryZoneMinutes = 15, kSummaryZoneBias = 64;
inline constexpr int kSummaryScaleShift = 8, kSummaryDigitsShift = 13;
// This is the annotation of xsd:decimal. All other datatypes with a value are kinds of integers.
inline constexpr uint64_t kDecimalAnnotation = 4u << kSummaryKindBits;
// This summary says nothing. Unlike zero it is cached, so the literal is not summarized again.
inline constexpr uint64_t kOpaqueSummary = static_cast<uint64_t>(SummaryKind::kLanguage);

// This is the engine's store::LiteralSummarizer.
uint64_t SummarizeLiteral(std::string_view encoded);
// Replaces *out by a summary or zero for each id. A failure goes to the environment.
void ReadSummaries(EvaluationEnvironment* env, std::span<const TermId> ids,
                   std::vector<uint64_t>* out);

constexpr SummaryKind KindOfSummary(uint64_t summary) {
  return static_cast<SummaryKind>(summary % (1u << kSummaryKindBits));
}

// Literals with the same result have the same datatype, language and direction, unless it is zero.
constexpr uint64_t AnnotationOfSummary(uint64_t summary) {
  const SummaryKind kind = KindOfSummary(summary);
  if (kind >= SummaryKind::kTime) return static_cast<uint64_t>(kind);
  if (kind == SummaryKind::kDatatype) return summary % (1u << kSummaryScaleShift);
  return summary == kOpaqueSummary ? 0 : summary;
}

constexpr bool SummaryHasValue(uint64_t summary) {
  const SummaryKind kind = KindOfSummary(summary);
  return kind >= SummaryKind::kTime ||
         (kind == SummaryKind::kDatatype && summary >> kSummaryScaleShift != 0);
}

// Returns what CellOfTerm does if the summary holds a value, and otherwise kUnknown.
inline Cell CellOfSummary(uint64_t summary, TermId id) {
  const SummaryKind kind = KindOfSummary(summary);
  if (!SummaryHasValue(summary)) return {};
  if (kind == SummaryKind::kDatatype) {
    const bool decimal = AnnotationOfSummary(summary) == kDecimalAnnotation;
    const uint64_t scale = (summary % (1u << kSummaryDigitsShift) >> kSummaryScaleShift) - 1;
    return {.kind = decimal ? CellKind::kDecimal : CellKind::kInteger,
            .scale = static_cast<uint8_t>(scale),
            .number = static_cast<int64_t>(summary) >> kSummaryDigitsShift,
            .id = id};
  }
  const auto zone = static_cast<int>((summary >> kSummaryKindBits) % (1u << kSummaryZoneBits));
  const int minutes = zone == 0 ? 0 : (zone - kSummaryZoneBias) * kSummaryZoneMinutes;
  Cell cell{.kind = zone == 0 ? CellKind::kDate : CellKind::kZonedDate,
            .tag_size = static_cast<uint32_t>(minutes),
            .number = static_cast<int64_t>(summary) >> (kSummaryKindBits + kSummaryZoneBits),
            .id = id};
  if (kind == SummaryKind::kTime) {
    cell.kind = zone == 0 ? CellKind::kLocalTime : CellKind::kZonedTime;
    cell.number *= 1000;
  }
  return cell;
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_LITERAL_SUMMARY_H_
