// The breadth-first search that all models of this folder share.
//
//   ExploreResult result = SearchModel<World>(scope, limits);
//
// A model is constructed from its scope, and has the members Event, Initial, Successors, Print,
// Stuck and ForgetShared that world.h describes.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_SEARCH_H_
#define QUADRAFT_CORE_TXN_EXPLORER_SEARCH_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/txn/explorer/explorer.h"

namespace quadraft::txn {

// Says how a state was first reached.
struct SearchCause {
  // States are numbered in the order in which they were found.
  uint32_t parent;
  // This is the position among the successors of that state.
  uint32_t event;
};

// Replays the events that lead to a state and one more, and returns their descriptions.
template <typename Model, typename Description>
std::vector<std::string> Retrace(const Description& scope, const std::vector<SearchCause>& causes,
                                 uint32_t last, uint32_t last_event) {
  std::vector<uint32_t> events = {last_event};
  for (uint32_t i = last; i != 0; i = causes[i].parent) events.push_back(causes[i].event);
  std::reverse(events.begin(), events.end());
  Model world(scope);
  auto state = world.Initial();
  std::vector<std::string> trace;
  for (const uint32_t event : events) {
    uint32_t at = 0;
    decltype(state) next;
    world.Successors(state, true, [&](typename Model::Event&& candidate) {
      if (at++ != event) return;
      trace.push_back(std::move(candidate.text));
      next = std::move(candidate.next);
    });
    state = std::move(next);
  }
  return trace;
}

template <typename Model, typename Description>
ExploreResult SearchModel(const Description& scope, const ExploreLimits& limits) {
  Model world(scope);
  std::vector<std::pair<decltype(world.Initial()), uint32_t>> level, next;
  std::vector<SearchCause> causes = {{0, 0}};
  absl::flat_hash_set<uint64_t> seen;
  level.emplace_back(world.Initial(), 0);
  seen.insert(Model::Print(level[0].first).low);
  ExploreResult result;
  while (!level.empty() && seen.size() < limits.states_max) {
    for (auto& [state, number] : level) {
      uint32_t event = 0;
      world.Successors(state, false, [&, from = number](typename Model::Event&& found) {
        const uint32_t this_event = event++;
        if (!result.violation.empty()) return;
        if (!found.violation.empty()) {
          result.violation = std::move(found.violation);
          result.trace = Retrace<Model>(scope, causes, from, this_event);
        } else if (seen.insert(found.print.low).second) {
          next.emplace_back(std::move(found.next), static_cast<uint32_t>(causes.size()));
          causes.push_back({from, this_event});
        }
      });
      if (event == 0 && result.violation.empty()) {
        result.violation = world.Stuck(state);
        if (!result.violation.empty() && number != 0)
          result.trace = Retrace<Model>(scope, causes, causes[number].parent, causes[number].event);
      }
      if (!result.violation.empty()) break;
      state = {};
    }
    result.states = seen.size();
    if (!result.violation.empty()) return result;
    level = std::exchange(next, {});
    world.ForgetShared();
    ++result.depth;
  }
  result.whole = level.empty();
  return result;
}

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_SEARCH_H_
