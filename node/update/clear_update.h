// Updates that begin by emptying graphs and go on with plain data: DROP, CLEAR and DELETE WHERE { ?s ?p ?o } alone, PUT of a graph. The
// state does that where the entry is applied (core/txn/clear.h), so no leader reads the graph, and the log does not get it a second time.
#ifndef QUADRAFT_NODE_UPDATE_CLEAR_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_CLEAR_UPDATE_H_

#include <optional>

#include "core/base/status.h"
#include "core/env/disk_room.h"
#include "core/txn/clear.h"
#include "sparql/algebra/algebra.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

// This bounds what is emptied or what is left, whichever is less, unless Change::clears_any_size is set. Programs before
// kFormatsWithStagedClears keep some 250 bytes in memory for each quad that they delete.
inline constexpr uint64_t kClearedQuadsMax = 4'000'000;
inline constexpr uint32_t kFormatsWithStagedClears = 17;

// Takes that beginning off the update; nullopt: it is none of these.
std::optional<txn::GraphClear> TakeClear(sparql::Update* update);
// Returns the graphs that the first operation empties, whatever follows it.
std::optional<txn::GraphClear> LeadingClear(const sparql::Update& update);
// Returns true if that beginning empties one mergeable graph. Its dots must go too, so the update has to read the graph.
bool EmptiesMergeableGraph(const sparql::Update& update);
// InvalidArgument: both are more than kClearedQuadsMax.
Status CheckClear(const txn::GraphClear& clear, const store::GraphState& state);
// The same for a shard in which an update empties `quads` and leaves `others`.
Status CheckClear(uint64_t quads, uint64_t others);
// Recognizes their error, also after it has come from another node.
bool IsClearTooLarge(const Status& status);
// Returns the error for a full disk if `space` cannot take so many rows. An update that empties graphs writes one for each quad that
// goes or stays, whichever are fewer.
Status CheckRoomForClear(uint64_t rows, const DiskSpace& space);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_CLEAR_UPDATE_H_
