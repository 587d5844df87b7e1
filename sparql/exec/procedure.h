// The interface between a procedure (sparql/algebra/procedure_call.h) and the engine that runs it.
//
// A procedure works in steps. Each step returns SELECT queries, and the next step gets their rows.
// So the procedure never waits, and a node with remote shards can have the shards evaluate those
// queries. The step that returns no query is the last.
#ifndef QUADRAFT_SPARQL_EXEC_PROCEDURE_H_
#define QUADRAFT_SPARQL_EXEC_PROCEDURE_H_

#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/exec/batch.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

// Any number of rows, which count against the memory of a query.
class ChargedRows {
 public:
  ChargedRows(std::shared_ptr<ExecContext> context, size_t width)
      : context_(std::move(context)), charge_(context_.get()), columns_(width) {}

  size_t size() const { return size_; }
  size_t width() const { return columns_.size(); }
  const std::vector<TermId>& column(size_t index) const { return columns_[index]; }

  // These two return ResourceExhausted if the query has no room.
  Status Append(const Batch& batch);
  Status Append(std::span<const TermId> row);
  // Keeps the first `size` rows.
  void Truncate(size_t size);

 private:
  Status Reserve(size_t size);

  const std::shared_ptr<ExecContext> context_;
  MemoryCharge charge_;
  std::vector<std::vector<TermId>> columns_;
  size_t size_ = 0, capacity_ = 0;
};
using RowsPtr = std::shared_ptr<const ChargedRows>;

// What a running procedure gets from the engine. The procedure is called once for each distinct
// combination of its arguments and parameters, and serves all these calls together.
class ProcedureHost {
 public:
  virtual ~ProcedureHost() = default;

  // All ids belong to this context. Quads must be read through view(), and not through the context.
  virtual ExecContext& context() = 0;
  virtual const Dataset& dataset() const = 0;
  // The view may change between two steps, but its ids stay the same.
  virtual const std::shared_ptr<const store::ReadView>& view() const = 0;
  // Returns true if this step has read quads that a remote shard has yet to send. The engine then
  // discards what the step has emitted and returned, and repeats it with the same answers.
  virtual bool missed() const = 0;
  // Returns the limits for a query that the procedure evaluates by itself.
  virtual QueryLimits InnerLimits() = 0;

  virtual size_t call_count() const = 0;
  // Returns kNoTerm if the argument is absent or unbound.
  virtual TermId Argument(size_t call, size_t position) const = 0;
  // Returns false if the query has no use for the result in this position.
  virtual bool Uses(size_t position) const = 0;
  // Returns true if the patterns may differ from call to call.
  virtual bool has_parameters() const = 0;
  // Returns the SELECT query for the pattern with this number, as the call sees it.
  virtual StatusOr<Query> PatternOf(size_t call, size_t number) = 0;
  // Returns the same query with no parameter bound. This and the next method have defaults only so
  // that hosts in other workspaces compile.
  virtual StatusOr<Query> PlainPatternOf(size_t number) { return Unimplemented("PlainPatternOf"); }
  // Returns VALUES with one row, which has the parameters that the call binds.
  virtual StatusOr<Pattern> ParametersOf(size_t call) { return Unimplemented("ParametersOf"); }
  // Adds a result, which has an id or kNoTerm for each position.
  virtual Status Emit(size_t call, std::span<const TermId> result) = 0;
};

// One run of a procedure. It is used by one thread at a time.
class ProcedureTask {
 public:
  virtual ~ProcedureTask() = default;
  // `answers` has the rows of the queries that the last step returned, in their order. A step for
  // which ProcedureHost::missed returns true must leave the task as it was.
  virtual StatusOr<std::vector<Query>> Step(const std::vector<RowsPtr>& answers) = 0;
};

// A procedure that reads quads which its patterns do not describe.
class Procedure {
 public:
  virtual ~Procedure() = default;
  // The procedure and `host` outlive the task.
  virtual std::unique_ptr<ProcedureTask> Start(ProcedureHost* host) const = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_PROCEDURE_H_
