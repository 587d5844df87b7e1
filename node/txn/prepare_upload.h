// The messages with which a coordinator uploads a large prepare to the leader of a shard.
//
//   coordinator (prepare_sender.h)            leader (prepare_receiver.h)
//   kUploadedPrepare(key)              ->
//                                      <-     UploadState: has the first N bytes
//   kPrepareChunk(key, offset, bytes)  ->     for each chunk from N on, a few at a time
//   kUploadedPrepare(key)              ->     handles the prepare like any other
//                                      <-     UploadState with the answer, or Unavailable: not yet
//
// The bytes are txn::EncodeShardRequest of the prepare. Every retry begins with the short question,
// so a leader gets the bytes once, however long it takes to log them. A node of an older version
// answers the question with Unimplemented and gets the prepare as one request.
#ifndef QUADRAFT_NODE_TXN_PREPARE_UPLOAD_H_
#define QUADRAFT_NODE_TXN_PREPARE_UPLOAD_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/txn/shard_message.h"

namespace quadraft::node {

// Names the prepare of one transaction for one shard.
struct UploadKey {
  txn::TransactionId id;
  BucketRange range;
  friend auto operator<=>(const UploadKey&, const UploadKey&) = default;
};

struct UploadChunk {
  UploadKey key;
  uint64_t total_bytes = 0;
  uint64_t offset = 0;
  // After decoding, this is a view of the message.
  std::string_view bytes;
};

struct UploadState {
  // The leader's answer to the prepare. It is empty while bytes are missing.
  std::optional<txn::ShardAnswer> answer;
  // Without an answer, the offset at which the upload has to go on.
  uint64_t received_bytes = 0;
};

// The decoders return DataLoss for a malformed message, and for a chunk that lies outside its
// prepare or belongs to one of more than kMessageBytesMax.
std::string EncodeUploadKey(const UploadKey& key);
StatusOr<UploadKey> DecodeUploadKey(std::string_view message);
std::string EncodeUploadChunk(const UploadChunk& chunk);
StatusOr<UploadChunk> DecodeUploadChunk(std::string_view message);
std::string EncodeUploadState(const UploadState& state);
StatusOr<UploadState> DecodeUploadState(std::string_view message);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_PREPARE_UPLOAD_H_
