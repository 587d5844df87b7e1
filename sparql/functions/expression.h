// Expressions bound to the columns of an operator's batches and evaluated row by row (section 17.2).
//
//   QR_ASSIGN_OR_RETURN(auto condition, BoundExpression::Bind(*pattern.condition, scope));
//   if (condition->Test(batch, row).value_or(false)) kept.push_back(row);     // An error removes the solution.
//   QR_RETURN_IF_ERROR(env.status());
//
// Terms are looked up only when a value is needed: comparing ids decides most equalities, and inline integers never leave
// their id. An expression that calls functions on one variable is evaluated once for a term, as long as it is remembered; a call that
// stands in several places of a query is made once for a row. Binding refuses (Unimplemented) functions that the registry does not
// know, so nothing is answered wrongly, and (InvalidArgument) constant patterns of REGEX and REPLACE that can never match.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_EXPRESSION_H_
#define QUADRAFT_SPARQL_FUNCTIONS_EXPRESSION_H_

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/algebra/algebra.h"
#include "sparql/exec/batch.h"
#include "sparql/exec/id_cache.h"
#include "sparql/functions/environment.h"
#include "sparql/functions/registry.h"
#include "sparql/functions/value.h"

namespace quadraft::sparql {

inline constexpr size_t kRememberedSlots = 1u << 12;  // 64 KiB, twice for an expression. Scans bring equal terms together.

// Variables replaced by values, by Var::index: the substitution of EXISTS (section 18.6).
using Substitution = absl::flat_hash_map<uint32_t, TermId>;

// EXISTS for one solution; made by the executor, which knows how to run patterns.
class ExistsChecker {
 public:
  virtual ~ExistsChecker() = default;
  virtual StatusOr<bool> Check(const Batch& batch, size_t row) = 0;
};

// What an expression is bound to. `make_exists` may be null where EXISTS cannot occur.
struct ExpressionScope {
  EvaluationEnvironment* env = nullptr;
  std::vector<Var> columns;
  const Substitution* substitution = nullptr;  // May be null.
  std::function<StatusOr<std::unique_ptr<ExistsChecker>>(const Pattern&, const std::vector<Var>& columns)>
      make_exists;
};

class ColumnProgram;

class BoundExpression {
 public:
  // Unimplemented for unknown functions, InvalidArgument for a wrong number of arguments.
  static StatusOr<std::unique_ptr<BoundExpression>> Bind(const Expression& expression,
                                                         const ExpressionScope& scope);
  ~BoundExpression();

  Value Evaluate(const Batch& batch, size_t row) const;
  // The id of the value; kNoTerm for an error. Makes no value when the expression is a variable.
  TermId EvaluateId(const Batch& batch, size_t row) const;
  // The effective boolean value; nullopt for an error.
  std::optional<bool> Test(const Batch& batch, size_t row) const;
  // The id of the row that alone decides the value; kNoTerm when there is none such, or it is unbound.
  TermId DecidedBy(const Batch& batch, size_t row) const {
    return LeafId(*root_, batch, row).value_or(RememberedBy(batch, row));
  }
  // The column of the batches, if the expression is just a variable that they have.
  std::optional<size_t> column() const;
  // Returns the program that evaluates a batch of so many rows by column, or null if the rows should
  // be evaluated one by one. With `reads_iris`, a variable that is the whole expression gives the
  // texts of its IRIs.
  ColumnProgram* ProgramFor(size_t rows, bool reads_iris = false) const;

 private:
  friend class ColumnCompiler;
  friend class ColumnProgram;
  struct Node;
  struct RememberedValues;
  struct Inputs {
    int column = -1;      // The only one that it reads.
    bool calls = false;   // A function.
    bool repeats = true;  // The same value for the same column's id; no other column.
    bool asks = false;    // EXISTS: patterns with expressions of their own are run on the way.
  };
  static void AddInputs(const Node& node, Inputs* inputs);
  // Where the row's id is, when what comes of it is remembered; else kNoTerm.
  TermId RememberedBy(const Batch& batch, size_t row) const {
    return remembered_column_ < 0 ? kNoTerm : batch.columns[static_cast<size_t>(remembered_column_)][row];
  }
  BoundExpression(EvaluationEnvironment* env, std::unique_ptr<Node> root);
  static StatusOr<std::unique_ptr<Node>> BindNode(const Expression& expression, const ExpressionScope& scope);
  static StatusOr<std::unique_ptr<Node>> BindLeaf(const Expression& expression, const ExpressionScope& scope);
  static Status BindFunction(const Expression& expression, Node* node);
  static Status CheckPattern(const Expression& expression, const Node& node, EvaluationEnvironment* env);
  // Finds the places that have the same call; the arguments are bound.
  static void Shape(const Expression& expression, const ExpressionScope& scope, Node* node);

  // The id of a variable or constant, when `node` is one.
  std::optional<TermId> LeafId(const Node& node, const Batch& batch, size_t row) const;
  Value Evaluate(const Node& node, const Batch& batch, size_t row) const;
  std::optional<bool> Test(const Node& node, const Batch& batch, size_t row) const;
  std::optional<bool> Compare(const Node& node, const Batch& batch, size_t row) const;
  std::optional<bool> Equal(const Node& a, const Node& b, const Batch& batch, size_t row) const;
  std::optional<bool> In(const Node& node, const Batch& batch, size_t row) const;
  Value Call(const Node& node, const Batch& batch, size_t row) const;
  Value SpecialForm(const Node& node, const Batch& batch, size_t row) const;

  // Values where they lie, since texts may be long: in the query, in a RepeatedCall, with the environment, or in *own. Leaf comes
  // after all Refer of one call, as what the environment has may go when others are looked up.
  const Value& Refer(const Node& node, const Batch& batch, size_t row, Value* own) const;
  const Value& Leaf(TermId id, Value* own) const;
  const Value& Repeated(const Node& node, const Batch& batch, size_t row, Value* own) const;
  struct Both {
    Value left_own, right_own;
    const Value* left = nullptr;
    const Value* right = nullptr;
  };
  void Read(const Node& a, const Node& b, const Batch& batch, size_t row, Both* both) const;
  bool CountComparison(const Value& a, const Value& b) const;  // False: the query has to stop.

  EvaluationEnvironment* const env_;
  std::unique_ptr<Node> root_;
  int remembered_column_ = -1;
  bool asks_ = false;  // It has EXISTS, which may change every RepeatedCall.
  mutable CountedCache<std::optional<bool>> tests_;
  mutable CountedCache<TermId> ids_;
  mutable std::unique_ptr<RememberedValues> values_;  // Evaluate makes it for the first large batch.
  mutable bool compiled_ = false;
  mutable std::unique_ptr<ColumnProgram> program_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_EXPRESSION_H_
