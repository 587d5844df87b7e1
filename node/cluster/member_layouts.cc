#include "node/cluster/member_layouts.h"

#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "node/cluster/node_calls.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

// The request of a node that knows the upgrade to be finalized. Any other node's is empty.
constexpr std::string_view kLayoutRequestFinalized = "finalized";

std::string EncodeMemberLayout(const MemberLayout& layout) {
  std::string bytes;
  PutVarint(&bytes, static_cast<uint64_t>(layout.kind));
  PutVarint(&bytes, layout.converts ? 1 : 0);
  PutLengthPrefixed(&bytes, layout.obstacle);
  PutVarint(&bytes, layout.speaks);
  return bytes;
}

MemberLayout MemberLayoutOf(const StatusOr<std::string>& answer) {
  using Kind = MemberLayout::Kind;
  // An older program knows neither the question nor any other layout.
  if (absl::IsUnimplemented(answer.status())) return {.kind = Kind::kBucketed};
  if (!answer.ok()) return {};
  std::string_view in = *answer, obstacle;
  uint64_t kind = 0, converts = 0;
  if (!GetVarint(&in, &kind) || kind > static_cast<uint64_t>(Kind::kDense) ||
      !GetVarint(&in, &converts) || !GetLengthPrefixed(&in, &obstacle)) {
    return {};
  }
  // The answer of release 3195bf9c ends here.
  uint64_t speaks = kFormatsWithDenseLayout;
  if (!in.empty() && !GetVarint(&in, &speaks)) return {};
  return {.kind = static_cast<Kind>(kind),
          .converts = converts != 0,
          .obstacle = std::string(obstacle),
          .speaks = speaks};
}

}  // namespace

MemberLayouts::MemberLayouts(Env& env, NodeId self, Storage& storage,
                             const StorageConversion& conversion,
                             const replica::ReplicaHost& replicas, RpcEndpoint& rpc)
    : env_(env),
      self_(self),
      storage_(storage),
      conversion_(conversion),
      replicas_(replicas),
      rpc_(rpc) {
  rpc_.Handle(RpcMethod::kLayout,
              [this](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
                if (request == kLayoutRequestFinalized) NoteFinalized();
                reply(EncodeMemberLayout(Own()));
              });
}

void MemberLayouts::NoteFinalized() {
  const Status noted = storage_.AllowDense();
  if (noted.ok()) return;
  env_.Log(LogLevel::kWarning,
           StrCat("the folder could not be marked as finalized, so the next start may not convert "
                  "it; `quadraft upgrade status` tries again: ",
                  Message(noted)));
}

MemberLayout MemberLayouts::Own() const {
  using Kind = MemberLayout::Kind;
  const uint64_t speaks = replicas_.wire_version();
  if (storage_.is_witness()) return {.kind = Kind::kNone, .speaks = speaks};
  if (storage_.is_dense()) return {.kind = Kind::kDense, .speaks = speaks};
  return {.kind = Kind::kBucketed,
          .converts = conversion_.enabled(),
          .obstacle = conversion_.obstacle(),
          .speaks = speaks};
}

Task<MemberLayouts::Answers> MemberLayouts::Ask() {
  // A witness does not have the record of the formats, so it must not announce a finalization.
  const bool finalized = !storage_.is_witness() && replicas_.formats() >= kFormatsWithDenseLayout;
  if (finalized) NoteFinalized();
  raft::NodeSet others = replicas_.raft(kSystemGroup).configuration().Members();
  others.Erase(self_);
  const std::string request(finalized ? kLayoutRequestFinalized : "");
  const NodeAnswers answers =
      co_await CallEach(rpc_, others.nodes(), RpcMethod::kLayout, request, kAskTimeout);
  Answers layouts;
  layouts[self_] = Own();
  for (const auto& [node, answer] : answers) layouts[node] = MemberLayoutOf(answer);
  co_return layouts;
}

}  // namespace quadraft::node
