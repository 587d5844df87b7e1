// Says who makes a commit, and thereby which rules of the write path do not apply to it.
//
//   commit.set_origin(Origin::kCluster);
//   if (ExemptionsOf(commit.origin()).room) ...
#ifndef QUADRAFT_NODE_UPDATE_ORIGIN_H_
#define QUADRAFT_NODE_UPDATE_ORIGIN_H_

#include <cstdint>

namespace quadraft::node {

// Nothing that a client sends may choose another origin than kUser. All others name graphs as they
// are stored, in whichever dataset.
enum class Origin : uint8_t {
  // A client, or background work on behalf of a user.
  kUser,
  // The cluster keeps its own state, or erases. Shapes may refuse an erasure, because an operator
  // must decide between the two promises.
  kCluster,
  // The operator has decided for the erasure.
  kForcedErasure,
  // A site removes its own copy of a mergeable graph, which must not reach other sites.
  kLeavingSite,
  // The sweeper deletes the quads of a dropped dataset.
  kDroppedDataset,
};

struct Exemptions {
  // The commit needs no user, and may name reserved graphs.
  bool rights = false;
  // A nearly full disk does not refuse it, since it may be what frees the disk.
  bool room = false;
  // Its writes to mergeable graphs are done as they stand.
  bool dots = false;
  // It may leave violations of shapes. A change of the shapes themselves is still announced.
  bool violations = false;
  // It does not look at shapes at all.
  bool shapes = false;
};

constexpr Exemptions ExemptionsOf(Origin origin) {
  switch (origin) {
    case Origin::kUser:
      break;
    case Origin::kCluster:
      return {.rights = true, .room = true};
    case Origin::kForcedErasure:
      return {.rights = true, .room = true, .violations = true};
    case Origin::kLeavingSite:
      return {.rights = true, .room = true, .dots = true};
    case Origin::kDroppedDataset:
      return {.rights = true, .room = true, .dots = true, .violations = true, .shapes = true};
  }
  return {};
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_ORIGIN_H_
