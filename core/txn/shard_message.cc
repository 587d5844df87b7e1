#include "core/txn/shard_message.h"

#include <utility>

#include "core/base/bytes.h"

namespace quadraft::txn {
namespace {

// One byte of flags or of an enum, up to `max`.
bool GetByte(std::string_view* in, uint8_t max, uint8_t* byte) {
  if (in->empty() || static_cast<uint8_t>(in->front()) > max) return false;
  *byte = static_cast<uint8_t>(in->front());
  in->remove_prefix(1);
  return true;
}

bool GetTimestamp(std::string_view* in, Timestamp* timestamp) {
  uint64_t value = 0;
  if (!GetVarint(in, &value)) return false;
  *timestamp = Timestamp{value};
  return true;
}

constexpr uint8_t kCommitFlag = 1, kMayRefuseFlag = 2, kPrepareFlag = 4, kExpectsChangesFlag = 8,
                  kGenerationFlag = 16, kAllFlags = 31;

}  // namespace

std::string EncodeShardRequest(const ShardRequest& request) {
  std::string out(1, static_cast<char>(request.kind));
  const bool expects_changes = request.prepare != nullptr && request.prepare->expects_changes;
  const uint64_t generation = request.prepare != nullptr ? request.prepare->generation : 0;
  out.push_back(static_cast<char>(
      (generation != 0 ? kGenerationFlag : 0) | (request.commit ? kCommitFlag : 0) |
      (expects_changes ? kExpectsChangesFlag : 0) | (request.may_refuse ? kMayRefuseFlag : 0) |
      (request.prepare != nullptr ? kPrepareFlag : 0)));
  PutBucketRange(&out, request.to);
  PutTransactionId(&out, request.id);
  PutVarint(&out, request.timestamp.value());
  if (generation != 0) PutVarint(&out, generation);
  if (request.prepare != nullptr) PutPrepare(&out, *request.prepare);
  return out;
}

StatusOr<ShardRequest> DecodeShardRequest(std::string_view in) {
  ShardRequest request;
  uint8_t kind = 0, flags = 0;
  uint64_t generation = 0;
  if (!GetByte(&in, static_cast<uint8_t>(ShardRequest::Kind::kSettle), &kind) || kind == 0 ||
      !GetByte(&in, kAllFlags, &flags) || !GetBucketRange(&in, &request.to) ||
      !GetTransactionId(&in, &request.id) || !GetTimestamp(&in, &request.timestamp) ||
      ((flags & kGenerationFlag) != 0 && (!GetVarint(&in, &generation) || generation == 0))) {
    return DataLoss("request to a shard: malformed");
  }
  request.kind = static_cast<ShardRequest::Kind>(kind);
  request.commit = (flags & kCommitFlag) != 0;
  request.may_refuse = (flags & kMayRefuseFlag) != 0;
  const bool needs_prepare =
      request.kind == ShardRequest::Kind::kPrepare || request.kind == ShardRequest::Kind::kConfirm;
  const bool expects_changes = (flags & kExpectsChangesFlag) != 0;
  if (needs_prepare != ((flags & kPrepareFlag) != 0) ||
      ((expects_changes || generation != 0) && !needs_prepare))
    return DataLoss("request to a shard: its prepare does not fit its kind");
  if (needs_prepare) {
    auto prepare = std::make_shared<Prepare>();
    const bool logged = request.kind == ShardRequest::Kind::kPrepare;
    QR_RETURN_IF_ERROR(GetPrepare(&in, prepare.get(), logged));
    prepare->expects_changes = expects_changes;
    prepare->generation = generation;
    request.prepare = std::move(prepare);
  }
  if (!in.empty()) return DataLoss("request to a shard: ", in.size(), " bytes too many");
  return request;
}

std::string EncodeShardAnswer(const ShardAnswer& answer) {
  std::string out(1, static_cast<char>(answer.kind));
  out.push_back(static_cast<char>(answer.fact.status));
  PutBucketRange(&out, answer.from);
  PutTransactionId(&out, answer.id);
  PutVarint(&out, answer.fact.timestamp.value());
  return out;
}

StatusOr<ShardAnswer> DecodeShardAnswer(std::string_view in) {
  ShardAnswer answer;
  uint8_t kind = 0, status = 0;
  if (!GetByte(&in, static_cast<uint8_t>(ShardAnswer::Kind::kNoted), &kind) || kind == 0 ||
      !GetByte(&in, static_cast<uint8_t>(TransactionStatus::kForgotten), &status) ||
      !GetBucketRange(&in, &answer.from) || !GetTransactionId(&in, &answer.id) ||
      !GetTimestamp(&in, &answer.fact.timestamp) || !in.empty()) {
    return DataLoss("answer of a shard: malformed");
  }
  answer.kind = static_cast<ShardAnswer::Kind>(kind);
  answer.fact.status = static_cast<TransactionStatus>(status);
  return answer;
}

}  // namespace quadraft::txn
