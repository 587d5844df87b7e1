#include "node/base/detour_frame.h"

#include "core/base/bytes.h"

namespace quadraft::node {
namespace {

// The protobuf tag of a length-delimited field with the number 2047.
constexpr std::string_view kDetourTag = "\xFA\x7F";

}  // namespace

std::string EncodeDetourFrame(const DetourFrame& frame) {
  std::string head;
  PutVarint(&head, static_cast<uint64_t>(frame.kind));
  PutVarint(&head, frame.origin.value());
  PutVarint(&head, frame.target.value());
  std::string bytes(kDetourTag);
  bytes.reserve(DetourFrame::kOverheadBytesMax + frame.payload.size());
  PutVarint(&bytes, head.size() + frame.payload.size());
  bytes.append(head).append(frame.payload);
  return bytes;
}

std::optional<DetourFrame> DecodeDetourFrame(std::string_view bytes) {
  if (!bytes.starts_with(kDetourTag)) return std::nullopt;
  bytes.remove_prefix(kDetourTag.size());
  uint64_t length = 0, kind = 0, origin = 0, target = 0;
  if (!GetVarint(&bytes, &length) || length != bytes.size() || !GetVarint(&bytes, &kind) ||
      !GetVarint(&bytes, &origin) || !GetVarint(&bytes, &target)) {
    return std::nullopt;
  }
  const bool known = kind >= static_cast<uint64_t>(DetourFrame::Kind::kMessage) &&
                     kind <= static_cast<uint64_t>(DetourFrame::Kind::kPong);
  if (!known || origin == 0 || target == 0 || origin == target) return std::nullopt;
  return DetourFrame{static_cast<DetourFrame::Kind>(kind), NodeId(origin), NodeId(target), bytes};
}

}  // namespace quadraft::node
