// The part of a conversion (conversion.h) that writes the dense dictionary beside the old one.
#ifndef QUADRAFT_STORE_CONVERSION_CONVERSION_TERMS_H_
#define QUADRAFT_STORE_CONVERSION_CONVERSION_TERMS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "store/conversion/conversion_rows.h"
#include "store/dictionary/dictionary.h"
#include "store/runs/run_store.h"
#include "store/runs/sweeper.h"

namespace quadraft::store {

class TermConversion {
 public:
  // Returns the first sequence number that the store's dictionary has not given.
  static StatusOr<uint64_t> NextSequenceIn(const KvStore& kv);

  // Marks the dense dictionary for sweeping. Nothing of an earlier one may be left. `sweeper` is
  // that of kDictionaryGroup. The references outlive the result.
  static StatusOr<std::unique_ptr<TermConversion>> Begin(KvStore& kv,
                                                         const Dictionary::Options& options,
                                                         Sweeper& sweeper);

  // Handles about `items` terms. Returns true once all are written and their index is verified.
  StatusOr<bool> Step(size_t items);

  // Looks terms up by their dense ids, once Step has returned true. It cannot find ids.
  const Dictionary& dense() const { return *dense_; }
  // Knows the old ids.
  const Dictionary& bucketed() const { return *old_; }
  uint64_t sequences_written() const { return written_end_; }
  // Returns the error of a merge in the background.
  const Status& failed() const { return index_->failed(); }
  // Adds the writes that make the dense dictionary the store's, and mark the old one for sweeping.
  void PutSwitch(KvBatch* batch) const;

 private:
  explicit TermConversion(KvStore& kv) : kv_(kv) {}

  Status WriteTerms(size_t terms_max);
  Status ReadOldTerms(uint64_t first, uint64_t end, std::vector<std::string>* terms) const;
  Status WriteIndexRun(std::vector<Row> rows);
  StatusOr<bool> CheckIndex(size_t rows_max);

  KvStore& kv_;
  std::unique_ptr<Dictionary> old_, dense_;
  // The dictionary has the sequence numbers below `end_`. Those below `written_end_` are copied.
  uint64_t end_ = 0, written_end_ = 0;
  std::unique_ptr<RunStore> index_;
  RowPass pass_;
  ItemSum written_, read_back_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_CONVERSION_CONVERSION_TERMS_H_
