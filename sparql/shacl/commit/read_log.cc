#include "sparql/shacl/commit/read_log.h"

#include <algorithm>
#include <optional>

#include "core/base/mutant.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::sparql::shacl {
namespace {

// A query costs as much as this many scans, so none runs under a tight limit.
constexpr uint64_t kWorkPerQuery = 1u << 16;

}  // namespace

Status ReadLog::BeginScope(const Scope& scope) {
  scope_ = &scope;
  graph_ = kNoTerm;
  if (scope.graph) {
    QR_ASSIGN_OR_RETURN(graph_, context_.IdOf(*scope.graph));
  }
  return OkStatus();
}

Status ReadLog::GiveUp() {
  gave_up_ = true;
  return Cancelled("the validation has given up");
}

Status ReadLog::Spend(uint64_t work) {
  if (work > work_left_) return GiveUp();
  work_left_ -= work;
  return OkStatus();
}

Status ReadLog::OnScan(TermId subject, TermId predicate, TermId object) {
  const bool is_written = std::ranges::binary_search(written_, subject);
  if (own_ != kNoTerm && subject != own_ && (is_written || subject == kNoTerm)) return GiveUp();
  only_written_ = only_written_ && is_written;
  Key key = {subject, predicate, object, graph_};
  if (QR_MUTANT("unknown-term-not-locked") &&
      std::ranges::count(key, store::IdTag::kLocal, store::TagOf) > 0)
    return OkStatus();
  if (!widened_ && keys_.size() >= kReadPatternsMax) {
    widened_ = true;
    for (const Key& old : std::exchange(keys_, {})) keys_.insert({kNoTerm, old[1]});
  }
  keys_.insert(widened_ ? Key{kNoTerm, predicate} : key);
  return Spend(1);
}

Status ReadLog::OnQuery(const Query& query, std::span<const TermId> focus,
                        std::span<const TermId> values) {
  QR_RETURN_IF_ERROR(Spend(kWorkPerQuery));
  const QueryReads& reads = scope_->compiled->dependencies.queries.at(&query);
  for (const txn::ReadPattern& pattern : reads.patterns) {
    Key key;
    const std::optional<rdf::Term>* const terms[] = {&pattern.subject, &pattern.predicate,
                                                     &pattern.object};
    for (size_t i = 0; i < std::size(terms); ++i) {
      if (!*terms[i]) continue;
      QR_ASSIGN_OR_RETURN(key[i], context_.IdOf(**terms[i]));
    }
    std::span<const TermId> subjects(key.data(), 1);
    if (reads.star != QueryReads::Star::kNone)
      subjects = reads.star == QueryReads::Star::kOnFocus ? focus : values;
    for (const TermId subject : subjects) QR_RETURN_IF_ERROR(OnScan(subject, key[1], key[2]));
  }
  return OkStatus();
}

StatusOr<std::vector<txn::ReadPattern>> ReadLog::Patterns() const {
  if (keys_.size() > kReadPatternsMax) return std::vector<txn::ReadPattern>(1);
  std::vector<txn::ReadPattern> patterns;
  patterns.reserve(keys_.size());
  for (const Key& key : keys_) {
    txn::ReadPattern& pattern = patterns.emplace_back();
    std::optional<rdf::Term>* const terms[] = {&pattern.subject, &pattern.predicate,
                                               &pattern.object, &pattern.graph};
    for (size_t i = 0; i < key.size(); ++i) {
      if (key[i] == store::kDefaultGraphId) {
        *terms[i] = rdf::Term::DefaultGraph();
      } else if (key[i] != kNoTerm) {
        QR_ASSIGN_OR_RETURN(*terms[i], context_.Lookup(key[i]));
      }
    }
    if (MatchesNoQuad(pattern)) patterns.pop_back();
  }
  // Ids differ between nodes, and the patterns go into the log.
  std::ranges::sort(patterns, {}, [](const txn::ReadPattern& one) {
    return std::tie(one.subject, one.predicate, one.object, one.graph);
  });
  return patterns;
}

}  // namespace quadraft::sparql::shacl
