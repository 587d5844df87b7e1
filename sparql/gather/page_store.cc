#include "sparql/gather/page_store.h"

#include <utility>

namespace quadraft::sparql {

StatusOr<uint32_t> PageStore::Add(std::string bytes) {
  QR_RETURN_IF_ERROR(status_);
  const size_t more = bytes.size();
  const bool spills =
      context_->limits().spill != nullptr && (memory_bytes_ + more > memory_bytes_max_ ||
                                              context_->ShouldSpill(memory_bytes_ + more, more));
  memory_bytes_ += more;
  pages_.push_back({std::make_shared<const std::string>(std::move(bytes)), {}});
  if (spills) status_ = Spill();
  if (status_.ok()) status_ = charge_.Set(memory_bytes_ + pages_.capacity() * sizeof(Page));
  QR_RETURN_IF_ERROR(status_);
  return size() - 1;
}

Status PageStore::Spill() {
  if (file_ == nullptr) {
    QR_ASSIGN_OR_RETURN(file_, SpillSpace::NewFile(context_->limits().spill));
  }
  for (; spilled_ < pages_.size(); ++spilled_) {
    Page& page = pages_[spilled_];
    const size_t bytes = page.bytes->size();
    QR_RETURN_IF_ERROR(context_->ChargeSpill(bytes));
    spilled_bytes_ += bytes;
    QR_ASSIGN_OR_RETURN(page.place, file_->Append(*page.bytes));
    memory_bytes_ -= bytes;
    page.bytes = nullptr;
  }
  return OkStatus();
}

StatusOr<PageStore::Bytes> PageStore::Get(uint32_t number) {
  const Page& page = pages_[number];
  if (page.bytes != nullptr) return page.bytes;
  Cached& cached = cache_[number % kCachedPages];
  if (cached.bytes != nullptr && cached.number == number) return cached.bytes;
  QR_ASSIGN_OR_RETURN(std::string read, file_->Read(page.place));
  Bytes bytes = std::make_shared<const std::string>(std::move(read));
  if (bytes->size() <= kCachedBytesMax) cached = {number, bytes};
  return bytes;
}

}  // namespace quadraft::sparql
