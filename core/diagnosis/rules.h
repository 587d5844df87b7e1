// The rules of Diagnose, one for each cause. A rule returns a finding
// without evidence if it finds nothing. This is internal to core/diagnosis.
#ifndef QUADRAFT_CORE_DIAGNOSIS_RULES_H_
#define QUADRAFT_CORE_DIAGNOSIS_RULES_H_

#include "core/diagnosis/diagnosis.h"
#include "core/diagnosis/texts.h"

namespace quadraft::diagnosis {

// These judge what the nodes say about each other (peer_rules.cc).
Finding FindSilentNodes(const ClusterSigns& signs);
Finding FindCutLinks(const ClusterSigns& signs);
Finding FindSkewedClocks(const ClusterSigns& signs);
Finding FindHotShard(const ClusterSigns& signs);
Finding FindUnavailableData(const ClusterSigns& signs);
Finding FindDegradation(const ClusterSigns& signs);
Finding FindTooFewVoters(const ClusterSigns& signs);

// These judge each node by itself (node_rules.cc).
Finding FindFullDisks(const ClusterSigns& signs);
Finding FindFillingDisks(const ClusterSigns& signs);
Finding FindUnenforcedShapes(const ClusterSigns& signs);
Finding FindSlowDisks(const ClusterSigns& signs);
Finding FindRunawayQueries(const ClusterSigns& signs);
Finding FindLowMemory(const ClusterSigns& signs);
Finding FindBusyProcessors(const ClusterSigns& signs);
Finding FindSurges(const ClusterSigns& signs);
Finding FindElections(const ClusterSigns& signs);
Finding FindErrors(const ClusterSigns& signs);
Finding FindSlowRequests(const ClusterSigns& signs);
Finding FindStalledJobs(const ClusterSigns& signs);
Finding FindStoppedFeatures(const ClusterSigns& signs);
Finding FindFailingMasterKeys(const ClusterSigns& signs);

}  // namespace quadraft::diagnosis

#endif  // QUADRAFT_CORE_DIAGNOSIS_RULES_H_
