// The enrolled sessions that one leadership of a shard may serve as guests
// (docs/adr/0063-enrolled-sessions.md). node/update/enrolments.h fills it.
//
// The table is in memory only, so a new leader, and the leader of a shard after a split or a merge,
// asks the homes again. Dropping an enrolment is always safe for the same reason.
#ifndef QUADRAFT_NODE_TXN_ENROLMENT_TABLE_H_
#define QUADRAFT_NODE_TXN_ENROLMENT_TABLE_H_

#include <map>
#include <memory>
#include <optional>

#include "core/env/env.h"
#include "core/txn/session_table.h"

namespace quadraft::node {

struct EnrolmentTable {
  struct Enrolment {
    // A request to the home is under way.
    bool is_asking = false;
    // This has the session's row from the home's last answer. After a change of the partitioner,
    // only that row has the outcomes of earlier updates.
    std::optional<txn::SessionTable> home;
    MonotonicTime renew_at;
  };

  // Returns true if the leader may propose the update in this turn of the loop.
  bool Admits(const txn::SessionCommand& update) const {
    if (update.kind != txn::SessionCommand::Kind::kGuestUpdate) return true;
    const auto found = sessions.find(update.session);
    return found != sessions.end() && found->second->home &&
           !found->second->home->KnownAnswer(update, LogIndex());
  }

  // An answer of the home goes to the object for which it was asked. It therefore has no effect if
  // the session was erased here in the meantime.
  std::map<txn::SessionId, std::shared_ptr<Enrolment>> sessions;
  // The search for guests whose sessions have ended goes on after this number.
  LogIndex swept;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_ENROLMENT_TABLE_H_
