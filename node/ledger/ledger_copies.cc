#include "node/ledger/ledger_copies.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

namespace quadraft::node {

Status LedgerCopies::Learn(const rdf::Quad& quad) {
  if (PatternOfHeads().predicate == quad.predicate) {
    QR_ASSIGN_OR_RETURN(const LedgerHead head, DecodeHead(quad));
    ledgers_[head.id].head = head;
  } else if (const std::optional<std::string> id = LedgerIdIn(quad, LedgerPart::kOrigin)) {
    QR_ASSIGN_OR_RETURN(const LedgerOrigin origin, DecodeOrigin(quad));
    ledgers_[*id].ended[origin.epoch] = origin;
  }
  return OkStatus();
}

Status LedgerCopies::Judge(rdf::Quad quad, std::vector<rdf::Quad>* doomed) {
  std::optional<std::string> id = LedgerIdIn(quad, LedgerPart::kAdded);
  if (!id) id = LedgerIdIn(quad, LedgerPart::kDeleted);
  if (!id) return OkStatus();
  if (!entries_.empty() && entries_.back().subject != quad.subject) Finish(doomed);
  QR_ASSIGN_OR_RETURN(const LedgerEntry entry, DecodeEntry(quad));
  if (entries_.empty()) {
    const auto is_erased = [this](const rdf::Term& node) {
      return selected_.contains(node) || erased_.Contains(node);
    };
    // An entry without nodes might name any term.
    names_erased_ = entry.nodes.empty() || std::ranges::any_of(entry.nodes, is_erased);
  }
  const Ledger& ledger = ledgers_[*id];
  // The head of a dropped ledger has no generation, and none of its entries stays.
  if (ledger.head.generation > 0)
    verdict_ = std::max(verdict_, EntryOrder(ledger.head, ledger.ended).Verdict(entry));
  entries_.push_back(std::move(quad));
  return OkStatus();
}

void LedgerCopies::Finish(std::vector<rdf::Quad>* doomed) {
  if (names_erased_ || !verdict_.second) std::ranges::move(entries_, std::back_inserter(*doomed));
  entries_.clear();
  verdict_ = {};
}

Task<Status> EraseFromRestoredLedgers(RestoredDataset& dataset) {
  if (!dataset.compacts) co_return OkStatus();
  LedgerCopies copies(dataset.unfinished, dataset.selected);
  const RestoredDataset::Visitor learn = [&](const rdf::Quad& quad) { return copies.Learn(quad); };
  const RestoredDataset::Visitor judge = [&](rdf::Quad quad) {
    return copies.Judge(std::move(quad), &dataset.writes.deletes);
  };
  QR_CO_RETURN_IF_ERROR(co_await dataset.visit(LedgerGraphIn(dataset.id), learn));
  QR_CO_RETURN_IF_ERROR(co_await dataset.visit(LedgerGraphIn(dataset.id), judge));
  copies.Finish(&dataset.writes.deletes);
  co_return OkStatus();
}

}  // namespace quadraft::node
