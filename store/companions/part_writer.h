// Encodes the postings of one part, a value at a time.
//
//   CompanionPartWriter writer(std::move(postings), meta, payload_bytes, limits);
//   while (!writer.done()) batch.Put(CompanionValueKey(name, number++), writer.NextValue());
#ifndef QUADRAFT_STORE_COMPANIONS_PART_WRITER_H_
#define QUADRAFT_STORE_COMPANIONS_PART_WRITER_H_

#include <memory>
#include <string>

#include "core/search/posting_table.h"
#include "store/companions/companion_format.h"
#include "store/companions/companion_keeper.h"
#include "store/companions/run_literals.h"

namespace quadraft::store {

class CompanionPartWriter {
 public:
  // `postings` is not empty. `meta` has its literals and its first value, and gets the rest here.
  CompanionPartWriter(std::unique_ptr<search::PostingTable> postings, const PartMeta& meta,
                      size_t payload_bytes, const CompanionLimits& limits);

  const PartMeta& meta() const { return meta_; }
  bool done() const { return next_value_ == meta_.BlockValue(meta_.blocks()); }
  // Returns the values in the order of their numbers.
  std::string NextValue();

 private:
  void MakeTable();
  std::string Directory() const;
  std::string Page(uint32_t number) const;
  std::string NextBlock();

  const std::unique_ptr<search::PostingTable> postings_;
  const size_t payload_bytes_;
  const size_t page_keys_;
  PartMeta meta_;
  LiteralTable table_;
  // It maps the ids of table_ to their ranks.
  NumbersOfIds ranks_;
  uint32_t next_value_;
  // The next block begins at this posting of this key.
  size_t next_key_ = 0, next_posting_ = 0;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_PART_WRITER_H_
