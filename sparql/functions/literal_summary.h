// One word that says what most expressions need to know about a literal of the dictionary: its
// annotation, which is its language or datatype, and its value if it is a time or a date. The store
// caches these words (docs/adr/0032-value-indexes.md). They are never written or sent.
//
//   ReadSummaries(&env, ids, &summaries);
//   const Cell time = CellOfSummary(summaries[0], ids[0]);
//
//   63..9                    8..2   1..0
//   microseconds since 1970  zone   kTime
//   days since 1970          zone   kDate
//   the tag in base 38              kLanguage
//   a number for the datatype       kDatatype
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
  return summary == kOpaqueSummary ? 0 : summary;
}

// Returns what CellOfTerm does if the summary holds a time or a date, and otherwise kUnknown.
inline Cell CellOfSummary(uint64_t summary, TermId id) {
  const SummaryKind kind = KindOfSummary(summary);
  if (kind < SummaryKind::kTime) return {};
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
