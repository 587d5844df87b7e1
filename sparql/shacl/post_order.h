// A depth-first search without recursion, for the references between shapes and between nodes.
#ifndef QUADRAFT_SPARQL_SHACL_POST_ORDER_H_
#define QUADRAFT_SPARQL_SHACL_POST_ORDER_H_

#include <cstdint>
#include <utility>
#include <vector>

namespace quadraft::sparql::shacl {

using Successors = std::vector<std::vector<uint32_t>>;

// Returns all vertices. Each comes after its successors, except those that lead back to it.
inline std::vector<uint32_t> PostOrder(const Successors& successors) {
  std::vector<uint32_t> order;
  std::vector<bool> seen(successors.size());
  std::vector<std::pair<uint32_t, size_t>> stack;
  for (uint32_t root = 0; root < successors.size(); ++root) {
    if (!seen[root]) stack.emplace_back(root, 0);
    seen[root] = true;
    while (!stack.empty()) {
      auto& [vertex, next] = stack.back();
      if (next == successors[vertex].size()) {
        order.push_back(vertex);
        stack.pop_back();
      } else if (const uint32_t successor = successors[vertex][next++]; !seen[successor]) {
        seen[successor] = true;
        stack.emplace_back(successor, 0);
      }
    }
  }
  return order;
}

inline Successors Reversed(const Successors& successors) {
  Successors reversed(successors.size());
  for (uint32_t vertex = 0; vertex < successors.size(); ++vertex) {
    for (const uint32_t successor : successors[vertex]) reversed[successor].push_back(vertex);
  }
  return reversed;
}

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_POST_ORDER_H_
