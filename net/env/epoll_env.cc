#include "net/env/epoll_env.h"

#include <errno.h>
#include <signal.h>
#include <sys/random.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/env/read_file.h"
#include "net/env/file_disk.h"
#include "net/env/address.h"
#include "net/env/io_threads.h"
#include "net/env/tcp_network.h"

namespace quadraft::net {
namespace {

constexpr int kDescriptorsWanted = 16'384;  // http::ServerOptions::connections_max, and the tables of 30 GB.

int SpareCores() { return std::max(1, static_cast<int>(std::thread::hardware_concurrency()) - 1); }

StatusOr<uint64_t> KernelSeed() {
  uint64_t seed = 0;
  if (getrandom(&seed, sizeof(seed), 0) != sizeof(seed)) return Unavailable("getrandom: ", errno);
  return seed;
}

// Says its address as it was asked for.
class TlsListener : public Listener {
 public:
  explicit TlsListener(std::unique_ptr<Listener> tcp) : tcp_(std::move(tcp)) {}
  std::string address() const override { return StrCat(kTlsScheme, tcp_->address()); }

 private:
  std::unique_ptr<Listener> tcp_;
};

}  // namespace

StatusOr<std::unique_ptr<EpollEnv>> EpollEnv::Create(EpollOptions options) {
  signal(SIGPIPE, SIG_IGN);  // A broken pipe is an error code for us (stdout of a client, too),
  signal(SIGXFSZ, SIG_IGN);  // and so is a file that grew to its limit (ulimit -f, LimitFSIZE).
  uint64_t seed;
  if (options.random_seed.has_value()) {
    seed = *options.random_seed;
  } else {
    QR_ASSIGN_OR_RETURN(seed, KernelSeed());
  }
  const int threads = options.offload_threads > 0 ? options.offload_threads : SpareCores();
  std::unique_ptr<EpollEnv> env(new EpollEnv(std::move(options), threads, seed));
  const EpollOptions& said = env->options_;
  QR_RETURN_IF_ERROR(env->SetLog({.level = said.log_level, .json = said.log_json, .file = said.log_file}));
  if (!said.log_first_line.empty()) env->Log(LogLevel::kInfo, said.log_first_line);
  if (env->options_.data_dir.empty()) {
    env->disk_ = MakeNoDisk();
  } else {
    if (env->descriptors_.limit < kDescriptorsWanted) {
      env->Log(LogLevel::kWarning, StrCat("this process may have ", env->descriptors_.limit, " descriptors (ulimit -n, LimitNOFILE): at most ",
                                          env->descriptors_.clients_max, " clients at a time, as files need the others; ", kDescriptorsWanted, " are recommended"));
    }
    QR_ASSIGN_OR_RETURN(env->disk_, FileDisk::Open(env->options_.data_dir, env->loop_));
  }
  QR_RETURN_IF_ERROR(env->FindClusterName());
  QR_RETURN_IF_ERROR(env->LoadCertificates());
  if (said.io_threads > 0) {
    QR_ASSIGN_OR_RETURN(env->io_threads_, IoThreads::Start(env->loop_, said.io_threads, said.loaded_for_testing));
  }
  env->mesh_ = std::make_unique<PeerMesh>(
      *env, env->loop_,
      MeshOptions{env->options_.node, env->options_.cluster, env->options_.peers, env->options_.pin_peers, env->tls_peers_.get(), env->options_.tls.peers_strict});
  if (!env->options_.peer_listen.empty()) {
    QR_RETURN_IF_ERROR(env->mesh_->Listen(env->options_.peer_listen, env->options_.peer_bind));
  }
  return env;
}

EpollEnv::EpollEnv(EpollOptions options, int offload_threads, uint64_t seed)
    : options_(std::move(options)), seed_(seed), loop_(offload_threads), log_(options_.node) {}

Status EpollEnv::FindClusterName() {
  const std::string file(kClusterNameFile);
  std::string known;
  if (!options_.data_dir.empty() && disk_->Exists(file)) {
    QR_ASSIGN_OR_RETURN(known, ReadFile(*disk_, file));
  }
  std::string& said = options_.cluster;
  if (!known.empty() && !said.empty() && said != known)
    return FailedPrecondition("the folder ", options_.data_dir, " belongs to cluster '", known, "', and not to '", said, "'");
  if (said.empty()) said = known.empty() ? "quadraft" : known;
  return OkStatus();
}

Status EpollEnv::LoadCertificates() {
  const TlsOptions& tls = options_.tls;
  if (!tls.server.certificate.empty()) {
    QR_ASSIGN_OR_RETURN(tls_server_, TlsContext::Load(tls.server_of_all ? TlsUse::kServerOfAll : TlsUse::kServer, tls.server, tls.policy));
  }
  if (!tls.peers.certificate.empty() || !tls.peers.secret.empty()) {
    QR_ASSIGN_OR_RETURN(tls_peers_, TlsContext::Load(tls.peers_plain_too ? TlsUse::kPeersToBe : TlsUse::kPeers, tls.peers, tls.policy, options_.node));
    const auto own = ParseHostPort(options_.peer_listen);
    const std::string host = tls.peers_strict && own.ok() ? own->host : "";
    if (const Status fits = tls_peers_->BindToNode(options_.node, host); !fits.ok())
      Log(LogLevel::kError, Message(fits));
    // A file that is refused for the peers must not be shown to clients either.
    if (tls_server_ != nullptr && tls.server.certificate == tls.peers.certificate)
      tls_server_->BindToNode(options_.node, host).IgnoreError();
  }
  if (tls.client != TlsFiles()) {
    QR_ASSIGN_OR_RETURN(tls_client_, TlsContext::Load(TlsUse::kClient, tls.client, tls.policy));
  }
  certificates_.Add("clients", tls_server_.get());
  certificates_.Add("nodes", tls_peers_.get());
  certificates_.Add("", tls_client_.get());
  const bool serves = tls_server_ != nullptr || tls_peers_ != nullptr;  // Else there is nothing to warn of, but authorities change.
  loop_.RunAfter(serves ? Duration(0) : kCertificatesLookedAt, [this] { RenewCertificates(); });
  return OkStatus();
}

void EpollEnv::RenewCertificates() {
  loop_.RunAfter(kCertificatesLookedAt, [this] { RenewCertificates(); });
  ReadCertificates();
}

void EpollEnv::ReadCertificates() {
  certificates_.Read();
  FollowPeerSecrets();
}

void EpollEnv::FollowPeerSecrets() {
  if (tls_peers_ == nullptr || tls_peers_->secret_ids() == peer_secret_ids_) return;
  peer_secret_ids_ = tls_peers_->secret_ids();
  const std::string own = tls_peers_->own_secret_id();
  Log(LogLevel::kInfo, StrCat("peer secrets: this node uses ", own.empty() ? tls_peers_->files().certificate : own, " and accepts ",
                              absl::StrJoin(peer_secret_ids_, ", ")));
  mesh_->FollowSecrets();
}

TlsHandshakes EpollEnv::tls_handshakes() const {
  TlsHandshakes sum;
  for (const TlsContext* const context : {tls_server_.get(), tls_peers_.get(), tls_client_.get()}) {
    if (context != nullptr) sum += context->handshakes();
  }
  return sum;
}

size_t EpollEnv::connections_on_io_threads() const { return io_threads_ == nullptr ? 0 : io_threads_->connections(); }

EpollEnv::~EpollEnv() {
  mesh_ = nullptr;   // No message any more,
  disk_ = nullptr;   // no sync's completion,
  loop_.Shutdown();  // and nothing that was posted or offloaded.
}

Executor& EpollEnv::executor() {
  if (io_threads_ != nullptr) return *io_threads_;
  return loop_;
}

void EpollEnv::Run() { loop_.Run(); }
void EpollEnv::RunOnce(Duration max_wait) { loop_.RunOnce(max_wait); }
void EpollEnv::Stop() { loop_.Stop(); }

Random& EpollEnv::random(std::string_view name) {
  const auto found = randoms_.find(name);
  if (found != randoms_.end()) return found->second;
  return randoms_.emplace(std::string(name), Random(seed_, name)).first->second;
}

std::string EpollEnv::Secret(size_t bytes) {
  std::string secret(bytes, '\0');
  for (size_t filled = 0; filled < bytes;) {
    const ssize_t got = getrandom(secret.data() + filled, bytes - filled, 0);
    QR_CHECK(got > 0 || errno == EINTR) << "getrandom: " << errno;
    if (got > 0) filled += static_cast<size_t>(got);
  }
  return secret;
}

void EpollEnv::Log(LogLevel level, std::string_view line) {
  if (!log_.Wants(level)) return;
  if (options_.log_sink) {
    options_.log_sink(level, line);
  } else {
    log_.Write(clock().WallNow(), level, line);
  }
}

void EpollEnv::Send(NodeId to, Channel channel, std::string payload) {
  mesh_->Send(to, channel, std::move(payload));
}
void EpollEnv::OnMessage(Channel channel, MessageHandler handler) {
  mesh_->OnMessage(channel, std::move(handler));
}
StatusOr<std::unique_ptr<Listener>> EpollEnv::Listen(std::string_view address,
                                                     AcceptHandler on_accept) {
  const StreamTuning tuning = {.descriptors = descriptors_};
  if (!address.starts_with(kTlsScheme)) return TcpListen(loop_, address, std::move(on_accept), tuning, nullptr, io_threads_.get());
  if (tls_server_ == nullptr) return InvalidArgument("cannot listen on ", address, ": there is no certificate");
  auto listener = TcpListen(loop_, address.substr(kTlsScheme.size()), std::move(on_accept), tuning, tls_server_.get(), io_threads_.get());
  if (!listener.ok()) return Annotate(listener.status(), address);
  return std::unique_ptr<Listener>(std::make_unique<TlsListener>(*std::move(listener)));
}
void EpollEnv::Connect(std::string_view address, ConnectHandler done) {
  const StreamTuning tuning = {.descriptors = descriptors_};
  if (!address.starts_with(kTlsScheme)) return TcpConnect(loop_, address, std::move(done), tuning);
  if (const Status loaded = LoadClientTls(); !loaded.ok()) return loop_.Post([done = std::move(done), loaded]() mutable { done(loaded); });
  TcpConnect(loop_, address.substr(kTlsScheme.size()), std::move(done), tuning, tls_client_.get());
}
bool EpollEnv::StartTls(std::unique_ptr<Stream> plain, ConnectHandler done) {
  if (const Status loaded = LoadClientTls(); loaded.ok()) {
    TcpStartTls(loop_, std::move(plain), std::move(done), {.descriptors = descriptors_}, *tls_client_);
  } else {
    loop_.Post([done = std::move(done), loaded]() mutable { done(loaded); });
  }
  return true;
}
Status EpollEnv::LoadClientTls() {
  if (tls_client_ != nullptr) return OkStatus();
  QR_ASSIGN_OR_RETURN(tls_client_, TlsContext::Load(TlsUse::kClient, options_.tls.client, options_.tls.policy));
  certificates_.Add("", tls_client_.get());
  return OkStatus();
}
size_t EpollEnv::accepted_streams_max() const {
  return AllTakenBelow(descriptors_.crowded_from) ? 0 : descriptors_.clients_max;
}

}  // namespace quadraft::net
