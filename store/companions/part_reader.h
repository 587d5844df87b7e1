// Reads one part of a stored companion from a snapshot.
//
//   const CompanionPartReader reader(companion, part, snapshot, kv.cache().get());
//   QR_RETURN_IF_ERROR(reader.Open());
//   QR_RETURN_IF_ERROR(reader.Visit(range, wanted, visit));
//
// A value that is missing, malformed, or at odds with another is DataLoss, and marks the
// companion as damaged. After Open, several threads may use a reader at once.
#ifndef QUADRAFT_STORE_COMPANIONS_PART_READER_H_
#define QUADRAFT_STORE_COMPANIONS_PART_READER_H_

#include <memory>
#include <optional>
#include <string>

#include "store/companions/companion_catalog.h"

namespace quadraft::store {

class CompanionPartReader {
 public:
  // All arguments outlive the reader. Without a cache it reads every value from the store.
  CompanionPartReader(const StoredCompanion& companion, const PartMeta& part,
                      const KvSnapshot& snapshot, SharedCache* cache)
      : companion_(companion), part_(part), snapshot_(snapshot), cache_(cache) {}

  // Where a visit has met damage. It has passed all postings of lower keys, and those of `key` up
  // to the id `after`.
  struct Stop {
    std::string key;
    std::optional<TermId> after;
  };

  // Reads the directory.
  Status Open();
  // This is Companion::VisitSome. It reads no block that has only postings of unwanted keys.
  // It sets *stop only if it fails for damage.
  Status Visit(const search::KeyRange& range, search::KeyTest wanted, search::PostingVisitor visit,
               std::optional<Stop>* stop) const;
  // Visits whole pages from the key *from on, until they have had `bytes` of postings. Returns
  // true at the end of the part. It sets *from to the next key, or at the end to the empty one.
  StatusOr<bool> VisitSlice(std::string* from, size_t bytes, search::PostingVisitor visit) const;

  const StoredCompanion& companion() const { return companion_; }
  const PartMeta& part() const { return part_; }

 private:
  // What one visit has read last.
  struct Held {
    uint32_t number = 0;
    std::shared_ptr<const PostingBlock> block;
    std::shared_ptr<const LiteralTable> table;
    std::optional<Stop>* stop = nullptr;
  };

  Status Damage(uint32_t value, std::string_view what) const;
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
