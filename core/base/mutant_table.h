// What the simulator knows of each planted bug beside its row (core/base/mutant.h).
#ifndef QUADRAFT_CORE_BASE_MUTANT_TABLE_H_
#define QUADRAFT_CORE_BASE_MUTANT_TABLE_H_

#include <string>
#include <string_view>
#include <vector>

namespace quadraft {

// Where the bug is hunted. The name must be in the table.
std::string_view ScenarioOfMutant(std::string_view name);
// The kinds of faults that its hunt uses; none: what each seed draws. For a schedule that the mixes of
// all kinds hold too rarely.
std::vector<std::string> FaultsOfMutant(std::string_view name);
// Of a bug whose scenario is "transactions": where the explorer finds it (core/txn/explorer/scope.h). Each of them is to. Of others: none.
std::vector<std::string> ScopesOfMutant(std::string_view name);
// Returns the label of the directed test that kills a bug which seeds find too rarely. It is empty
// for all other bugs.
std::string_view TestOfMutant(std::string_view name);

}  // namespace quadraft

#endif  // QUADRAFT_CORE_BASE_MUTANT_TABLE_H_
