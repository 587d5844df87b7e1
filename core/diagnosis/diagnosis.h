// Names the likely causes of what is unusual in a cluster, from what each node says about itself.
// The rules are fixed, and only the baselines are learned (docs/doctor.md). The function is pure.
//
//   const std::vector<Finding> findings = Diagnose({.nodes = signs, .silent = {NodeId{3}}});
#ifndef QUADRAFT_CORE_DIAGNOSIS_DIAGNOSIS_H_
#define QUADRAFT_CORE_DIAGNOSIS_DIAGNOSIS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/proto/operations.pb.h"

namespace quadraft::diagnosis {

// A cause can explain the later ones, so findings are listed in this order. Those from
// kUnavailable to kSlowRequests are symptoms, which are named by themselves only when no cause is
// known. The next two are dangers, which have no symptom until a node stops. kDegraded is a
// symptom again. The last four are always named, because they may have causes of their own.
enum class Cause : uint8_t {
  kSilentNode,
  kFullDisk,
  kCutLink,
  kSlowDisk,
  kRunawayQuery,
  kSkewedClock,
  kHotShard,
  kLowMemory,
  kUnavailable,
  kBusyProcessor,
  kSurge,
  kElections,
  kErrors,
  kSlowRequests,
  kFailingMasterKey,
  kTooFewVoters,
  kDegraded,
  kStoppedFeature,
  kStalledJob,
  kFillingDisk,
  kUnenforcedShapes,
};
// Returns the name by which programs know a cause, such as "slow-disk".
std::string_view NameOf(Cause cause);

struct Finding {
  Cause cause = Cause::kSilentNode;
  // The nodes that it concerns, ascending.
  std::vector<NodeId> nodes;
  // This is zero unless the cause is a hot shard.
  ShardId shard;
  // These are whole sentences.
  std::string what;
  std::vector<std::string> evidence;
  std::string advice;
  // The next command, for a shell.
  std::string command;
};

// Work that does not go on by itself. Both fields are as in Finding.
struct StoppedFeature {
  std::string evidence, command;
};

struct ClusterSigns {
  std::map<NodeId, proto::NodeSigns> nodes;
  // The members that have not answered the node that asks.
  std::set<NodeId> silent;
  bool can_split = false;
  // These two are what the node that asks knows of the cluster.
  bool has_leader = true;
  uint64_t lost_shards = 0;
  // A shard with more requests a second is hot even if that is usual. Zero turns this off.
  double hot_load = 0;
  // The nodes that could not start again, each with the error of its key provider.
  std::map<NodeId, std::string> failing_master_keys = {};
  // The learners without whose votes the cluster tolerates no failure.
  std::vector<NodeId> learners_to_promote = {};
  uint64_t under_replicated_shards = 0;
  // `backup restore --into` has closed the cluster.
  bool restoring = false;
  std::vector<StoppedFeature> stopped = {};
  // The forecast for each node whose disk runs out at all.
  std::map<NodeId, double> seconds_until_full = {};
  // For each dataset by name, this describes a part of its SHACL shapes that the cluster ignores.
  std::map<std::string, std::string> unenforced_shapes = {};
};

// A finding lists at most so many pieces of evidence, and then says how many it leaves out.
inline constexpr size_t kEvidenceMax = 8;

// Returns at most one finding for each cause, with the likeliest root cause first.
std::vector<Finding> Diagnose(const ClusterSigns& signs);

}  // namespace quadraft::diagnosis

#endif  // QUADRAFT_CORE_DIAGNOSIS_DIAGNOSIS_H_
