// Draws the queries and updates of `everything`. All features use the same few subjects and graphs,
// so that they meet.
#ifndef QUADRAFT_SIM_EVERYTHING_REQUESTS_H_
#define QUADRAFT_SIM_EVERYTHING_REQUESTS_H_

#include <string>
#include <string_view>

#include "core/env/random.h"
#include "sim/everything/model.h"

namespace quadraft::sim::everything {

// The first is the default graph, and a ledger covers the next two.
inline constexpr std::string_view kGraphs[] = {"", "urn:books:0", "urn:books:1", "urn:e:notes"};
inline constexpr std::string_view kMergeableGraph = "urn:quadraft:merge:stock";
// A mergeable graph drops the deletion of a missing quad, so an update of it inserts its mark, with
// this predicate.
inline constexpr std::string_view kInsertedMark = "urn:e:mark";
// A trigger watches the first of these predicates, and its sagas count themselves with the second.
inline constexpr std::string_view kCount = "urn:e:count", kSagaTotal = "urn:e:total";
// Only batched updates insert quads with this predicate.
inline constexpr std::string_view kCopy = "urn:e:copy";

// No compression hides the end of this subject, for which the disks are searched after its erasure.
inline constexpr std::string_view kRareText = "Zq7xW9kPv3Lm", kRareSubject = "urn:e:Zq7xW9kPv3Lm";

struct Update {
  Text text;
  // A user's update writes only to this graph. Its mark has this graph and this subject.
  std::string graph, subject;
};

std::string DrawSubject(Random& random);
std::string DrawGraph(Random& random);
std::string DrawNamedGraph(Random& random);

Update DrawPlainData(const std::string& graph, Random& random);
Update DrawUpdate(const std::string& graph, Random& random);
Update DrawMergeableUpdate(uint64_t mark, Random& random);
// Raises a counter, and writes subjects that mostly lie in other shards.
// With `sets_value` it also adds a value, which the shapes may refuse.
Update Increment(const std::string& graph, bool sets_value = false);
// Only the admin sends these three. The first also deletes what would violate the shapes.
Update StoreShapes();
Update DropShapes();
Update DropAll();
// Returns the update's text with a deletion that tells History which version it is in.
// The deletion for kNoMark is no mark.
std::string WithMark(const Update& update, uint64_t id);
inline constexpr uint64_t kNoMark = UINT64_MAX;
// These return the JSON of definitions. The idle saga has a step that changes nothing.
std::string CountingTrigger();
std::string CountingSaga();
std::string IdleSaga();
std::string MergeableDefinition();

Text DrawQuery(Random& random);
Text QueryOfAllQuads();
Text QueryOfInstances(const std::string& graph);
Text DrawSearch(Random& random);

}  // namespace quadraft::sim::everything

#endif  // QUADRAFT_SIM_EVERYTHING_REQUESTS_H_
