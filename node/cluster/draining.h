// A node that an operator takes out of service for a while (`quadraft node drain`): it says that it is not ready, and hands over whatever
// it leads, again and again. What reaches it is served all the same.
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
  // {"draining": true, "leads": 1, "waits_for": "no other node can lead now"}; the last only when it is so.
  std::string Json() const;

 private:
  Task<void> HandOverAll();

  Env& env_;
  replica::ReplicaHost& replicas_;
  TaskScope& tasks_;
  bool on_ = false;
  bool runs_ = false;  // HandOverAll.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_DRAINING_H_
