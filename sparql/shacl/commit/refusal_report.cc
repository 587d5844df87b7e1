#include "sparql/shacl/commit/refusal_report.h"

#include <algorithm>
#include <utility>

#include "core/rdf/syntax.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/report.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// A session keeps only the beginning of a message, so a summary shows this much of each part.
constexpr size_t kSummarizedBytesMax = 120;

// Control characters become spaces, so that the text stays one line and cannot command a terminal.
std::string Shortened(std::string text) {
  size_t end = std::min(text.size(), kSummarizedBytesMax);
  while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  if (end < text.size()) text.replace(end, text.size(), "...");
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return text;
}

}  // namespace

Status RefusalReport::Add(std::vector<Result> results) {
  for (Result& result : results) {
    has_violation_ = true;
    if (is_full_) break;
    std::string key = StrCat(rdf::EncodeTerm(result.shape->node), result.constraint->name.value);
    for (const TermId id : {result.focus, result.path, result.value}) {
      key += '\n';
      if (id == kNoTerm) continue;
      QR_ASSIGN_OR_RETURN(const rdf::Term term, context_.Lookup(id));
      key += rdf::EncodeTerm(term);
    }
    StrAppend(&key, "\n", MessageOf(result));
    const Hash128 fingerprint = Fingerprint(key);
    if (only_ != nullptr && !only_->contains(fingerprint)) continue;
    bytes_ += key.size();
    is_full_ = results_.size() == kReportedResultsMax || bytes_ > kReportedBytesMax;
    if (is_full_) break;
    fingerprints_.insert(fingerprint);
    results_.push_back(std::move(result));
  }
  return OkStatus();
}

StatusOr<std::string> RefusalReport::Summarize(const Result& result) {
  QR_ASSIGN_OR_RETURN(const rdf::Term focus, context_.Lookup(result.focus));
  std::string text = Shortened(Spell(focus));
  if (result.path != kNoTerm) {
    QR_ASSIGN_OR_RETURN(const rdf::Term path, context_.Lookup(result.path));
    StrAppend(&text, " at ", Shortened(Spell(path)));
  } else if (result.shape->path != nullptr) {
    StrAppend(&text, " at ", Shortened(PathText(*result.shape->path, Spell)));
  }
  if (result.value != kNoTerm && result.value != result.focus) {
    QR_ASSIGN_OR_RETURN(const rdf::Term value, context_.Lookup(result.value));
    StrAppend(&text, " with the value ", Shortened(Spell(value)));
  }
  StrAppend(&text, ": ", Shortened(MessageOf(result)));
  if (results_.size() > 1 || is_full_)
    StrAppend(&text, " (This is one of ", is_full_ ? "more than " : "", results_.size(), ".)");
  return text;
}

StatusOr<Violations> RefusalReport::Write() {
  Violations violations{.fingerprints = std::move(fingerprints_)};
  if (results_.empty()) return violations;
  QR_ASSIGN_OR_RETURN(violations.summary, Summarize(results_.front()));
  MemoryCharge charge(&context_);
  rdf::Term report;
  const auto write = [&](const std::array<TermId, 3>& triple) -> Status {
    rdf::Quad quad;
    QR_ASSIGN_OR_RETURN(quad.subject, context_.Lookup(triple[0]));
    QR_ASSIGN_OR_RETURN(quad.predicate, context_.Lookup(triple[1]));
    QR_ASSIGN_OR_RETURN(quad.object, context_.Lookup(triple[2]));
    quad.graph = rdf::Term::DefaultGraph();
    if (violations.report.empty()) report = quad.subject;
    rdf::AppendNQuad(&violations.report, quad);
    return charge.Set(violations.report.capacity());
  };
  QR_RETURN_IF_ERROR(WriteReport(std::move(results_), &context_, write));
  rdf::AppendNQuad(&violations.report,
                   {report, rdf::Term::Iri("http://rdf4j.org/schema/rdf4j#truncated"),
                    Boolean(is_full_ || only_ != nullptr), rdf::Term::DefaultGraph()});
  return violations;
}

}  // namespace quadraft::sparql::shacl
