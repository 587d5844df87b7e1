// What an account of the workload `rights` may do, over time: by the plain definition of roles and
// grants, and by what its admin was told.
//
//   RightsOverTime rights({.role = "none"}, now);
//   // Never ended: its outcome is unknown.
//   rights.Begin({.role = "reader"}, now);  ...  rights.End(/*done=*/true, now);
//   if (!rights.Maybe(auth::kRead, "urn:g", begin, end)) ...  // At no moment of that read.
//
// While a change is under way both what was and what will be may be in force, each at any moment of
// it.
#ifndef QUADRAFT_SIM_WORKLOADS_RIGHTS_MODEL_H_
#define QUADRAFT_SIM_WORKLOADS_RIGHTS_MODEL_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/auth/grants.h"
#include "core/env/time.h"

namespace quadraft::sim {

struct HeldRights {
  // Or "reader", "writer", "admin"; "gone": the account or its token was removed.
  std::string role = "none";
  std::vector<auth::Grant> grants;
  // The purpose that the account's requests state.
  std::string purpose = {};

  bool May(auth::Action action, std::string_view graph) const;
};

class RightsOverTime {
 public:
  RightsOverTime(HeldRights held, Duration since)
      : eras_{{std::move(held), since, Duration::max()}} {}

  void Begin(HeldRights after, Duration now);
  void End(bool done, Duration now);  // Not done: nothing has changed.
  // From `now` on, only the last `count` rights that Begin was given may be in force.
  void KeepLast(size_t count, Duration now);

  // The latest, or what it will be.
  const HeldRights& now() const { return eras_.back().held; }

  // At some moment from `begin` to `end`; at every one.
  bool Maybe(auth::Action action, std::string_view graph, Duration begin, Duration end) const;
  bool Always(auth::Action action, std::string_view graph, Duration begin, Duration end) const;
  // The last moment of these at which it may; `begin` when there is none.
  Duration LastMaybe(auth::Action action, std::string_view graph, Duration begin,
                     Duration end) const;

 private:
  struct Era {
    HeldRights held;
    Duration from, until;
    bool Touches(Duration begin, Duration end) const { return from <= end && until >= begin; }
  };
  std::vector<Era> eras_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_WORKLOADS_RIGHTS_MODEL_H_
