// The frames with which nodes test their links and pass messages through a relay (detours.h).
//
// A frame is encoded as a protobuf message whose only field has the number 2047. No other message
// between nodes has that field, so frames can share their channels, and an older program reads a
// frame as an empty message and ignores it.
//
//   FA 7F | varint length of the rest | varint kind | varint origin | varint target | payload
#ifndef QUADRAFT_NODE_BASE_DETOUR_FRAME_H_
#define QUADRAFT_NODE_BASE_DETOUR_FRAME_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace quadraft::node {

struct DetourFrame {
  // A frame is at most this much longer than its payload.
  static constexpr size_t kOverheadBytesMax = 33;

  // A pong takes the way back on which its ping has come.
  enum class Kind : uint8_t { kMessage = 1, kPing = 2, kPong = 3 };
  Kind kind = Kind::kMessage;
  NodeId origin, target;
  // Only a message has a payload. After decoding, it points into the decoded bytes.
  std::string_view payload;
};

std::string EncodeDetourFrame(const DetourFrame& frame);
// Returns nullopt for any other message, and for a frame that is malformed or of an unknown kind.
std::optional<DetourFrame> DecodeDetourFrame(std::string_view bytes);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_DETOUR_FRAME_H_
