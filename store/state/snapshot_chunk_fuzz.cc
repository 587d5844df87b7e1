// Takes any bytes as a snapshot chunk with a valid checksum. A receiver, which never decodes the
// quads, must refuse with DataLoss whatever DecodeSnapshotChunk refuses, and must stay usable.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "store/state/graph_state.h"
#include "store/state/snapshot_chunk.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

std::string SealedChunk(std::string_view rest) {
  std::string chunk = "QSC1";
  PutFixed<uint32_t>(&chunk, Crc32c(rest));
  return chunk.append(rest);
}

// Gives the chunk to a new state as the second one of a stream that fits its kind.
Status StageInNewState(QuadChunk chunk) {
  MemoryEnv env;
  const auto kv = *KvStore::Open(env, "state", KvOptions::Small());
  const auto state = *GraphState::Open(*kv, GroupId{1}, {.stamped = true});
  state->AllowTimestampedSnapshots(true);
  SnapshotStart start{NoBase()};
  if (chunk.since) start.timestamped = {{Timestamp{100}, Timestamp{100}}, {}};
  const auto writer = *state->BeginSnapshot(LogIndex{5}, RaftTerm{1}, {});
  const Status started = writer->AddChunk(EncodeSnapshotChunk({0, start}));
  QR_CHECK(started.ok());
  chunk.number = 1;
  Status staged = writer->AddChunk(EncodeQuadChunk(chunk));
  QR_CHECK(state->failed().ok());
  return staged;
}

void CheckChunk(std::string_view rest) {
  const std::string chunk = SealedChunk(rest);
  const Status decoded = DecodeSnapshotChunk(chunk).status();
  QR_CHECK(decoded.ok() || absl::IsDataLoss(decoded));
  const auto quads = ParseQuadChunk(chunk);
  QR_CHECK(quads.ok() || !decoded.ok());
  const std::optional<QuadChunk> parsed = quads.value_or(std::nullopt);
  if (!parsed) return;
  const Status staged = StageInNewState(*parsed);
  QR_CHECK(staged.ok() ? decoded.ok() : absl::IsDataLoss(staged)) << ToString(staged);
}

}  // namespace
}  // namespace quadraft::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::store::CheckChunk({reinterpret_cast<const char*>(data), size});
  return 0;
}
