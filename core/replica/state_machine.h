// The replicated state of one group, as core/replica drives it. store/state implements it over
// LevelDB.
//
// The machine is deterministic: the same entries give the same content digest and the same results
// on every replica. All calls are on the loop.
#ifndef QUADRAFT_CORE_REPLICA_STATE_MACHINE_H_
#define QUADRAFT_CORE_REPLICA_STATE_MACHINE_H_

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/raft/types.h"

namespace quadraft::replica {

// A consistent picture of the state at (index, term), read in chunks while later entries apply.
class SnapshotReader {
 public:
  virtual ~SnapshotReader() = default;
  virtual LogIndex index() const = 0;
  virtual RaftTerm term() const = 0;
  virtual raft::AppliedConfiguration configuration()
      const = 0;  // As StateMachine's, at that index.
  // There is nothing but these: for a witness.
  virtual bool mark() const { return false; }
  // The next chunk, of about `bytes_target`; empty at the end. Chunks mean the same on every node
  // (no local ids).
  virtual StatusOr<std::string> NextChunk(size_t bytes_target) = 0;
  // An estimate of how much of the snapshot NextChunk has returned, from 0 to 1. Zero: not known.
  virtual double share_read() const { return 0; }
  // If this is above zero, the caller waits so long and asks again before it reads the next chunk.
  virtual Duration Pause() { return Duration(0); }
  // Returns true while the chunks are shorter than asked for, so that commits get in between.
  virtual bool shortens_chunks() const { return false; }
};

// Receives a snapshot into a staging place; nothing of the live state changes before Commit. DataLoss and
// InvalidArgument: the sender's bytes are wrong; Aborted: what they build upon is no longer here.
class SnapshotWriter {
 public:
  virtual ~SnapshotWriter() = default;  // Without Commit: what is staged is discarded, or of use to the next one.
  virtual Status AddChunk(std::string_view chunk) = 0;
  // If this is above zero, the caller should wait so long and ask again before it adds the next chunk. The writer may use the call for a
  // slice of the work that earlier chunks have left.
  virtual Duration Pause() { return Duration(0); }
  // Replaces the live state by what was staged, atomically across a crash, and makes it durable.
  // Afterwards applied_index() is the snapshot's index.
  virtual Status Commit() = 0;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // It keeps nothing of what is applied (witness_state.h): the node is a witness, and answers no reads.
  virtual bool witness() const { return false; }
  // Entries up to here are in the state (after a restart: of the state that survived; replay goes
  // on from there).
  virtual LogIndex applied_index() const = 0;
  virtual RaftTerm applied_term() const = 0;
  // The last entry of kind kConfiguration that was applied; kept, like the applied index, with the
  // data and in snapshots.
  virtual raft::AppliedConfiguration configuration() const = 0;

  // A part of the work for a large entry, the next one that Apply gets: called turn after turn until it says true, so that none of
  // them is long. Nothing of it shows before Apply, which takes the entry whether all is done or not. Errors are as Apply's.
  virtual StatusOr<bool> WorkAhead(const raft::Entry& next) { return true; }
  // From now on WorkAhead may hand its work to workers. It makes no progress while awaits_workers() is true, and `resume` is
  // called on the event loop when that ends.
  virtual void OffloadWorkAhead(const std::function<void()>& resume) {}
  virtual bool awaits_workers() const { return false; }
  // An entry is much work although it is short.
  virtual bool IsMuchWork(const raft::Entry& entry) const { return false; }

  // Applies committed entries in order, from applied_index() + 1 on, each atomically with the
  // applied index; when the first one is a piece (raft::EntryKind::kPiece, without its payload), all
  // of them together. A last piece has the payload of its proposal. One result per entry, for its proposer: opaque bytes, or the error that the
  // proposer is answered with (an entry that fails by its content fails alike on every replica). A
  // Status instead of results: this replica cannot go on (disk) and must stop.
  virtual StatusOr<std::vector<StatusOr<std::string>>> Apply(
      std::span<const raft::Entry> entries) = 0;

  // Writes what MakeDurable(index) would write, so that this has only to sync. When several machines share a disk, all store first and
  // one sync is enough for them.
  virtual Status Store(LogIndex index) { return OkStatus(); }
  // Everything up to `index`, at most applied_index(), is durable once this returns OK, so that the
  // log up to there may be dropped. ResourceExhausted: the disk has no space for it; nothing is lost, and a later call may be luckier.
  virtual Status MakeDurable(LogIndex index) = 0;
  // MakeDurable(index) would take long; in a while it will not.
  virtual bool StoresMuch(LogIndex index) const { return false; }

  // What this replica has, of its state or of snapshots that broke off, in words that another one's OpenSnapshot
  // understands; empty: a snapshot cannot build upon anything here. It holds until the next call on this machine.
  virtual StatusOr<std::string> SnapshotBase() { return std::string(); }
  // `base`: what the receiver's SnapshotBase said; the snapshot may leave out what is in that. Empty: it said nothing.
  // Bytes that mean nothing here count as little (kUnknownBase). Unavailable: the receiver has more than was applied here so far.
  virtual StatusOr<std::unique_ptr<SnapshotReader>> OpenSnapshot(std::string_view base) = 0;
  virtual StatusOr<std::unique_ptr<SnapshotWriter>> BeginSnapshot(
      LogIndex index, RaftTerm term, raft::AppliedConfiguration configuration) = 0;

  // No machine says this of itself: everything is sent to who is said to have it.
  static constexpr std::string_view kUnknownBase = "?";
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_STATE_MACHINE_H_
