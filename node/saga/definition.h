// The definition of a saga: its steps, their order, and how each is done and undone.
//
//   {"steps": [
//     {"name": "reserve", "require": "ASK {...}", "do": {"update": "..."},
//      "undo": {"update": "..."}},
//     {"name": "charge", "after": ["reserve"], "do": {"post": "https://pay.example.org/charge"}}]}
#ifndef QUADRAFT_NODE_SAGA_DEFINITION_H_
#define QUADRAFT_NODE_SAGA_DEFINITION_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/env/time.h"
#include "node/saga/parameters.h"

namespace quadraft::node::saga {

// A definition must fit into one record of the cluster metadata.
inline constexpr size_t kDefinitionBytesMax = 60u << 10;
inline constexpr size_t kStepsMax = 64;
inline constexpr size_t kNameBytesMax = 64;
inline constexpr Duration kStepTimeoutDefault = seconds(30);
inline constexpr Duration kStepTimeoutMax = seconds(86'400);

struct Action {
  enum class Kind : uint8_t { kNone, kUpdate, kCall };
  Kind kind = Kind::kNone;
  // The update, or the URL.
  std::string text;
  // The variables that the text writes as $name. The action fails unless they are parameters.
  std::set<std::string> needs;
  // The variables that stand as a subject or a graph in a template, and those that stand as a
  // predicate. SPARQL silently drops a triple with the wrong kind of term in such a place.
  std::set<std::string> nodes, predicates;
};

struct Step {
  std::string name;
  // The positions of the steps that must be done before this one begins.
  std::vector<size_t> after;
  // An ASK query, or empty. The parameters that it needs are among those of `forward`.
  std::string require;
  Action forward, undo;
  Duration timeout = kStepTimeoutDefault;
};

struct Definition {
  // The steps do not wait for each other in a cycle.
  std::vector<Step> steps;
};

// Checks the name of a definition, a step or a trigger. `what` says which of them it is.
Status CheckName(std::string_view what, std::string_view name);

// Returns InvalidArgument, which names the step and the member, for all that is wrong with `json`.
StatusOr<Definition> ParseDefinition(std::string_view json);

// Returns InvalidArgument if `action` needs a parameter that is missing, or if a parameter cannot
// stand where the action writes it.
Status CheckNeeds(const Action& action, const Parameters& parameters);
// The same for every action of a saga that is about to start. It passes over the actions whose
// parameters may still come from the answer to an earlier call.
Status CheckNeedsAtStart(const Definition& definition, const Parameters& parameters);

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_DEFINITION_H_
