// How far a GraphState is in handing its data to other groups, by Grow or by a cut (cut_record.h).
// This class judges the entries Grow, Freeze and Thaw, and says when the state takes no writes.
// graph_growth.cc and state_cut.cc move the data. Use it on the loop only.
#ifndef QUADRAFT_STORE_STATE_HAND_OVER_H_
#define QUADRAFT_STORE_STATE_HAND_OVER_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "store/state/content_history.h"
#include "store/state/cut_record.h"
#include "store/state/import.h"
#include "store/state/side_tables.h"
#include "store/state/version_retention.h"

namespace quadraft::store {

// The entry that creates this record is called Grow. It hands the state's quads and their side
// tables to another group, the heir, and leaves only the records. The proposer's value is the
// heir's number in decimal, or "0" for no heir. The state stores "<heir> <index of the entry>".
inline constexpr std::string_view kGrownRecord = "placement/grown";

struct Growth {
  LogIndex index;  // The index of Grow, at which the heir's state begins.
  GroupId heir;    // Zero if there is none.
  friend bool operator==(const Growth&, const Growth&) = default;
};

// What the source of a cut has only in memory, and keeps for a target until that is opened.
struct Bequest {
  SpaceId space = 0;  // The target's.
  // The target's retired spaces, without their runs.
  RetiredSpaces retired;
  ContentHistory content, internal_content;
  Duration versions_kept{};
};

class HandOver {
 public:
  struct GrowPlan {
    // It is zero if there is none.
    GroupId heir;
    // The tables that the group has afterwards.
    SideTables kept;
  };

  // The references are members of the state that owns this object.
  HandOver(KvStore& kv, GroupId group, const GraphMeta& meta, const Status& failed)
      : kv_(kv), group_(group), meta_(meta), failed_(failed) {}
  HandOver(const HandOver&) = delete;
  HandOver& operator=(const HandOver&) = delete;

  // Sets growth() and frozen() from records that were loaded or installed. Returns DataLoss if
  // kCutRecord is malformed.
  Status Read(const txn::RecordTable& records);
  const std::optional<Growth>& growth() const { return growth_; }
  const std::optional<Frozen>& frozen() const { return cut_.frozen; }
  // Says how far the state is in taking its data from other groups. Read sets this too.
  const ImportProgress& imports() const { return imports_; }
  // Returns true if the state is frozen or has grown. RefusalOfWrites is then a write's result.
  bool RefusesWrites() const;
  Status RefusalOfWrites() const;

  // Applies Freeze or Thaw. An error is the entry's result, and nothing has changed then.
  Status ApplyCut(const std::vector<txn::RecordChange>& changes, SideTables* tables);
  void Bequeath(GroupId target, Bequest bequest) { bequests_[target] = std::move(bequest); }
  // Removes what was left to `target`, and returns it if it was meant for `space`.
  std::optional<Bequest> TakeBequest(GroupId target, SpaceId space);
  void DropBequests() { bequests_.clear(); }

  // Returns true if the entry may be Grow, which needs all earlier entries in the store.
  bool MayGrow(const raft::Entry& entry) const;
  // Judges the entry that is being applied, whose `changes` name kGrownRecord.
  // An error is its result.
  StatusOr<GrowPlan> PlanGrow(std::vector<txn::RecordChange> changes,
                              const SideTables& tables) const;
  // These two enclose the write of Grow, and waits() is true until that is durable. Only if it has
  // to wait for disk space, `synced` is called later with the outcome.
  void BeginWrite() { waits_ = true; }
  void EndWrite(std::function<void(const Status&)> synced);
  bool waits() const { return waits_; }

 private:
  void ReadGrowth(const txn::RecordTable& records);
  Status CheckFreeze(const Frozen& wanted, const SideTables& tables) const;
  Status CheckNeedsNoHeir(const SideTables& tables) const;
  void AwaitSync(std::function<void(const Status&)> synced);

  KvStore& kv_;
  const GroupId group_;
  const GraphMeta& meta_;
  const Status& failed_;
  std::optional<Growth> growth_;
  bool waits_ = false;
  CutRecord cut_;
  ImportProgress imports_;
  std::map<GroupId, Bequest> bequests_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_HAND_OVER_H_
