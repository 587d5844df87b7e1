// SERVICE (SPARQL 1.1 Federated Query, W3C Recommendation, 21 March 2013) without a network: says what to ask of whom, and puts
// the answers where the SERVICE patterns stood, as VALUES. What is left is a query that the engine evaluates like any other.
//
//   Federation federation(query.pattern.get(), query.variables, query.dataset, view, limits);
//   while (true) {
//     QR_ASSIGN_OR_RETURN(std::vector<ServiceCall> calls, federation.Next());   // Evaluates: off the loop.
//     if (calls.empty()) break;
//     ... ask, each with its answer or error ...
//     QR_RETURN_IF_ERROR(federation.Take(std::move(answers)));                  // Parses: off the loop.
//   }
//
// One pattern at a time, in the order of the text. What stands before it in its group is evaluated first: its values go along in
// batches (VALUES), so that the endpoint sends only what can match, and are the endpoints where a variable names them. Too many
// values, or none that both sides always have: the endpoint is asked for everything.
//
// Invariants: 1. a pattern's answer is replaced by nothing less than the rows that its place in the query lets through; 2. the
// same view and seed give the same calls; 3. after an error nothing more may be asked.
#ifndef QUADRAFT_SPARQL_FEDERATION_FEDERATION_H_
#define QUADRAFT_SPARQL_FEDERATION_FEDERATION_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/engine.h"
#include "sparql/results/result_reader.h"

namespace quadraft::sparql {

class Solutions;

inline constexpr size_t kServiceBatchRows = 256;         // Values that go along with one call.
inline constexpr size_t kServiceCallsMax = 64;           // For one SERVICE pattern.
inline constexpr size_t kServiceBatchBytesMax = 1 << 20;  // Of the values in one call.

bool HasService(const Pattern& pattern);

struct ServiceCall {
  std::string endpoint;  // Its IRI, as the query names it.
  std::string query;     // SELECT.
};

class Federation {
 public:
  // `pattern` is changed in place and outlives this. Without a view (updates, which must not depend on data that may change
  // meanwhile) only VALUES before a SERVICE count.
  Federation(Pattern* pattern, const std::vector<std::string>& variables, const Dataset& dataset,
             std::shared_ptr<const store::ReadView> view, const QueryLimits& limits);

  // The patterns before a SERVICE match under this regime if it is one on demand.
  void set_entailment(Entailment entailment) { entailment_ = entailment; }

  // What to ask next; none: every SERVICE has its answer. InvalidArgument: nothing binds the variable that names an endpoint.
  StatusOr<std::vector<ServiceCall>> Next();
  // The same over the view of one run of a gatherer (sparql/gather/gatherer.h). Once `missed`
  // returns true, the pattern is left alone and the result is void. The call is then repeated.
  StatusOr<std::vector<ServiceCall>> Next(std::shared_ptr<const store::ReadView> view,
                                          std::function<bool()> missed);
  // One answer for each call, in their order. An error, which names the endpoint, is the query's, unless the pattern is SILENT.
  Status Take(std::vector<StatusOr<Results>> answers);

 private:
  using Row = std::vector<rdf::Term>;
  struct Place {
    Pattern* service = nullptr;
    std::vector<Pattern*> before;  // Joined with it; innermost last.
  };

  static std::optional<Place> Find(Pattern* pattern, const std::vector<Pattern*>& before);
  static std::optional<Place> FindInside(Expression* expression);
  Status AskNamed(const Place& place, const rdf::Term& endpoint, std::vector<ServiceCall>* calls);
  Status AskVariable(const Place& place, Var endpoint, std::vector<ServiceCall>* calls);
  // The query evaluates `pattern` once more. What might come out otherwise then (LIMIT, RAND) is replaced by its solutions. False:
  // it has too many.
  StatusOr<bool> Settle(Pattern* pattern) const;
  // The different values that `columns` have in the solutions of `pattern`; nullopt: more than kServiceCallsMax batches.
  StatusOr<std::optional<std::vector<Row>>> Values(const Pattern& pattern, const std::vector<Var>& columns) const;
  // Queries for one endpoint: `rows` are of `columns`, from the first on that are not the endpoint's name.
  std::vector<std::string> Queries(const Pattern& service, const std::vector<Var>& columns, const std::vector<Row>& rows,
                                   size_t first) const;
  StatusOr<std::unique_ptr<Solutions>> Evaluate(const Pattern& pattern, const std::vector<Var>& columns) const;
  Status AddRows(const Results& results, const rdf::Term* endpoint);
  void Replace();

  Pattern* const root_;
  const std::vector<std::string>& variables_;
  const Dataset& dataset_;
  std::shared_ptr<const store::ReadView> view_;
  std::function<bool()> missed_ = [] { return false; };
  const QueryLimits limits_;
  Entailment entailment_ = Entailment::kSimple;

  // The pattern that is being asked for.
  Pattern* service_ = nullptr;
  std::vector<rdf::Term> endpoints_;  // For each call.
  Pattern table_;                     // Its answer so far.
  size_t answers_ = 0, bytes_ = 0;    // Of the whole query.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FEDERATION_FEDERATION_H_
