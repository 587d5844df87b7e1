// Lets an operator reach every member through any one: its running and slow queries, its log, and
// its draining. Use it on the event loop only.
#ifndef QUADRAFT_NODE_OPERATIONS_REMOTE_CONTROL_H_
#define QUADRAFT_NODE_OPERATIONS_REMOTE_CONTROL_H_

#include <cstdint>
#include <string>

#include "node/operations/member_calls.h"

namespace quadraft::node {

class RemoteControl {
 public:
  // A list has at most so many queries, and says how many it omits.
  static constexpr uint32_t kQueriesDefault = 100, kQueriesMax = 1000;

  RemoteControl(const OperationsContext& context, MemberCalls& calls);

  // Returns the JSON of the schema ClusterQueries, with the longest query first. `kind` is
  // RUNNING_QUERIES or SLOW_QUERIES.
  Task<StatusOr<std::string>> ListQueries(MemberCalls::Request::Kind kind, uint32_t limit,
                                          bool reads_all);

 private:
  MemberCalls::Reply OwnQueries(const MemberCalls::Request& request) const;
  MemberCalls::Reply Drain(const MemberCalls::Request& request) const;
  Task<MemberCalls::Reply> CheckDrain() const;

  const OperationsContext& context_;
  MemberCalls& calls_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_REMOTE_CONTROL_H_
