// Numbered pages of bytes that stay in memory while there is room, and then go to the spill space.
// Gathered terms, gathered quads and answers that wait for the end of their run all use it.
#ifndef QUADRAFT_SPARQL_GATHER_PAGE_STORE_H_
#define QUADRAFT_SPARQL_GATHER_PAGE_STORE_H_

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sparql/exec/context.h"
#include "sparql/exec/spill_space.h"

namespace quadraft::sparql {

class PageStore {
 public:
  using Bytes = std::shared_ptr<const std::string>;

  // `context` is charged for memory and disk, and outlives the store. The pages are spilled when
  // they take more than `memory_bytes_max`, or when the context says so.
  PageStore(ExecContext* context, size_t memory_bytes_max)
      : context_(context), memory_bytes_max_(memory_bytes_max), charge_(context) {}
  PageStore(const PageStore&) = delete;
  ~PageStore() { context_->ReleaseSpill(spilled_bytes_); }

  // Returns the number of the new page, counted from zero. After an error no page can be added.
  StatusOr<uint32_t> Add(std::string bytes);
  StatusOr<Bytes> Get(uint32_t number);
  // Returns null if the page is on disk. The pointer is valid until the next Add.
  const std::string* FindInMemory(uint32_t number) const { return pages_[number].bytes.get(); }

  uint32_t size() const { return static_cast<uint32_t>(pages_.size()); }

 private:
  // The cache holds at most this many pages, none of them larger than kCachedBytesMax.
  static constexpr size_t kCachedPages = 64;
  static constexpr size_t kCachedBytesMax = 16u << 10;

  struct Page {
    // This is null once the page is on disk.
    Bytes bytes;
    SpillPage place;
  };
  struct Cached {
    uint32_t number = 0;
    Bytes bytes;
  };

  Status Spill();

  ExecContext* const context_;
  const size_t memory_bytes_max_;
  MemoryCharge charge_;
  // The first `spilled_` pages are on disk.
  std::vector<Page> pages_;
  size_t spilled_ = 0;
  size_t memory_bytes_ = 0;
  uint64_t spilled_bytes_ = 0;
  std::unique_ptr<SpillFile> file_;
  std::array<Cached, kCachedPages> cache_;
  Status status_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_PAGE_STORE_H_
