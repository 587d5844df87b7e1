// The master keys of a simulated cluster that encrypts its folders, and the check of every byte
// that its servers append.
//
// The run fails if a server writes plain data although its keyring forbids that, if a nonce occurs
// twice on any disks, or if a start with a wrong key changes a byte or succeeds. A disk that goes
// back to an older image is a cloned folder, so the second rule covers those too.
#ifndef QUADRAFT_SIM_CLUSTER_CLUSTER_KEYS_H_
#define QUADRAFT_SIM_CLUSTER_CLUSTER_KEYS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "core/base/status.h"
#include "node/keys/sealed_env.h"
#include "node/node_options.h"
#include "sim/world/world.h"

namespace quadraft::sim {

// Returns keys with which every simulated folder opens. There are two master keys, and `swapped`
// says which of them is the old one.
node::MasterKeys SimMasterKeys(bool swapped = false);

// Returns an error that names a file of `disk` with the text of an IRI, which all workloads write.
Status FindMarkedText(const SimDisk& disk);

class ClusterKeys {
 public:
  // `world` outlives this object. `violation` receives the first broken rule.
  ClusterKeys(World* world, Status* violation) : world_(*world), violation_(*violation) {}
  ClusterKeys(const ClusterKeys&) = delete;
  ClusterKeys& operator=(const ClusterKeys&) = delete;
  ~ClusterKeys();

  void Watch(NodeId server);
  // From now on a folder may be plain until its keyring says otherwise.
  void AllowPlainFolders() { allows_plain_ = true; }
  // From now on some starts change the master key.
  void ChangeMasterKeys() { changes_masters_ = true; }
  // The server's next starts have a wrong key or none, if its folder has a keyring.
  void SetWrongKey(NodeId server, bool wrong);

  // Completes the options of a start. Returns true if the start must be refused.
  bool Configure(NodeId server, node::NodeOptions* options);
  // These two enclose such a start.
  void BeforeRefusedStart(NodeId server);
  void AfterRefusedStart(NodeId server, const Status& started);

  // Returns true if a server with this harmed disk is bound to notice the harm (vouched.h).
  bool HarmIsNoticed(NodeId server) const;
  // Returns true if the server has lost both copies of its keyring.
  bool HasLostKeyring(NodeId server) const;

 private:
  struct DiskState {
    SimDisk::Image image;
    uint64_t used_bytes = 0, unsynced_bytes = 0, unsynced_names = 0;
    bool operator==(const DiskState&) const = default;
  };

  DiskState StateOf(NodeId server) const;
  Status CheckAppend(NodeId server, std::string_view path, uint64_t offset, std::string_view bytes);
  Status CheckNonces(std::string_view frames);

  World& world_;
  Status& violation_;
  bool allows_plain_ = false, changes_masters_ = false;
  std::set<NodeId> watched_, wrong_keys_, swapped_;
  // The sweep has copied the harmed logs of these servers, so their disks no longer list the harm.
  std::set<NodeId> harm_copied_;
  std::optional<DiskState> before_;
  absl::flat_hash_set<uint64_t> nonces_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CLUSTER_CLUSTER_KEYS_H_
