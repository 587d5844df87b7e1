#include "sparql/update/scan_recorder.h"

#include <utility>

#include "core/base/mutant.h"
#include "sparql/update/read_patterns.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

constexpr std::array kLockedPositions = {&txn::ReadPattern::subject, &txn::ReadPattern::predicate,
                                         &txn::ReadPattern::object, &txn::ReadPattern::graph};

// Returns nullopt if no quad matches both patterns.
std::optional<txn::ReadPattern> Overlap(const txn::ReadPattern& a, const txn::ReadPattern& b) {
  for (const auto position : kLockedPositions) {
    if (a.*position && b.*position && a.*position != b.*position) return std::nullopt;
  }
  txn::ReadPattern both;
  for (const auto position : kLockedPositions)
    both.*position = a.*position ? a.*position : b.*position;
  return both;
}

}  // namespace

std::unique_ptr<store::QuadScan> ScanRecorder::Scan(const store::ScanSpec& spec) const {
  store::ColumnBatch rows;
  if (QR_MUTANT("empty-scan-not-locked") && base()->Scan(spec)->Next(&rows).value_or(0) == 0)
    return base()->Scan(spec);
  std::array<TermId, 4> ids;
  for (size_t column = 0; column < spec.prefix.size(); ++column)
    ids[static_cast<size_t>(store::PermutationColumns(spec.permutation)[column])] =
        spec.prefix[column];
  // A join may bind the subject to a literal. Such scans must not count towards the bound either.
  const auto reads_nothing = [&] {
    if (ids[0] == store::kNoTerm) return false;
    StatusOr<rdf::Term> subject = base()->Lookup(ids[0]);
    return subject.ok() && MatchesNoQuad({.subject = *std::move(subject)});
  };
  if (scans_.size() <= kReadPatternsMax && !scans_.contains(ids) && !reads_nothing())
    scans_.insert(ids);
  return base()->Scan(spec);
}

// A change outside the scans leaves this evaluation as it is, and one outside `reads` leaves any.
std::vector<txn::ReadPattern> ScanRecorder::Narrow(std::vector<txn::ReadPattern> reads) const {
  if (scans_.size() > kReadPatternsMax) return reads;
  std::vector<txn::ReadPattern> narrowed;
  for (const std::array<TermId, 4>& ids : scans_) {
    txn::ReadPattern scan;
    for (size_t i = 0; i < ids.size(); ++i) {
      if (ids[i] == store::kNoTerm) continue;
      StatusOr<rdf::Term> term = base()->Lookup(ids[i]);
      if (!term.ok()) return reads;
      scan.*kLockedPositions[i] = *std::move(term);
    }
    for (const txn::ReadPattern& read : reads) {
      if (auto both = Overlap(scan, read)) narrowed.push_back(*std::move(both));
    }
    if (narrowed.size() > kReadPatternsMax) return reads;
  }
  return narrowed;
}

}  // namespace quadraft::sparql
