#include "node/query/answer_encoder.h"

#include <cstdint>
#include <utility>

namespace quadraft::node {

void AnswerEncoder::Encode(std::string* piece, bool last) {
  if (!std::exchange(decided_, true) && Compresses(last ? piece->size() : SIZE_MAX)) {
    compressed_ =
        pool_ == nullptr || pool_->Take(http::ContentEncoder::MemoryBytes(choice_.coding));
    if (compressed_) compressor_ = http::ContentEncoder::New(choice_.coding);
  }
  if (compressor_ == nullptr) return;
  *piece = compressor_->Encode(*piece, last);
  if (last) Release();
}

void AnswerEncoder::AddHeaders(http::Headers* headers) const {
  if (compressed_) headers->emplace_back("content-encoding", ContentCodingName(choice_.coding));
  // A request without Accept-Encoding needs this, too (RFC 9110, section 12.5.5).
  headers->emplace_back("vary", "accept-encoding");
}

void AnswerEncoder::Release() {
  compressor_ = nullptr;
  if (pool_ != nullptr) pool_->Give(http::ContentEncoder::MemoryBytes(choice_.coding));
}

}  // namespace quadraft::node
