// Reads one part of a stored companion from a snapshot.
//
//   const PartReader reader(companion, part, snapshot, kv.cache().get());
//   QR_RETURN_IF_ERROR(reader.Open());
//   QR_RETURN_IF_ERROR(reader.Visit(range, wanted, visit));
//
// A value that is missing, malformed, or at odds with another is DataLoss. After Open, several
// threads may use a reader at once.
#ifndef QUADRAFT_STORE_COMPANIONS_PART_READER_H_
#define QUADRAFT_STORE_COMPANIONS_PART_READER_H_

#include <memory>
#include <string>

#include "store/companions/companion_catalog.h"

namespace quadraft::store {

class PartReader {
 public:
  // All arguments outlive the reader. Without a cache it reads every value from the store.
  PartReader(const StoredCompanion& companion, const PartMeta& part, const KvSnapshot& snapshot,
             SharedCache* cache)
      : companion_(companion), part_(part), snapshot_(snapshot), cache_(cache) {}

  // Reads the directory.
  Status Open();
  // This is Companion::VisitSome. It reads no block that has only postings of unwanted keys.
  Status Visit(const search::KeyRange& range, search::KeyTest wanted,
               search::PostingVisitor visit) const;
  // Visits the keys from *from on, until they have had about `bytes` of postings. Returns true at
  // the end of the part, and otherwise sets *from to the next key.
  StatusOr<bool> VisitSlice(std::string* from, size_t bytes, search::PostingVisitor visit) const;

  const StoredCompanion& companion() const { return companion_; }
  const PartMeta& part() const { return part_; }

 private:
  // What one visit has read last.
  struct Held {
    uint32_t number = 0;
    std::shared_ptr<const PostingBlock> block;
    std::shared_ptr<const LiteralTable> table;
  };

  template <typename T, typename Decode>
  Status Load(uint32_t value, Decode decode, std::shared_ptr<const T>* out) const;
  Status LoadPage(uint32_t number, std::shared_ptr<const KeyPage>* page) const;
  Status LoadBlock(uint32_t number, Held* held) const;
  Status VisitList(std::string_view key, uint32_t begin, uint32_t end, Held* held,
                   search::PostingVisitor visit) const;

  const StoredCompanion& companion_;
  const PartMeta& part_;
  const KvSnapshot& snapshot_;
  SharedCache* const cache_;
  std::shared_ptr<const KeyPage> directory_;
};

// Returns a phrase such as "the companion of run 7 of space 2".
std::string DescribeCompanion(const CompanionName& name);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_PART_READER_H_
