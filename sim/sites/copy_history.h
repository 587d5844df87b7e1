// The input of the convergence checker: what the copies of one mergeable graph held after each of
// their transactions, and which edits those were. All times are those of the world.
#ifndef QUADRAFT_SIM_SITES_COPY_HISTORY_H_
#define QUADRAFT_SIM_SITES_COPY_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/sites/edit.h"

namespace quadraft::sim::sites {

struct StoredDot {
  Fact fact;
  uint64_t site = 0, timestamp = 0, wall_us = 0;
  friend auto operator<=>(const StoredDot&, const StoredDot&) = default;
};

// A version vector maps the first leaf of each range to the timestamp of each site.
using VectorEntries = std::map<uint64_t, uint64_t>;
using StoredVector = std::map<uint32_t, VectorEntries>;

struct CopyState {
  uint64_t timestamp = 0;
  Duration committed{0};
  // The edits of this graph if the transaction was a client's update, and when that was sent.
  std::vector<Edit> edits = {};
  Duration sent{0};
  std::set<Fact> shown = {};
  std::set<StoredDot> dots = {};
  StoredVector vector = {{0, {}}};
  // These name the erasures that the site has performed.
  std::set<std::string> erasures = {};
  // If the transaction has performed another site's erasure, this is the timestamp of its arrival.
  std::optional<uint64_t> erasure_arrived = std::nullopt;
};

// How a site came by its first data.
enum class Descent : uint8_t {
  kEmpty,
  kRestored,
  // It has a folder of another site or of its own past, and must stop before any dot moves, as
  // after a recovery.
  kStopped,
  // It has such a folder, and every other site has since heard of a later write of the original.
  // It must stop too, but a round that was read before that write was known may still reach it.
  kOutdated,
  // It has such a folder, and may exchange dots before any site notices.
  kTwin,
};

struct CopyPosition {
  size_t copy = 0, state = 0;
};

// A copy begins when a site creates, joins or rejoins the graph, or starts from a backup or from a
// copied folder. It ends when the site begins to remove it, or is given up.
struct CopyHistory {
  std::string label;
  uint64_t name = 0;
  // The site's wall clock when the world began.
  int64_t wall_start_us = 0;
  Descent descent = Descent::kEmpty;
  // The state that the backup or the folder was taken from.
  std::optional<CopyPosition> origin = std::nullopt;
  // A twin has the folder that this site had at that time.
  std::optional<Duration> twinned = std::nullopt;
  // They are in the order of their timestamps, and there is at least one.
  std::vector<CopyState> states = {};
};

// A round has completed that began after the sender's state, and ended by the receiver's.
struct Delivery {
  CopyPosition sender, receiver;
};

}  // namespace quadraft::sim::sites

#endif  // QUADRAFT_SIM_SITES_COPY_HISTORY_H_
