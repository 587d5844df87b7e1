#include "sparql/update/scan_recorder.h"

#include <utility>

#include "core/base/mutant.h"
#include "sparql/update/read_patterns.h"
#include "store/read/companion_request.h"
#include "store/read/shard_search.h"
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
  if ((QR_MUTANT("empty-scan-not-locked") || QR_MUTANT("empty-scan-not-recorded")) &&
      base()->Scan(spec)->Next(&rows).value_or(0) == 0)
    return base()->Scan(spec);
  std::array<TermId, 4> ids;
  for (size_t column = 0; column < spec.prefix.size(); ++column)
    ids[static_cast<size_t>(store::PermutationColumns(spec.permutation)[column])] =
        spec.prefix[column];
  if (scans_->is_complete() && !seen_.contains(ids)) Record(ids);
  return base()->Scan(spec);
}

Status ScanRecorder::CompanionsOf(const store::CompanionRequest& request,
                                  search::Companions* out) const {
  RecordSearch(request.predicates);
  return base()->CompanionsOf(request, out);
}

Status ScanRecorder::SearchShards(store::ShardSearch* search) const {
  RecordSearch(search->predicates);
  return base()->SearchShards(search);
}

void ScanRecorder::RecordSearch(std::span<const TermId> predicates) const {
  if (QR_MUTANT("search-locks-only-hits")) return;
  if (predicates.empty()) Record({});
  for (const TermId predicate : predicates) Record({store::kNoTerm, predicate});
}

void ScanRecorder::Record(const std::array<TermId, 4>& ids) const {
  txn::ReadPattern scan;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (ids[i] == store::kNoTerm) continue;
    StatusOr<rdf::Term> term = base()->Lookup(ids[i]);
    if (!term.ok()) return scans_->AddUnknown();
    scan.*kLockedPositions[i] = *std::move(term);
    // A join may bind the subject to a literal. Such scans must not count towards the bound either.
    if (MatchesNoQuad(scan)) return;
  }
  seen_.insert(ids);
  scans_->Add(std::move(scan));
}

void RecordedScans::Add(txn::ReadPattern scan) {
  if (unknown_ || MatchesNoQuad(scan) || !fingerprints_.insert(PatternFingerprint(scan)).second)
    return;
  scans_.push_back(std::move(scan));
  unknown_ = scans_.size() > kReadPatternsMax;
}

// A change outside the scans leaves this evaluation as it is, and one outside `reads` leaves any.
std::vector<txn::ReadPattern> RecordedScans::Narrow(std::vector<txn::ReadPattern> reads) const {
  if (unknown_) return reads;
  std::vector<txn::ReadPattern> narrowed;
  for (const txn::ReadPattern& scan : scans_) {
    for (const txn::ReadPattern& read : reads) {
      if (auto both = Overlap(scan, read)) narrowed.push_back(*std::move(both));
    }
    if (narrowed.size() > kReadPatternsMax) return reads;
  }
  return narrowed;
}

}  // namespace quadraft::sparql
