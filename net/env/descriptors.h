// How the descriptors that a process may have (RLIMIT_NOFILE) are shared. A node that cannot open a
// file ends: the log has its segments, LevelDB keeps every table open. So clients get no more than
// half, and nothing of the last quarter while an idle one can go instead.
//
//   DescriptorShares shares = ShareDescriptors();
//   if (fd.get() >= shares.streams_below) ...   // Linux gives the lowest free number: those above
//   are for files and other nodes.
//
// Internal to net/env.
#ifndef QUADRAFT_NET_ENV_DESCRIPTORS_H_
#define QUADRAFT_NET_ENV_DESCRIPTORS_H_

#include <cstddef>
#include <limits>

namespace quadraft::net {

struct DescriptorShares {
  int limit = std::numeric_limits<int>::max();
  size_t clients_max = std::numeric_limits<size_t>::max();
  // When all numbers below this are taken, a new client takes the place of an idle one.
  int crowded_from = std::numeric_limits<int>::max();
  // No client has this number or a higher one.
  int streams_below = std::numeric_limits<int>::max();

  static DescriptorShares Of(int limit);
};

// Raises the soft limit to the hard one first: the usual 1024 is for programs that select().
DescriptorShares ShareDescriptors();

// No free number is below `number`.
bool AllTakenBelow(int number);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_DESCRIPTORS_H_
