// What the engine can ask of a view that fetches quads from other nodes (sparql/gather), beyond the
// methods of ReadView. None of it changes an answer.
//
// A wrapper of such a view does not offer these methods. That matters for an update, which locks
// what it scans and so must not scan a whole predicate merely because it is at hand.
#ifndef QUADRAFT_SPARQL_EXEC_FETCHING_VIEW_H_
#define QUADRAFT_SPARQL_EXEC_FETCHING_VIEW_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "store/read/read_view.h"

namespace quadraft::sparql {

struct Pattern;

class FetchingView : public store::ReadView {
 public:
  // Returns null for any other view.
  static const FetchingView* Of(const store::ReadView& view) {
    return view.is_gathered() ? dynamic_cast<const FetchingView*>(&view) : nullptr;
  }

  bool is_gathered() const final { return true; }

  // Returns about how many rows a scan has, or nullopt if some of them have yet to be fetched.
  virtual StatusOr<std::optional<uint64_t>> EstimateIfFetched(
      const store::ScanSpec& spec) const = 0;
  // Returns how many patterns the current run has missed. A run with a miss does not count.
  virtual size_t misses() const = 0;
  // Says that the runs evaluate `pattern`, so that its quads can be fetched ahead of them. Each run
  // may repeat the call with the same object.
  virtual void Announce(const Pattern& pattern) const = 0;
  // Returns a view with the same ids that has only the quads of this node's own shards, and so is
  // the same in every run. It may return null.
  virtual std::shared_ptr<const store::ReadView> LocalPart() const { return nullptr; }
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_FETCHING_VIEW_H_
