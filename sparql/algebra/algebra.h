// A parsed query or update as SPARQL algebra (SPARQL 1.2 Query, section 18.2), made by sparql/parser.
//
// One Query owns all of its variables; a Var is a number into Query::variables. Blank nodes in patterns are variables whose
// name starts with '.', which SELECT * never projects. Expressions and patterns are trees of owned nodes; a node's kind says
// which of its fields mean anything.
#ifndef QUADRAFT_SPARQL_ALGEBRA_ALGEBRA_H_
#define QUADRAFT_SPARQL_ALGEBRA_ALGEBRA_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/rdf/term.h"

namespace quadraft::sparql {

struct Var {
  uint32_t index = 0;
  friend auto operator<=>(Var, Var) = default;
};
using VarOrTerm = std::variant<Var, rdf::Term>;

struct Pattern;
class SolutionTable;  // sparql/exec/solution_table.h
struct SearchPattern;  // search_pattern.h
struct ProcedureCall;  // procedure_call.h

enum class ExpressionKind : uint8_t {
  kTerm,       // `term`
  kVariable,   // `variable`
  kOr, kAnd,   // two or more args
  kNot,
  kEqual, kNotEqual, kLess, kGreater, kLessEqual, kGreaterEqual,  // two args
  kIn, kNotIn,                    // args[0] IN (args[1..])
  kAdd, kSubtract, kMultiply, kDivide, kNegate, kUnaryPlus,
  kFunction,   // `function`: upper-case built-in name ("STRLEN", "IF", "COALESCE", "BOUND") or an IRI (casts); args
  kExists, kNotExists,            // `pattern`
  kAggregate,  // `function` COUNT SUM MIN MAX AVG SAMPLE GROUP_CONCAT, or one of sparql/exec/statistics.h; args empty for COUNT(*); only below kGroup
};

struct Expression {
  ExpressionKind kind;
  rdf::Term term;
  Var variable;
  std::string function;
  std::vector<std::unique_ptr<Expression>> args;
  std::unique_ptr<Pattern> pattern;
  bool distinct = false;           // Aggregates.
  std::string separator = " ";     // GROUP_CONCAT.
};

// A property path (section 9); a plain IRI predicate is a TriplePattern, not a path.
enum class PathKind : uint8_t { kLink, kInverse, kSequence, kAlternative, kZeroOrMore, kOneOrMore, kZeroOrOne, kNegatedSet };
struct Path {
  PathKind kind;
  rdf::Term iri;                                    // kLink
  std::vector<std::unique_ptr<Path>> args;
  std::vector<rdf::Term> negated, negated_inverse;  // kNegatedSet
};

// A triple term with variables in it (one without is a term): where it stands in a triple, the variable `term` stands for it.
struct TripleTermPattern {
  Var term;
  VarOrTerm subject, predicate, object;
};

struct TriplePattern {
  VarOrTerm subject, predicate, object;
  std::unique_ptr<Path> path;  // When set, `predicate` means nothing.
  std::vector<TripleTermPattern> terms;  // In it; each before those that it holds.
};

struct OrderKey {
  std::unique_ptr<Expression> expression;
  bool descending = false;
};

enum class PatternKind : uint8_t {
  kBasic,      // `triples`, at the active graph
  kJoin,       // children[0], children[1]
  kLeftJoin,   // children[0], children[1], `condition` (may be null)
  kUnion,      // two or more children
  kMinus,      // children[0], children[1]
  kFilter,     // children[0], `condition`
  kExtend,     // children[0], `variable` := `condition`
  kGraph,      // children[0] with the active graph `graph`
  kValues,     // `value_variables`, `value_rows` (nullopt: UNDEF)
  kGroup,      // children[0] grouped by `group_keys` (variables); `aggregates`: variable := aggregate expression
  kOrderBy,    // children[0], `order`
  kProject,    // children[0], `variables`; also the root of a subquery
  kDistinct, kReduced,  // children[0]
  kSlice,      // children[0], `offset`, `limit`
  kService,    // children[0] at `graph`, `silent`
  kSearch,     // children[0], each of whose solutions is joined with the matches of `search`
  kProcedure,  // children[0], each of whose solutions is joined with the results of `call`; it reads the other children
};

enum class JoinMethod : uint8_t { kAny, kHash, kMerge, kIndex };

// What the query's author asks of the joins in one group of patterns (docs/query-plans.md).
struct JoinHint {
  bool written_order = false;  // The patterns are joined in the order of the query's text.
  JoinMethod method = JoinMethod::kAny;

