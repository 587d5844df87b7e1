// Asks all members for their signs and diagnoses them, for GET /doctor (docs/doctor.md).
//
// Every member calls its peers for this, so one examination runs at a time, and its result serves
// all clients for a while. Use it on the event loop only.
#ifndef QUADRAFT_NODE_OPERATIONS_DOCTOR_H_
#define QUADRAFT_NODE_OPERATIONS_DOCTOR_H_

#include <string>

#include "node/base/signal.h"
#include "node/operations/member_calls.h"

namespace quadraft::node {

class Doctor {
 public:
  // A member has this long for its signs, which includes the calls to its peers.
  static constexpr Duration kTimeout = seconds(5);
  // A result is shared for this long for each call between two members, and at least kSharedFor.
  static constexpr Duration kSharedForEachCall = milliseconds(2), kSharedFor = seconds(1);

  Doctor(const OperationsContext& context, MemberCalls& calls, Keys& keys)
      : context_(context), calls_(calls), keys_(keys), examined_(context.env) {}

  // Returns the JSON of the schema Diagnosis.
  Task<StatusOr<std::string>> Page();

 private:
  Task<StatusOr<std::string>> Examine();

  const OperationsContext& context_;
  MemberCalls& calls_;
  Keys& keys_;
  bool examining_ = false;
  Signal examined_;
  StatusOr<std::string> result_ = std::string();
  MonotonicTime shared_until_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_DOCTOR_H_
