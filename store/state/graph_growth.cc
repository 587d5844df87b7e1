// How the states of a store come and go: Grow (kGrownRecord), Clear, Remove and GroupsIn.
//
// A space belongs to the group whose key names it, so Grow moves quads by writing two keys. First
// everything before the entry is folded. Then one batch gives the old space and the markers of its
// runs to the heir, and gives this group a new space with the records. A crash leaves either the
// state before the entry, which the log repeats, or both new states.
#include <utility>

#include "store/state/graph_state.h"
#include "store/state/term_collector.h"

namespace quadraft::store {

StatusOr<std::vector<GroupId>> GraphState::GroupsIn(const KvStore& kv) {
  std::vector<GroupId> groups;
  const std::string prefix(1, kGroupKind);
  const auto it = kv.NewIterator();
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    if (it->key().size() != 1 + sizeof(uint64_t)) return DataLoss("group state: malformed key");
    groups.emplace_back(__builtin_bswap64(LoadFixed<uint64_t>(it->key().data() + 1)));
  }
  QR_RETURN_IF_ERROR(it->status());
  return groups;
}

Status GraphState::Clear() {
  QR_RETURN_IF_ERROR(failed_);
  auto index = AbandonWork();
  QR_RETURN_IF_ERROR(failed_ = index.status());
  GraphMeta empty;
  empty.space = (*index)->space();
  retention_.ResetHistory();
  KvBatch batch;
  QR_RETURN_IF_ERROR(
      InstallSpace(empty, *std::move(index), tables_.Emptied(), &batch, /*in_log=*/true));
  return kv_.Sync();
}

// The markers go to the dictionary's group, so nothing has to open this group again.
Status GraphState::Remove() {
  QR_RETURN_IF_ERROR(failed_);
  auto index = AbandonWork();
  QR_RETURN_IF_ERROR(failed_ = index.status());
  retention_.DropRetired();
  budget_.NoteDroppedRows(RowCountOf(*index_->runs()));
  KvBatch batch;
  batch.Delete(GroupKey(group_));
  batch.Delete(OpenPiecesKey(group_));
  batch.Put(OldSpaceKey(kDictionaryGroup, meta_.space), {});
  QR_RETURN_IF_ERROR(failed_ = sweeper_.HandAllTo(terms_->sweeper(), &batch));
  QR_RETURN_IF_ERROR(failed_ = kv_.Write(&batch, /*sync=*/false));
  terms_->sweeper().Add(meta_.space);
  fold_.reset();
  index_ = *std::move(index);
  TakeState({.space = index_->space()}, tables_.Emptied());
  budget_.DropSets();
  DetachCounters();
  budget_.Leave(this);
  failed_ = Unavailable("the replica of group ", group_, " has been removed from this node");
  return OkStatus();
}

// Gives up all that builds upon the present space, and returns a new one to take its place.
StatusOr<std::unique_ptr<QuadIndex>> GraphState::AbandonWork() {
  QR_RETURN_IF_ERROR(DropStaging());
  DropAhead();
  ForgetEarly();
  RestartCounters();
  begin_anew_ = false;
  return OpenNewSpace();
}

// All entries before Grow are in the store (MayGrow), and meta_ is at the index of Grow.
Status GraphState::Grow(GroupId heir, SideTables tables) {
  QR_ASSIGN_OR_RETURN(auto index, AbandonWork());
  GraphMeta meta;
  meta.applied_index = meta_.applied_index;
  meta.applied_term = meta_.applied_term;
  meta.configuration = meta_.configuration;
  meta.space = index->space();
  meta.horizon = newest();
  tables.Summarize(&meta);
  KvBatch batch;
  bool inherits = false;
  if (heir != GroupId{}) {
    QR_ASSIGN_OR_RETURN(inherits, MakeWayFor(heir, &batch));
  }
  hand_over_.BeginWrite();
  if (inherits) {
    QR_RETURN_IF_ERROR(PutHeir(heir, &batch));
    QR_RETURN_IF_ERROR(
        SwitchSpace(meta, std::move(index), std::move(tables), &batch, /*in_log=*/true));
  } else {
    QR_RETURN_IF_ERROR(
        InstallSpace(meta, std::move(index), std::move(tables), &batch, /*in_log=*/true));
  }
  hand_over_.EndWrite([this](const Status& synced) {
    failed_ = synced;
    NotifyChange();
  });
  return OkStatus();
}

// Returns false if the heir has the data already, from a snapshot of its own.
StatusOr<bool> GraphState::MakeWayFor(GroupId heir, KvBatch* batch) const {
  QR_ASSIGN_OR_RETURN(const std::optional<GraphMeta> stored, ReadGraphMeta(kv_, heir));
  if (!stored) return true;
  const GraphMeta& there = *stored;
  if (there.applied_index >= meta_.applied_index) return false;
  if (there.applied_index != LogIndex{} || budget_.IsOpen(heir)) {
    return Internal("entry ", meta_.applied_index, " hands the quads to group ", heir,
                    ", but that group is in use on this node, at index ", there.applied_index);
  }
  DisplaceState(heir, there, batch);
  return true;
}

Status GraphState::PutHeir(GroupId heir, KvBatch* batch) {
  GraphMeta meta = meta_;
  meta.horizon = horizon();
  tables_.OwnedBy(TableOwner::kBuckets).Summarize(&meta);
  // The rows of an unstamped state have log indexes as their timestamps.
  meta.transactions.last = newest();
  PutGraphMeta(heir, meta, batch);
  for (const SideTable* const table : tables_.all()) {
    if (table->traits().owner != TableOwner::kGroup) continue;
    for (const std::string& key : table->Keys(meta.space)) batch->Delete(key);
  }
  QR_RETURN_IF_ERROR(retention_.HandRetiredTo(heir, batch));
  // A merge that is under way ends with the index, and the heir sweeps what it has written.
  return sweeper_.HandOver(meta.space, heir, batch);
}

}  // namespace quadraft::store
