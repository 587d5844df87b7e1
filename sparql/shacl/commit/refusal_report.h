// Collects the results of a validation at commit, and writes the report of the refusal.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_REFUSAL_REPORT_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_REFUSAL_REPORT_H_

#include <set>
#include <string>
#include <vector>

#include "core/base/hash.h"
#include "sparql/shacl/validator.h"

namespace quadraft::sparql::shacl {

// A report has at most this many results, and ends early if their terms have more bytes than this.
inline constexpr size_t kReportedResultsMax = 1000;
inline constexpr size_t kReportedBytesMax = 1u << 20;

struct Violations {
  // These identify the reported results, whatever view they were found in.
  std::set<Hash128> fingerprints;
  // This describes the first result in one line.
  std::string summary;
  // This is the sh:ValidationReport as N-Quads.
  std::string report;
};

class RefusalReport {
 public:
  // Unless `only` is null, the report leaves out the results whose fingerprints it lacks. Both
  // arguments must outlive the object.
  RefusalReport(ExecContext* context, const std::set<Hash128>* only)
      : context_(*context), only_(only) {}

  Status Add(std::vector<Result> results);
  bool has_violation() const { return has_violation_; }
  // Returns true once further results would be left out.
  bool is_full() const { return is_full_; }
  // The shapes of the results must still exist.
  StatusOr<Violations> Write();

 private:
  StatusOr<std::string> Summarize(const Result& result);

  ExecContext& context_;
  const std::set<Hash128>* const only_;
  std::vector<Result> results_;
  std::set<Hash128> fingerprints_;
  size_t bytes_ = 0;
  bool has_violation_ = false, is_full_ = false;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_REFUSAL_REPORT_H_
