#include "node/ledger/leaf_writer.h"

#include <algorithm>
#include <utility>

#include "core/ledger/words.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {

LeafWriter::LeafWriter(LedgerHead head) : step_{.head = std::move(head)} { StartWriters(); }

void LeafWriter::StartWriters() {
  leaves_.emplace(TreeName{head_.id, head_.epoch}, &head_.leaves, &step_.inserts);
  commitments_.reset();
  if (!head_.open) return;
  commitments_.emplace(TreeName{head_.id, head_.epoch, head_.leaves.size()},
                       &head_.open->commitments, &step_.inserts);
}

void LeafWriter::BeginOrigin(const LedgerRecord& record, std::string epoch, Timestamp at,
                             WallTime now) {
  const LedgerOrigin ended{head_.epoch, head_.generation, head_.Tree()};
  head_.id = record.id;
  head_.epoch = std::move(epoch);
  ++head_.generation;
  head_.leaves = {};
  head_.open.reset();
  StartWriters();
  if (ended.generation > 0) {
    step_.inserts.push_back(OriginQuad(head_.id, ended));
    const ledger::Leaf leaf{.kind = ledger::Leaf::Kind::kContinues,
                            .origin = record.OriginIn(ended.epoch),
                            .tree = ended.tree};
    Append({leaf, {}});
  }
  Open(/*is_state=*/true, at, now);
}

void LeafWriter::NoteGap(Timestamp since, Timestamp at, WallTime now) {
  const ledger::Leaf leaf{.kind = ledger::Leaf::Kind::kGap, .at = at, .since = since};
  Append({leaf, {}});
  ++head_.gaps;
  Open(/*is_state=*/true, at, now);
}

void LeafWriter::Open(bool is_state, Timestamp at, WallTime time) {
  head_.open = OpenLeaf{.is_state = is_state, .at = at, .commitments = {}};
  head_.cursor = Timestamp(at.value() - (is_state ? 0 : 1));
  head_.time = std::max(head_.time, time);
  commitments_.emplace(TreeName{head_.id, head_.epoch, head_.leaves.size()},
                       &head_.open->commitments, &step_.inserts);
}

void LeafWriter::Add(const Toggle& toggle, WallTime time, std::string_view salt) {
  if (head_.open && head_.open->at != toggle.at) Close();
  if (!head_.open) Open(/*is_state=*/false, toggle.at, time);
  const std::string line = ledger::CanonicalLine(toggle.quad);
  const LedgerEntry entry{.added = toggle.added,
                          .epoch = head_.epoch,
                          .leaf = head_.leaves.size(),
                          .position = head_.open->commitments.size(),
                          .at = toggle.at,
                          .salt = std::string(salt),
                          .nodes = {}};
  step_.inserts.push_back(EntryQuad(head_.id, entry, toggle.quad, line));
  const ledger::Digest commitment = ledger::CommitmentOf(salt, toggle.added, line);
  commitments_->Append(ledger::TextOf(commitment), ledger::LeafHash(ledger::BytesOf(commitment)));
}

void LeafWriter::Close() {
  if (!head_.open) return;
  const OpenLeaf& open = *head_.open;
  const ledger::Leaf leaf{
      .kind = open.is_state ? ledger::Leaf::Kind::kState : ledger::Leaf::Kind::kChange,
      .at = open.at,
      .time = sparql::FormatMomentTime(head_.time),
      .tree = {open.commitments.size(), open.commitments.Root()}};
  if (open.is_state) head_.baseline = {head_.generation, head_.leaves.size()};
  Append({leaf, commitments_->TakeOrFlush()});
  commitments_.reset();
  head_.open.reset();
}

void LeafWriter::Append(const LeafItem& item) {
  std::string encoded = item.Encode();
  const ledger::Digest hash =
      ledger::LeafHash(std::string_view(encoded).substr(0, encoded.find('\n') + 1));
  leaves_->Append(std::move(encoded), hash);
}

void LeafWriter::CompleteThrough(Timestamp until) {
  Close();
  head_.cursor = until;
}

LedgerStep LeafWriter::Finish() {
  leaves_->Flush();
  if (commitments_) commitments_->Flush();
  return std::move(step_);
}

}  // namespace quadraft::node
