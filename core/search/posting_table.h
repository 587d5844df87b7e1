// A companion in memory, and the builder that sorts postings into one.
//
//   PostingTable::Builder builder(indexer.payload_bytes());
//   indexer.AddPostings(literal, [&](auto key, auto payload) { builder.Add(key, id, payload); });
//   std::unique_ptr<PostingTable> table = std::move(builder).Finish();
#ifndef QUADRAFT_CORE_SEARCH_POSTING_TABLE_H_
#define QUADRAFT_CORE_SEARCH_POSTING_TABLE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/search/companion.h"

namespace quadraft::search {

class PostingTable final : public Companion {
 public:
  // Takes postings in any order. If a key has the same id twice, the first payload stays.
  class Builder {
   public:
    explicit Builder(size_t payload_bytes) : payload_bytes_(payload_bytes) {}
    void Add(std::string_view key, TermId id, std::string_view payload);
    size_t postings() const { return postings_.size(); }
    // Returns the memory that the builder holds. Finish needs up to as much again.
    size_t bytes() const;
    std::unique_ptr<PostingTable> Finish() &&;

   private:
    struct Posting {
      TermId id;
      uint32_t key;
      uint32_t number;
    };
    uint32_t NumberOf(std::string_view key);
    std::string_view KeyAt(uint32_t number) const;
    std::vector<uint32_t> SortedKeys() const;

    const size_t payload_bytes_;
    std::string keys_, payloads_;
    std::vector<size_t> key_ends_;
    // This open hash table holds the numbers of the keys plus one.
    std::vector<uint32_t> slots_;
    std::vector<Posting> postings_;
  };

  explicit PostingTable(size_t payload_bytes) : payload_bytes_(payload_bytes) {}
  // Adds postings behind all others. Their key must be above the last one, or equal to it if their
  // ids are above its ids.
  void Append(const PostingList& list);

  size_t key_count() const { return key_ends_.size(); }
  size_t postings() const { return ids_.size(); }
  size_t bytes() const;
  // Returns the postings of the key with this number, counted from 0 in ascending order.
  PostingList ListAt(size_t number) const;

  Status VisitSome(const KeyRange& range, KeyTest wanted, PostingVisitor visit) const override;

 private:
  std::string_view KeyAt(size_t number) const;

  size_t payload_bytes_;
  std::string keys_, payloads_;
  std::vector<size_t> key_ends_, list_ends_;
  std::vector<TermId> ids_;
};

}  // namespace quadraft::search

#endif  // QUADRAFT_CORE_SEARCH_POSTING_TABLE_H_
