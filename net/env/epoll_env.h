// The Env of production: epoll, TCP, files, the machine's clocks. One per process (tests have several).
//
//   QR_ASSIGN_OR_RETURN(auto env, EpollEnv::Create({.node = NodeId{1}, .data_dir = "/var/lib/quadraft/1",
//       .peers = {{NodeId{2}, "10.0.0.2:7001"}}, .peer_listen = "0.0.0.0:7001"}));
//   Node node(*env, ...);
//   env->Run();  // Until env->Stop(), which a signal handler or another thread may call.
//
// Whoever calls Run is the loop; everything built on the env is used from it only, and destroyed before it.
#ifndef QUADRAFT_NET_ENV_EPOLL_ENV_H_
#define QUADRAFT_NET_ENV_EPOLL_ENV_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/env/env.h"
#include "net/env/certificate_watch.h"
#include "net/env/descriptors.h"
#include "net/env/event_loop.h"
#include "net/env/log_writer.h"
#include "net/env/peer_mesh.h"
#include "net/tls/context.h"

namespace quadraft::net {

class IoThreads;

struct TlsOptions {
  TlsFiles server;  // For Listen("tls://..."); no certificate: there is none.
  bool server_of_all = false;  // As TlsUse::kServerOfAll.
  TlsFiles client;  // For Connect("tls://...").
  TlsFiles peers;   // For messages between nodes; no certificate and no secret: they go as they are.
  bool peers_plain_too = false;  // As TlsUse::kPeersToBe.
  bool peers_strict = false;     // As MeshOptions::strict_certificates.
  // This applies to all three kinds of connections.
  TlsPolicy policy;
};

// In a data directory that was restored or recovered: the name of the new cluster, so that nodes of the old one keep out.
inline constexpr std::string_view kClusterNameFile = "cluster-name";

struct EpollOptions {
  NodeId node{1};
  std::string data_dir;                  // Empty: a program without files (clients).
  std::string cluster;                   // Peers of another one are refused. Empty: as the folder says (kClusterNameFile), else "quadraft".
  std::map<NodeId, std::string> peers;   // Where the other nodes listen for messages, as far as known.
  bool pin_peers = false;                // What `peers` says stands, whatever nodes say (proxies, translated addresses).
  std::string peer_listen;               // Where the others reach this node; empty: no messages are received.
  std::string peer_bind;                 // What to listen at for them; empty: peer_listen.
  TlsOptions tls;
  int offload_threads = 0;               // 0: one per spare core, at least one.
  std::optional<uint64_t> random_seed;   // Else from the kernel.
  LogLevel log_level = LogLevel::kInfo;
  bool log_json = false;
  std::string log_file;        // Empty: standard error.
  std::string log_first_line;  // Goes before all others.
  // Takes each line that passes log_level instead of stderr, without time and level.
  absl::AnyInvocable<void(LogLevel, std::string_view line)> log_sink;
  // The threads that serve accepted streams while the loop is loaded (io_threads.h). With 0 the loop does it all.
  int io_threads = 0;
  // If this is set, it says when the loop counts as loaded.
  std::function<bool()> loaded_for_testing;
};

class EpollEnv : public Env, private Network {
 public:
  // FailedPrecondition: the data directory is in use. AlreadyExists: the port is taken. InvalidArgument: bad address, or a file of
  // `tls` that is not what it should be.
  static StatusOr<std::unique_ptr<EpollEnv>> Create(EpollOptions options);
  ~EpollEnv() override;

  void Run();
  void RunOnce(Duration max_wait);  // For tests and tools with a loop of their own.
  void Stop();                      // Signal-safe.
  EventLoop& loop() { return loop_; }
  Status SetLog(const LogOptions& options) { return log_.Set(options); }  // InvalidArgument: the file.
  std::string RecentLog() const { return log_.Recent(); }
  void ReadCertificates();  // If they have changed. It happens by itself, too, a little later.
  const CertificateWatch& certificates() const { return certificates_; }

  const std::string& cluster() const { return options_.cluster; }
  void Greet(std::string_view address) { mesh_->Greet(address); }  // As PeerMesh has it.
  std::string peer_address() const { return mesh_->address(); }  // As bound.
  const MeshStats& mesh_stats() const { return mesh_->stats(); }
  const TlsPolicy& tls_policy() const { return options_.tls.policy; }
  TlsHandshakes tls_handshakes() const;  // With clients, other nodes and other servers.
  size_t connections_on_io_threads() const;

  Clock& clock() override { return loop_.clock(); }
  Executor& executor() override;
  Network& network() override { return *this; }
  Disk& disk() override { return *disk_; }
  Random& random(std::string_view name) override;
  std::string Secret(size_t bytes) override;
  void Log(LogLevel level, std::string_view line) override;

 private:
  EpollEnv(EpollOptions options, int offload_threads, uint64_t seed);
  Status FindClusterName();
  Status LoadCertificates();
  Status LoadClientTls();  // At its first use.
  void RenewCertificates();  // Now and then.
  void FollowPeerSecrets();

  void SetAddress(NodeId node, std::string_view address) override { mesh_->SetPeer(node, address); }
  void Send(NodeId to, Channel channel, std::string payload) override;
  void OnMessage(Channel channel, MessageHandler handler) override;
  StatusOr<std::unique_ptr<Listener>> Listen(std::string_view address,
                                             AcceptHandler on_accept) override;
  void Connect(std::string_view address, ConnectHandler done) override;
  bool StartTls(std::unique_ptr<Stream> plain, ConnectHandler done) override;
  size_t accepted_streams_max() const override;
  void SetClusterId(std::string_view id) override { mesh_->SetClusterId(id); }
  Status CheckPeer(NodeId peer) const override { return mesh_->CheckPeer(peer); }

  EpollOptions options_;
  const uint64_t seed_;
  const DescriptorShares descriptors_ = ShareDescriptors();
  EventLoop loop_;
  std::unique_ptr<IoThreads> io_threads_;  // Null without any.
  LogWriter log_;
  std::unique_ptr<Disk> disk_;
  std::map<std::string, Random, std::less<>> randoms_;
  std::unique_ptr<TlsContext> tls_server_, tls_client_, tls_peers_;  // Null: not wanted; that of clients, too: not needed yet.
  CertificateWatch certificates_{*this};
  // The ids of the peer secrets that FollowPeerSecrets last saw.
  std::vector<std::string> peer_secret_ids_;
  std::unique_ptr<PeerMesh> mesh_;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_EPOLL_ENV_H_
