// Finds the entries of ledgers (node/ledger/stored_forms.h) that a restore with erasures must not
// keep. As in a compaction, these are the entries of all deleted quads. The ledger may have been
// behind at the restored moment, so every entry that names an erased term goes too.
//
// The caller passes all quads of the ledgers' graph to Learn, and then again to Judge.
#ifndef QUADRAFT_NODE_LEDGER_LEDGER_COPIES_H_
#define QUADRAFT_NODE_LEDGER_LEDGER_COPIES_H_

#include <map>
#include <string>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "core/privacy/selection.h"
#include "node/feature/term_holder.h"
#include "node/ledger/stored_forms.h"

namespace quadraft::node {

class LedgerCopies {
 public:
  // `selected` has the further terms whose quads the restore has deleted. Both must outlive this.
  LedgerCopies(const privacy::ErasedTerms& erased, const privacy::TermSet& selected)
      : erased_(erased), selected_(selected) {}

  Status Learn(const rdf::Quad& quad);
  // The quads of one subject must follow each other. Both add the quads to delete to `doomed`.
  Status Judge(rdf::Quad quad, std::vector<rdf::Quad>* doomed);
  void Finish(std::vector<rdf::Quad>* doomed);

 private:
  struct Ledger {
    LedgerHead head;
    LedgerOrigins ended;
  };

  const privacy::ErasedTerms& erased_;
  const privacy::TermSet& selected_;
  // The key is the id.
  std::map<std::string, Ledger> ledgers_;
  // These are the entries of the subject at hand, and what they say.
  std::vector<rdf::Quad> entries_;
  std::pair<LedgerRank, bool> verdict_;
  bool names_erased_ = false;
};

Task<Status> EraseFromRestoredLedgers(RestoredDataset& dataset);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_LEDGER_COPIES_H_
