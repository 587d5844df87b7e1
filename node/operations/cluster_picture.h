// What one node knows of its cluster at one moment, and the events between two such moments.
#ifndef QUADRAFT_NODE_OPERATIONS_CLUSTER_PICTURE_H_
#define QUADRAFT_NODE_OPERATIONS_CLUSTER_PICTURE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/placement/directory.h"
#include "node/operations/context.h"

namespace quadraft::node {

struct ClusterPicture {
  // This is zero while no leader is known.
  NodeId leader;
  // Each member's role in words, such as "a voter".
  std::map<NodeId, std::string_view> members;
  std::map<NodeId, std::string> addresses;
  placement::Directory directory;
  // The encoded values of the settings that hold for the whole cluster.
  std::map<std::string, std::string> settings;
  // The names of the alerts that fire, each with its instance if it has one.
  std::set<std::string> alerts;
  uint32_t formats = 0;
  std::string last_backup;
  bool restoring = false;
};

ClusterPicture PictureOf(const OperationsContext& context);

struct ClusterChange {
  std::string_view kind;
  // This is a whole sentence. It never has a value that a user has written.
  std::string text;
};
std::vector<ClusterChange> ChangesBetween(const ClusterPicture& before,
                                          const ClusterPicture& after);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_CLUSTER_PICTURE_H_
