// Records what the validation of an update reads, as the patterns that the update must lock. It
// also ends a validation that reads more than its caller allows.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_READ_LOG_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_READ_LOG_H_

#include <array>
#include <cstdint>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "sparql/shacl/commit/schema.h"

namespace quadraft::sparql::shacl {

class ReadLog : public ReadObserver {
 public:
  // `context` must outlive the log. A scan costs one unit of work, and so do kRowsPerWork rows.
  ReadLog(ExecContext* context, uint64_t work_max) : context_(*context), work_left_(work_max) {}

  // The following reads are those of `scope`, which must outlive them.
  Status BeginScope(const Scope& scope);
  // `subjects` are those of the update's quads, in ascending order.
  void SetWrittenSubjects(IdSet subjects) { written_ = std::move(subjects); }
  // From now on the validation gives up if it may read a written subject other than this one.
  void KeepTo(TermId subject) { own_ = subject; }

  Status OnScan(TermId subject, TermId predicate, TermId object) override;
  Status OnRows(size_t rows) override { return Spend(rows / kRowsPerWork); }
  Status OnQuery(const Query& query, std::span<const TermId> focus,
                 std::span<const TermId> values) override;

  // Returns true once a method has returned an error because the validation may not go on.
  bool gave_up() const { return gave_up_; }
  bool has_only_written_subjects() const { return only_written_; }
  // More than kReadPatternsMax patterns are widened to their predicates.
  StatusOr<std::vector<txn::ReadPattern>> Patterns() const;

 private:
  static constexpr size_t kRowsPerWork = 16;
  // These are the ids of subject, predicate, object and graph.
  using Key = std::array<TermId, 4>;

  Status Spend(uint64_t work);
  Status GiveUp();

  ExecContext& context_;
  uint64_t work_left_;
  const Scope* scope_ = nullptr;
  TermId graph_, own_;
  IdSet written_;
  std::set<Key> keys_;
  bool widened_ = false, only_written_ = true, gave_up_ = false;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_READ_LOG_H_
