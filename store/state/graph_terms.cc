// What GraphState tells the store's TermCollector.
#include <algorithm>

#include "core/base/mutant.h"
#include "store/state/graph_state.h"
#include "store/state/term_collector.h"

namespace quadraft::store {

// A space that an entry is moving quads to needs no marks. Its rows are those of the present space,
// or come from a writer.
RunSet GraphState::OwnAndStagedRuns() const {
  RunSet runs = *index_->runs();
  if (staging_ == nullptr || QR_MUTANT("staged-terms-not-marked")) return runs;
  const std::shared_ptr<const RunSet> staged = staging_->index->runs();
  if (staging_->on_state) return *staged;  // These include the state's own.
  runs.recent.insert(runs.recent.end(), staged->recent.begin(), staged->recent.end());
  runs.stored.insert(runs.stored.end(), staged->stored.begin(), staged->stored.end());
  return runs;
}

uint64_t GraphState::RetiredRows() const {
  uint64_t rows = 0;
  for (const RetiredSpace& space : retired_) rows += RowCountOf(*space.runs);
  return rows;
}

void GraphState::NoteDroppedRows(uint64_t more) {
  if (collector_ != nullptr) collector_->NoteDroppedRows(more + index_->TakeDroppedRows());
}

}  // namespace quadraft::store
