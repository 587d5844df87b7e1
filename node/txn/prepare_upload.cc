#include "node/txn/prepare_upload.h"

#include "core/base/bytes.h"
#include "core/env/network.h"

namespace quadraft::node {
namespace {

bool GetUploadKey(std::string_view* in, UploadKey* key) {
  return txn::GetTransactionId(in, &key->id) && GetBucketRange(in, &key->range);
}

}  // namespace

std::string EncodeUploadKey(const UploadKey& key) {
  std::string message;
  txn::PutTransactionId(&message, key.id);
  PutBucketRange(&message, key.range);
  return message;
}

StatusOr<UploadKey> DecodeUploadKey(std::string_view message) {
  UploadKey key;
  if (!GetUploadKey(&message, &key) || !message.empty())
    return DataLoss("the question about an uploaded prepare is malformed");
  return key;
}

std::string EncodeUploadChunk(const UploadChunk& chunk) {
  std::string message = EncodeUploadKey(chunk.key);
  PutVarint(&message, chunk.total_bytes);
  PutVarint(&message, chunk.offset);
  message += chunk.bytes;
  return message;
}

StatusOr<UploadChunk> DecodeUploadChunk(std::string_view message) {
  UploadChunk chunk;
  if (!GetUploadKey(&message, &chunk.key) || !GetVarint(&message, &chunk.total_bytes) ||
      !GetVarint(&message, &chunk.offset) || message.empty()) {
    return DataLoss("a chunk of a prepare is malformed");
  }
  if (chunk.total_bytes > kMessageBytesMax || chunk.offset > chunk.total_bytes ||
      message.size() > chunk.total_bytes - chunk.offset) {
    return DataLoss("a chunk of ", message.size(), " bytes at offset ", chunk.offset,
                    " does not fit a prepare of ", chunk.total_bytes, " bytes (the limit is ",
                    kMessageBytesMax, ")");
  }
  chunk.bytes = message;
  return chunk;
}

std::string EncodeUploadState(const UploadState& state) {
  std::string message;
  PutVarint(&message, state.received_bytes);
  if (state.answer) message += txn::EncodeShardAnswer(*state.answer);
  return message;
}

StatusOr<UploadState> DecodeUploadState(std::string_view message) {
  UploadState state;
  if (!GetVarint(&message, &state.received_bytes))
    return DataLoss("the state of an uploaded prepare is malformed");
  if (message.empty()) return state;
  QR_ASSIGN_OR_RETURN(state.answer, txn::DecodeShardAnswer(message));
  return state;
}

}  // namespace quadraft::node
