// Takes a node out of service for a while (`quadraft node drain`). A draining node reports that it
// is not ready, and keeps handing over every leadership that it has. It still serves the requests
// that reach it.
#ifndef QUADRAFT_NODE_CLUSTER_DRAINING_H_
#define QUADRAFT_NODE_CLUSTER_DRAINING_H_

#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"

namespace quadraft::node {

class Draining {
 public:
  Draining(Env& env, replica::ReplicaHost& replicas, TaskScope& tasks)
      : env_(env), replicas_(replicas), tasks_(tasks) {}

  void Begin();
  void End() { on_ = false; }
  bool on() const { return on_; }
  // Returns JSON like {"draining": true, "leads": 1, "waits_for": "no other node can lead now"}.
  // The last member is present only when it applies.
  std::string Json() const;

  struct Leaderships {
    // The groups that the node leads, and those of them that no other node can lead now.
    uint64_t all = 0, without_successor = 0;
  };
  Leaderships CountLeaderships() const;

 private:
  Task<void> HandOverAll();

  Env& env_;
  replica::ReplicaHost& replicas_;
  TaskScope& tasks_;
  bool on_ = false;
  // True while HandOverAll is running.
  bool runs_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_DRAINING_H_
