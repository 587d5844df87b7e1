// The JSON in which clients see definitions, sagas and triggers.
#ifndef QUADRAFT_NODE_SAGA_PAGES_H_
#define QUADRAFT_NODE_SAGA_PAGES_H_

#include <string>
#include <vector>

#include "node/saga/catalog.h"
#include "node/saga/commands.h"

namespace quadraft::node::saga {

std::string DefinitionJson(const DefinitionVersion& defined);
// Parameters and error messages can hold data, so they are shown only `with_data`.
std::string SagaJson(const SagaState& state, bool with_data, bool paused);
std::string PageJson(const Page& page, const std::vector<DefinitionVersion>& definitions,
                     bool paused);
// Lists the triggers that `by` owns, or all of them for an operator.
std::string TriggersJson(const FeatureContext& context, Catalog& catalog, const User& by,
                         std::string_view dataset = {});
std::string TriggerJson(const TriggerRecord& trigger, const FeatureContext& context,
                        Catalog& catalog);

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_PAGES_H_
