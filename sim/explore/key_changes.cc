#include "sim/explore/key_changes.h"

#include <algorithm>
#include <utility>

#include "sim/cluster/cluster_keys.h"

namespace quadraft::sim {
namespace {

constexpr NodeId kKeysOperatorId{2039};
constexpr int64_t kKeyChangeGapMinMs = 300, kKeyChangeGapMaxMs = 3000;
// A step that has failed is repeated after 30 s at most.
constexpr Duration kSweepBound = seconds(60);

// Returns null unless the node runs on an unharmed disk and seals its new files.
seal::SealedFolder* SealingFolderOf(const Cluster& cluster, NodeId id) {
  node::Node* const node = cluster.node(id);
  if (node == nullptr || node->sealed_env() == nullptr || cluster.process(id).broken())
    return nullptr;
  seal::SealedFolder& folder = node->sealed_env()->folder();
  return folder.disk().current_key() == seal::kNoKey ? nullptr : &folder;
}

}  // namespace

KeyChanges::KeyChanges(World* world, Cluster* cluster, bool toggles,
                       std::vector<std::string> authorizations)
    : world_(*world),
      cluster_(*cluster),
      toggles_(toggles),
      random_(world->random("sim/key-changes")),
      sender_(world, kKeysOperatorId, "keys-operator", std::move(authorizations)) {
  cluster->keys().ChangeMasterKeys();
  if (toggles) cluster->keys().AllowPlainFolders();
}

void KeyChanges::Start() {
  sender_.Start();
  AskLater();
}

void KeyChanges::AskLater() {
  world_.After(milliseconds(random_.Between(kKeyChangeGapMinMs, kKeyChangeGapMaxMs)), [this] {
    if (stopped_) return;
    http::Request request{.method = "POST", .path = "/keys/rotate"};
    if (toggles_ && !random_.OneIn(3)) {
      request = {
          .method = "PUT", .path = "/settings/encryption", .body = random_.OneIn(2) ? "on" : "off"};
    }
    const NodeId node = cluster_.ids()[random_.Below(cluster_.ids().size())];
    sender_.Send(cluster_.address(node), std::move(request));
    AskLater();
  });
}

Status AwaitSweeps(RunClock& clock, const Cluster& cluster, const std::vector<NodeId>& nodes) {
  const auto sweeps = [&](NodeId id) {
    const seal::SealedFolder* const folder = SealingFolderOf(cluster, id);
    return folder != nullptr && folder->needs_sweep();
  };
  QR_RETURN_IF_ERROR(clock.Await(kSweepBound, "rotations end: a sweep is still under way",
                                 [&] { return std::ranges::none_of(nodes, sweeps); }));
  for (const NodeId id : nodes) {
    if (SealingFolderOf(cluster, id) == nullptr || sweeps(id)) continue;
    QR_RETURN_IF_ERROR(
        Annotate(FindMarkedText(cluster.process(id).disk()), StrCat("sealed bytes: node ", id)));
  }
  return OkStatus();
}

}  // namespace quadraft::sim
