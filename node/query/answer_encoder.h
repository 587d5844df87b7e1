// Decides whether the answer to a query is compressed, and compresses its pieces.
//
//   AnswerEncoder encoder(request.coding, memory_pool);
//   encoder.Encode(&piece, /*last=*/done);  // On a worker, for each piece.
//   encoder.AddHeaders(&headers);           // After the first piece.
//
// The first piece decides. An answer stays as it is if it is short and complete, or if the memory
// of all queries has no room for a compressor. Only one thread may use an encoder at a time.
#ifndef QUADRAFT_NODE_QUERY_ANSWER_ENCODER_H_
#define QUADRAFT_NODE_QUERY_ANSWER_ENCODER_H_

#include <cstddef>
#include <memory>
#include <string>

#include "core/http/content_encoder.h"
#include "core/http/message.h"
#include "sparql/exec/memory_pool.h"

namespace quadraft::node {

class AnswerEncoder {
 public:
  // A shorter answer fits into a few packets, and is not worth a compressor or a worker.
  static constexpr size_t kCompressedBytesMin = 4096;

  // The compressor's memory counts in `pool` until the last piece is encoded. It may be null.
  AnswerEncoder(http::CodingChoice choice, const std::shared_ptr<sparql::MemoryPool>& pool)
      : choice_(choice), pool_(choice.coding == http::ContentCoding::kIdentity ? nullptr : pool) {}
  AnswerEncoder(const AnswerEncoder&) = delete;
  AnswerEncoder& operator=(const AnswerEncoder&) = delete;
  ~AnswerEncoder() {
    if (compressor_ != nullptr) Release();
  }

  // Returns true if a complete answer of this size is to be compressed.
  bool Compresses(size_t bytes) const {
    return choice_.coding != http::ContentCoding::kIdentity &&
           (choice_.required || bytes >= kCompressedBytesMin);
  }
  // Replaces the next piece of the answer by the bytes to send.
  void Encode(std::string* piece, bool last);
  // Adds Vary, and Content-Encoding if the answer is compressed.
  void AddHeaders(http::Headers* headers) const;

 private:
  void Release();

  const http::CodingChoice choice_;
  const std::shared_ptr<sparql::MemoryPool> pool_;
  std::unique_ptr<http::ContentEncoder> compressor_;
  bool decided_ = false;
  bool compressed_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_ANSWER_ENCODER_H_
