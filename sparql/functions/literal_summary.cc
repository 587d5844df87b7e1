#include "sparql/functions/literal_summary.h"

#include <algorithm>
#include <optional>

namespace quadraft::sparql {
namespace {

constexpr std::string_view kTagAlphabet = "abcdefghijklmnopqrstuvwxyz-0123456789";
// So many digits in base 38 fit beside the kind.
constexpr size_t kSummarizedTagBytesMax = 11;

// These are local names in the namespace of XSD.
constexpr std::string_view kSummarizedDatatypes[] = {"string",
                                                     "double",
                                                     "float",
                                                     "decimal",
                                                     "integer",
                                                     "int",
                                                     "long",
                                                     "short",
                                                     "byte",
                                                     "boolean",
                                                     "nonNegativeInteger",
                                                     "positiveInteger",
                                                     "nonPositiveInteger",
                                                     "negativeInteger",
                                                     "unsignedLong",
                                                     "unsignedInt",
                                                     "unsignedShort",
                                                     "unsignedByte",
                                                     "dateTime",
                                                     "dateTimeStamp",
                                                     "date",
                                                     "time",
                                                     "gYear",
                                                     "gYearMonth",
                                                     "gMonth",
                                                     "gMonthDay",
                                                     "gDay",
                                                     "duration",
                                                     "dayTimeDuration",
                                                     "yearMonthDuration",
                                                     "anyURI",
                                                     "hexBinary",
                                                     "base64Binary",
                                                     "token",
                                                     "normalizedString",
                                                     "language"};

constexpr uint64_t MakeSummary(SummaryKind kind, uint64_t payload) {
  return payload << kSummaryKindBits | static_cast<uint64_t>(kind);
}

// The tag includes its direction.
uint64_t SummarizeLanguage(std::string_view tag) {
  if (tag.size() > kSummarizedTagBytesMax) return kOpaqueSummary;
  uint64_t digits = 0;
  for (const char c : tag) {
    const size_t digit = kTagAlphabet.find(c);
    if (digit == std::string_view::npos) return kOpaqueSummary;
    digits = digits * (kTagAlphabet.size() + 1) + digit + 1;
  }
  return MakeSummary(SummaryKind::kLanguage, digits);
}

uint64_t SummarizeDatatype(std::string_view iri) {
  if (!iri.starts_with(rdf::kXsd)) return kOpaqueSummary;
  const auto* const found = std::ranges::find(kSummarizedDatatypes, iri.substr(rdf::kXsd.size()));
  if (found == std::end(kSummarizedDatatypes)) return kOpaqueSummary;
  return MakeSummary(SummaryKind::kDatatype, found - std::begin(kSummarizedDatatypes) + 1);
}

// Returns nothing if the literal is ill-typed, or if a summary cannot hold its value exactly.
std::optional<uint64_t> SummarizeMoment(const rdf::TermView& term) {
  // Any id will do, because only the value is kept.
  const Cell cell = CellOfTerm(term, store::kDefaultGraphId);
  if (!cell.is_time() && !cell.is_date()) return std::nullopt;
  const bool has_zone = cell.kind == CellKind::kZonedTime || cell.kind == CellKind::kZonedDate;
  const int zone = has_zone ? cell.zone_minutes() / kSummaryZoneMinutes + kSummaryZoneBias : 0;
  const auto number = static_cast<uint64_t>(cell.is_time() ? cell.number / 1000 : cell.number);
  const uint64_t summary = MakeSummary(cell.is_time() ? SummaryKind::kTime : SummaryKind::kDate,
                                       number << kSummaryZoneBits | static_cast<uint64_t>(zone));
  const Cell held = CellOfSummary(summary, cell.id);
  if (held.number != cell.number || held.zone_minutes() != cell.zone_minutes()) return std::nullopt;
  return summary;
}

// Returns `annotation` with the literal's value, if that is an exact number that fits.
uint64_t WithExactNumber(uint64_t annotation, const rdf::TermView& term) {
  static_assert(std::size(kSummarizedDatatypes) < 1u << (kSummaryScaleShift - kSummaryKindBits));
  static_assert(kSummarizedDatatypes[(kDecimalAnnotation >> kSummaryKindBits) - 1] == "decimal");
  if (annotation == kOpaqueSummary) return annotation;
  const Cell cell = CellOfTerm(term, store::kDefaultGraphId);
  if (!cell.is_exact()) return annotation;
  const uint64_t summary = static_cast<uint64_t>(cell.number) << kSummaryDigitsShift |
                           (uint64_t{cell.scale} + 1) << kSummaryScaleShift | annotation;
  const Cell held = CellOfSummary(summary, cell.id);
  return held.number == cell.number && held.kind == cell.kind ? summary : annotation;
}

}  // namespace

uint64_t SummarizeLiteral(std::string_view encoded) {
  rdf::TermView term;
  // The caller goes on to read a malformed term, and reports it then.
  if (!rdf::DecodeTermView(encoded, &term).ok()) return kOpaqueSummary;
  if (!term.language.empty()) return SummarizeLanguage(term.language);
  if (term.datatype == rdf::kXsdDateTime || term.datatype == rdf::kXsdDate) {
    if (const std::optional<uint64_t> summary = SummarizeMoment(term)) return *summary;
  }
  if (term.datatype.empty()) return SummarizeDatatype(rdf::kXsdString);
  return WithExactNumber(SummarizeDatatype(term.datatype), term);
}

void ReadSummaries(EvaluationEnvironment* env, std::span<const TermId> ids,
                   std::vector<uint64_t>* out) {
  if (env->status().ok()) {
    const Status status = env->context().view().SummarizeAll(ids, &SummarizeLiteral, out);
    if (status.ok()) return;
    env->Fail(status);
  }
  out->assign(ids.size(), 0);
}

}  // namespace quadraft::sparql
