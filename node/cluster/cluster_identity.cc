#include "node/cluster/cluster_identity.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/env/read_file.h"
#include "core/env/replace_file.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

// The file lies with the log, so that it is lost together with the node's identity.
constexpr std::string_view kBindingFolder = "log", kBindingFile = "log/cluster";
constexpr Duration kCaughtUpPollInterval = milliseconds(100);

std::string EncodeBinding(std::string_view name, std::string_view id) {
  std::string body, bytes;
  PutLengthPrefixed(&body, name);
  PutLengthPrefixed(&body, id);
  PutFixed<uint32_t>(&bytes, Crc32c(body));
  return bytes + body;
}

// Returns an empty string if the folder has no id under that name, or if the file cannot be read.
// The node then learns the id again.
std::string ReadBinding(Disk& disk, std::string_view name) {
  const std::string path(kBindingFile);
  if (!disk.Exists(path)) return {};
  const std::string bytes = ReadFile(disk, path).value_or("");
  std::string_view in = bytes, stored_name, id;
  uint32_t crc = 0;
  const bool whole = GetFixed(&in, &crc) && crc == Crc32c(in) &&
                     GetLengthPrefixed(&in, &stored_name) && GetLengthPrefixed(&in, &id);
  return whole && stored_name == name ? std::string(id) : std::string();
}

void Announce(Env& env, std::string_view id) {
  if (QR_MUTANT("cluster-ids-not-compared") || QR_MUTANT("node-of-another-cluster-added")) return;
  env.network().SetClusterId(id);
}

}  // namespace

void AnnounceClusterId(Env& env, std::string_view name) {
  Announce(env, ReadBinding(env.disk(), name));
}

ClusterIdentity::ClusterIdentity(Env& env, std::string name, const store::GraphState& system,
                                 const replica::ReplicaHost& replicas, TaskScope& tasks)
    : env_(env),
      name_(std::move(name)),
      system_(system),
      replicas_(replicas),
      tasks_(tasks),
      id_(ReadBinding(env.disk(), name_)) {
  Announce(env_, id_);
}

const std::string* ClusterIdentity::NewerId() const {
  const std::string* const id = system_.records().Find(kClusterRecord);
  return id != nullptr && *id != id_ ? id : nullptr;
}

void ClusterIdentity::Follow() {
  if (NewerId() != nullptr && !std::exchange(adopting_, true)) tasks_.Spawn(Adopt());
}

Task<void> ClusterIdentity::Adopt() {
  while (!replicas_.status(kSystemGroup).caught_up)
    co_await Sleep(env_.executor(), kCaughtUpPollInterval);
  adopting_ = false;
  const std::string* const id = NewerId();
  if (id == nullptr) co_return;
  id_ = *id;
  Announce(env_, id_);
  const Status saved = ReplaceFile(env_.disk(), std::string(kBindingFolder),
                                   std::string(kBindingFile), EncodeBinding(name_, id_))
                           .status();
  if (saved.ok()) co_return;
  env_.Log(LogLevel::kWarning,
           StrCat("the cluster's id could not be stored, so this node learns it "
                  "again after its next start: ",
                  saved.message()));
}

}  // namespace quadraft::node
