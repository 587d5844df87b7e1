// Sends queries and updates to a simulated elastic cluster, and has the oracle judge each response.
//
//   Trial trial({.seed = 1});
//   QR_RETURN_IF_ERROR(trial.Replace("INSERT DATA { ... }"));
//   QR_ASSIGN_OR_RETURN(const size_t rows, trial.Query({.text = "SELECT ...", .user = 2}));
//
// The trial keeps a copy of the dataset. Its methods return Unimplemented if the oracle cannot
// judge the request. Any other error describes a wrong response.
#ifndef QUADRAFT_SIM_ANSWERS_TRIAL_H_
#define QUADRAFT_SIM_ANSWERS_TRIAL_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/base/status.h"
#include "sim/oracle/oracle.h"
#include "sparql/w3c/simulated_nodes.h"

namespace quadraft::sim::answers {

using sparql::w3c::SimulatedNodes;

class Trial {
 public:
  // User 0 is the admin. The others log in with a password, and have grants for some of the default
  // graph and the graphs g0 to g2 of the generator.
  static constexpr size_t kUsers = 5;
  // The oracle gives up after so many steps, unless set_steps_max is called.
  static constexpr size_t kStepsMax = 1'000'000;
  static constexpr size_t kRowsMax = 10'000;

  struct Request {
    std::string text;
    size_t user = 0;
    bool union_default_graph = false;
    bool dry_run = false;
    // Zero sends the request to each node in turn.
    NodeId node = SimulatedNodes::kEmptyNode;
  };

  // The layout and the logins of `options` are ignored.
  explicit Trial(SimulatedNodes::Options options);

  SimulatedNodes& cluster() { return cluster_; }
  void set_steps_max(size_t steps_max) { steps_max_ = steps_max; }
  const oracle::Dataset& data() const { return data_; }

  // Empties the dataset, and then does the update.
  Status Replace(const std::string& update);
  // Returns the number of rows or triples in the answer. A true ASK has one.
  StatusOr<size_t> Query(const Request& request);
  // Returns whether the dataset has changed. It checks the status, the counts and the new dataset.
  StatusOr<bool> Update(const Request& request);
  // Erases an IRI and starts the compaction that removes its term. The oracle does not know which
  // blank nodes belong to the IRI, so any of their quads may go too. Returns whether a quad went.
  StatusOr<bool> Erase(const std::string& iri);
  // These two are for a caller with its own judge. The answer of a SELECT is in JSON.
  StatusOr<std::string> Answer(const Request& request);
  std::vector<rdf::Quad> QuadsVisibleTo(size_t user) const;

  // Sends any request as that user, to the node without shards.
  StatusOr<http::Response> Call(http::Request request, size_t user = 0);
  StatusOr<SimulatedNodes::Gathered> Gathered(NodeId node = SimulatedNodes::kEmptyNode);
  StatusOr<std::string> Summary();

 private:
  Status AddUsers();
  StatusOr<http::Response> Post(const Request& request, std::string type, std::string accept);
  // Returns the quads that the query is about: those that the user sees, and what they entail.
  StatusOr<const oracle::Dataset*> DataFor(const Request& request, const sparql::Query& query);
  StatusOr<std::vector<rdf::Quad>> StoredQuads();
  // Checks that the cluster has the expected quads, and adopts its labels of blank nodes.
  Status ReadBack(const oracle::Dataset& expected);

  SimulatedNodes cluster_;
  size_t steps_max_ = kStepsMax;
  oracle::Dataset data_;
  // The results of DataFor since the last update, by user, regime and whether the query has FROM.
  std::map<std::tuple<size_t, sparql::Entailment, bool>, oracle::Dataset> derived_;
  uint64_t updates_ = 0;
};

}  // namespace quadraft::sim::answers

#endif  // QUADRAFT_SIM_ANSWERS_TRIAL_H_
