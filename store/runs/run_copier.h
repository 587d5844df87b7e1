// Writes the rows of several runs as one stored run, a slice at a time. Folds and merges both do
// this. It leaves out the versions that no read at `droppable` or later needs.
//
//   RunCopier copier(runs, snapshot, std::move(writer), droppable);
//   while (!copier.writer().complete()) QR_RETURN_IF_ERROR(copier.CopySome(1024).status());
#ifndef QUADRAFT_STORE_RUNS_RUN_COPIER_H_
#define QUADRAFT_STORE_RUNS_RUN_COPIER_H_

#include <memory>
#include <optional>
#include <utility>

#include "store/runs/run.h"
#include "store/runs/run_cursor.h"
#include "store/runs/run_writer.h"

namespace quadraft::store {

class RunCopier {
 public:
  // `snapshot` has the blocks of the stored runs, and may be null if there are none.
  RunCopier(RunSet inputs, std::shared_ptr<const KvSnapshot> snapshot, RunWriter writer,
            Timestamp droppable)
      : inputs_(std::move(inputs)),
        snapshot_(std::move(snapshot)),
        writer_(std::move(writer)),
        droppable_(droppable) {}

  // Reads about `rows_max` rows, of all orders together, and returns their number. It stops early
  // once a writer that holds its writes has a large batch.
  StatusOr<size_t> CopySome(size_t rows_max);

  const RunSet& inputs() const { return inputs_; }
  RunWriter& writer() { return writer_; }

 private:
  StatusOr<RunMerge> BeginOrder() const;
  // Returns the number of rows that were read, which is zero at the end of the order.
  StatusOr<size_t> CopyNext(RunMerge& merge, size_t rows_max);

  RunSet inputs_;
  std::shared_ptr<const KvSnapshot> snapshot_;
  RunWriter writer_;
  Timestamp droppable_;
  std::optional<RunMerge> merge_;  // It reads the order that the writer is at.
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RUN_COPIER_H_
