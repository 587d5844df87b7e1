#include "node/interactive/recorded_reads.h"

#include <utility>

#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

// After so many widenings, the set is the whole dataset.
constexpr int kWideningsMax = 3;

}  // namespace

void RecordedReads::Add(std::vector<txn::ReadPattern> patterns) {
  for (txn::ReadPattern& pattern : patterns) {
    // A join may bind the graph to a literal. Such a pattern matches none of a user's quads, and
    // could name an internal graph.
    if (sparql::MatchesNoQuad(pattern) || (pattern.graph && pattern.graph->is_literal())) continue;
    if (!pattern.subject && !pattern.predicate && !pattern.object && !pattern.graph) {
      *this = RecordedReads();
      widenings_ = kWideningsMax;
    }
    Insert(std::move(pattern));
    while (patterns_.size() > kPatternsMax || bytes_ > kBytesMax) {
      ++widenings_;
      fingerprints_.clear();
      bytes_ = 0;
      for (txn::ReadPattern& narrow : std::exchange(patterns_, {})) Insert(std::move(narrow));
    }
  }
}

void RecordedReads::Insert(txn::ReadPattern pattern) {
  if (widenings_ >= 1) pattern.object.reset();
  if (widenings_ >= 2) pattern.subject.reset();
  if (widenings_ >= kWideningsMax) pattern = {};
  if (!fingerprints_.insert(sparql::PatternFingerprint(pattern)).second) return;
  for (const auto* term : {&pattern.subject, &pattern.predicate, &pattern.object, &pattern.graph}) {
    if (*term) bytes_ += (*term)->value.size() + (*term)->datatype.size();
  }
  patterns_.push_back(std::move(pattern));
}

}  // namespace quadraft::node
