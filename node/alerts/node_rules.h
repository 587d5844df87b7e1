// Recognises the rules that each node can evaluate over its own samples.
#ifndef QUADRAFT_NODE_ALERTS_NODE_RULES_H_
#define QUADRAFT_NODE_ALERTS_NODE_RULES_H_

#include "core/promql/expr.h"

namespace quadraft::alerts {

// Returns true if the result over the samples of all nodes is always the union of the results over
// the samples of each node. It returns false in case of doubt.
bool IsNodeRule(const promql::Expr& expr);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_NODE_RULES_H_
