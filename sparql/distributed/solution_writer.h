// Writes the answer of a SELECT or CONSTRUCT query from solutions that come as terms. Unlike the
// engine it gives them no ids, so its memory does not grow with the answer.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_SOLUTION_WRITER_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_SOLUTION_WRITER_H_

#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/rdf/term_view.h"
#include "sparql/exec/context.h"
#include "sparql/results/result_writer.h"

namespace quadraft::sparql {

class SolutionWriter {
 public:
  struct Binding {
    Var variable;
    rdf::TermView term;
  };

  // Returns true for SELECT, and for a CONSTRUCT that makes no blank node and no triple term.
  static bool CanWrite(const Query& query);

  // `query` must outlive the writer.
  SolutionWriter(const Query& query, const QueryLimits& limits)
      : query_(query), context_(nullptr, limits) {}

  Status Open(ResultFormat format);
  // `solution` has the bound variables, and is changed.
  Status Write(std::span<Binding> solution);
  void End() { writer_->End(); }

  size_t pending_bytes() const { return out_.size(); }
  std::string TakePending() { return std::exchange(out_, std::string()); }

 private:
  Status Construct(const QuadTemplate& shape, std::span<const Binding> solution);

  const Query& query_;
  ExecContext context_;
  MemoryCharge charge_{&context_};
  std::string out_;
  std::unique_ptr<ResultWriter> writer_;
  std::vector<const rdf::TermView*> row_;
  // The terms of the current solution whose blank nodes have got other labels.
  std::vector<rdf::Term> renamed_;
  absl::flat_hash_set<Hash128> written_;  // Never iterated.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_SOLUTION_WRITER_H_
