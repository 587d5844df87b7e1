// Computes one transaction of a ledger: the quads that it inserts, and the head after it. This
// class is pure, so a worker may run it.
//
//   LeafWriter writer(head);
//   for (const Toggle& toggle : toggles) writer.Add(toggle, time, salt);
//   writer.CompleteThrough(until);               // Without this, the last leaf stays open.
//   const LedgerStep step = writer.Finish();
#ifndef QUADRAFT_NODE_LEDGER_LEAF_WRITER_H_
#define QUADRAFT_NODE_LEDGER_LEAF_WRITER_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/ledger/records.h"
#include "node/ledger/stored_forms.h"
#include "node/ledger/stored_tree.h"
#include "node/txn/changes.h"

namespace quadraft::node {

struct LedgerStep {
  LedgerHead head;
  std::vector<rdf::Quad> inserts = {};
};

class LeafWriter {
 public:
  explicit LeafWriter(LedgerHead head);
  LeafWriter(const LeafWriter&) = delete;
  LeafWriter& operator=(const LeafWriter&) = delete;

  // Both give up an open leaf, and open one for the state at `at`. Before it, the first ends the
  // head's origin if there is one, and the second notes that the changes after `since` are lost.
  void BeginOrigin(const LedgerRecord& record, std::string epoch, Timestamp at, WallTime now);
  void NoteGap(Timestamp since, Timestamp at, WallTime now);

  // The timestamps must not descend. A later one closes the open leaf, and opens one with `time`.
  void Add(const Toggle& toggle, WallTime time, std::string_view salt);
  // The caller has added every toggle up to `until`.
  void CompleteThrough(Timestamp until);
  LedgerStep Finish();

 private:
  void Open(bool is_state, Timestamp at, WallTime time);
  void Close();
  void Append(const LeafItem& item);
  void StartWriters();

  LedgerStep step_;
  LedgerHead& head_ = step_.head;
  std::optional<TreeWriter> leaves_, commitments_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_LEAF_WRITER_H_