  friend bool operator==(const JoinHint&, const JoinHint&) = default;
};

struct Pattern {
  PatternKind kind;
  std::vector<std::unique_ptr<Pattern>> children;
  std::vector<TriplePattern> triples;
  std::unique_ptr<Expression> condition;
  Var variable;
  VarOrTerm graph;
  bool silent = false;
  std::string service_text;  // kService, not inside another one: the query for the endpoint without its last '}'.
  std::vector<Var> variables;
  std::vector<Var> value_variables;
  std::vector<std::vector<std::optional<rdf::Term>>> value_rows;
  std::vector<Var> group_keys;  // Expressions in GROUP BY are kExtend-ed below.
  std::vector<std::pair<Var, std::unique_ptr<Expression>>> aggregates;
  std::vector<OrderKey> order;
  uint64_t offset = 0;
  std::optional<uint64_t> limit;
  JoinHint hint;  // kBasic. It holds for all that this pattern is joined with.
  // kValues. If this is set, it has the rows, and `value_rows` is empty. No parser sets it.
  std::shared_ptr<const SolutionTable> table;
  std::shared_ptr<const SearchPattern> search;  // kSearch
  std::shared_ptr<const ProcedureCall> call;    // kProcedure
};

struct Dataset {  // FROM and FROM NAMED, or the protocol's parameters; unset: the store's own.
  std::vector<rdf::Term> default_graphs, named_graphs;
  bool set = false;
  bool union_default_graph = false;  // Of a query, unless `set`: its default graph is the merge of all graphs of the store.
  bool MergesAll() const { return union_default_graph && !set; }
};

// What a query's patterns match: what a graph says, or all that follows from it (sparql/entailment).
// The keyword ENTAILMENT names the first five. The setting and the parameter `entailment` name the last two.
enum class Entailment : uint8_t { kSimple, kRdf, kRdfs, kDatatypes, kOwlDirect, kRdfsOnDemand, kOwlRlOnDemand };
constexpr bool IsOnDemand(Entailment entailment) { return entailment >= Entailment::kRdfsOnDemand; }

enum class QueryForm : uint8_t { kSelect, kConstruct, kAsk, kDescribe };

struct QuadTemplate {
  VarOrTerm subject, predicate, object, graph;  // graph: kDefaultGraph term when none. Blank nodes stay kBlank terms.
  std::vector<TripleTermPattern> terms;         // In it; no solution binds their variables.
  const TripleTermPattern* FindTerm(Var variable) const;
};

struct Query {
  QueryForm form = QueryForm::kSelect;
  std::vector<std::string> variables;          // Names without '?'.
  std::unique_ptr<Pattern> pattern;            // With all solution modifiers; null for DESCRIBE without WHERE.
  std::vector<Var> projection;                 // SELECT: in order of the results' columns.
  std::vector<QuadTemplate> construct;         // CONSTRUCT.
  std::vector<VarOrTerm> describe;             // DESCRIBE.
  Entailment entailment = Entailment::kSimple;
  Dataset dataset;
};

inline const TripleTermPattern* QuadTemplate::FindTerm(Var variable) const {
  for (const TripleTermPattern& pattern : terms) {
    if (pattern.term == variable) return &pattern;
  }
  return nullptr;
}

enum class UpdateKind : uint8_t { kInsertData, kDeleteData, kModify, kLoad, kClear, kDrop, kCreate, kAdd, kMove, kCopy };
enum class GraphTarget : uint8_t { kOne, kDefault, kNamed, kAll };

struct UpdateOperation {
  UpdateKind kind;
  std::vector<rdf::Quad> quads;                 // kInsertData, kDeleteData.
  std::vector<QuadTemplate> deletes, inserts;   // kModify (DELETE WHERE too).
  std::vector<std::string> variables;           // kModify: of `where`.
  std::unique_ptr<Pattern> where;               // kModify.
  Dataset dataset;                              // USING; WITH is already applied to templates and `where`.
  bool silent = false;
  GraphTarget target = GraphTarget::kOne;       // kClear, kDrop.
  rdf::Term source, destination;                // Graphs of kLoad (source: document), kCreate, kClear, kDrop, kAdd, kMove, kCopy.
  Entailment entailment = Entailment::kSimple;  // kModify: `where` matches under it. It is simple or on demand.
};

struct Update {
  std::vector<UpdateOperation> operations;
  bool triple_terms = false;  // It may write triple terms that no data had.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_ALGEBRA_H_
