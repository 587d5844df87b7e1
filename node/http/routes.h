// From requests to flows and back to answers. Which path does what stands in one table, Paths() of node/http/paths.h.
#ifndef QUADRAFT_NODE_HTTP_ROUTES_H_
#define QUADRAFT_NODE_HTTP_ROUTES_H_

#include <optional>
#include <string>

#include "core/http/message.h"
#include "net/http/server.h"
#include "node/auth/witness_logins.h"
#include "node/base/metrics_history.h"
#include "node/cluster/members.h"
#include "node/http/graph_store.h"
#include "node/http/paths.h"
#include "node/http/request_decoder.h"
#include "node/node.h"
#include "node/query/queries.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

// Said to whoever would ask everybody to log in while nobody could.
inline constexpr std::string_view kNoAdmin = "nobody could log in: make an admin first (`quadraft user add NAME --role admin`)";

class Routes {
 public:
  explicit Routes(Node& node);
  void Handle(http::Request request, http::ResponseWriter writer);
  static std::span<const Path> Table();

 private:
  struct UpdateTime {
    MonotonicTime deadline;
    Duration patience;  // Without a leader.
  };
  // Whoever sends it has to log in, and to have the path's right (routes_access.cc).
  Task<void> Admit(const Path& path, http::Request request, AuditTrail::RecordPtr record, http::ResponseWriter writer);
  // Whether it is asked who sends it. Before anything that only admins may do a node makes sure that it has heard whether logins are asked for.
  bool IsJudged(auth::Right needed) const {
    return needed != auth::kOpen && (node_.access_->required() || needed == auth::kAdmin || node_.storage_->is_witness());
  }
  Task<Status> Judge(auth::Right needed, http::Request* request, http::Headers* answer);
  Task<Status> JudgeByWhatIsKnown(auth::Right needed, http::Request* request, http::Headers* answer);
  // As Access::Check, but nobody is refused for what this node has not heard of yet.
  Task<Status> MayDo(auth::Right needed, PrincipalPtr by);
  void Dispatch(const Path& path, http::Request request, http::ResponseWriter writer);
  void LoginPage(http::Request request, http::ResponseWriter writer);
  void AccountsPage(http::Request request, http::ResponseWriter writer);
  void RolesPage(http::Request request, http::ResponseWriter writer);
  void RightsPage(http::Request request, http::ResponseWriter writer);
  void AuditHeads(http::Request request, http::ResponseWriter writer);
  void Sparql(http::Request request, http::ResponseWriter writer);
  void SparqlAs(http::Request request, sparql::Dialect dialect, http::ResponseWriter writer);
  void Query(sparql::ProtocolRequest request, std::string base, bool head_only, http::ResponseWriter writer);
  void Answer(sparql::Query query, sparql::ProtocolRequest request, bool head_only, http::ResponseWriter writer);
  Task<void> Update(sparql::ProtocolRequest decoded, http::Request request, http::ResponseWriter writer);
  Task<void> Try(proto::MutationRequest request, PrincipalPtr by, MonotonicTime deadline, std::string accept, std::string_view warning,
                 http::ResponseWriter writer);
  void Describe(const http::Request& request, http::ResponseWriter writer);
  void Store(http::Request request, http::ResponseWriter writer);
  void StoreAs(http::Request request, const sparql::GraphStoreRules& rules, http::ResponseWriter writer);
  // `common`: the headers of every answer, to which it adds the ETag.
  Task<void> StoreRead(sparql::GraphStoreRequest request, http::Headers common, http::ResponseWriter writer);
  Task<void> StoreWrite(sparql::GraphStoreRequest request, std::string blank_scope, std::string body,
                        std::optional<proto::SessionRequest> session, http::ResponseWriter writer);
  Task<void> Mutate(proto::MutationRequest request, UpdateTime time, std::string accept, Success success,
                    http::ResponseWriter writer);
  // As other stores have it (routes_foreign.cc).
  void Fuseki(http::Request request, http::ResponseWriter writer);
  void Rdf4jProtocol(http::Request request, http::ResponseWriter writer);
  void Rdf4jRepositories(http::Request request, http::ResponseWriter writer);
  void Rdf4jRepository(http::Request request, http::ResponseWriter writer);
  void Rdf4jStatements(http::Request request, http::ResponseWriter writer);
  void Rdf4jList(http::Request request, http::ResponseWriter writer);
  void Rdf4jNamespaces(http::Request request, http::ResponseWriter writer);
  Task<void> ServeNamespaces(std::optional<std::string> prefix, http::Request request, http::ResponseWriter writer);
  void Rdf4jGraphs(http::Request request, http::ResponseWriter writer);
  void Rdf4jSize(http::Request request, http::ResponseWriter writer);
  Task<void> CountQuads(std::vector<rdf::Term> graphs, http::Request request, http::ResponseWriter writer);
  void Rdf4jRefuse(http::Request request, http::ResponseWriter writer);
  void Greeting(http::Request request, http::ResponseWriter writer);
  void Console(http::Request request, http::ResponseWriter writer);
  void Live(http::Request request, http::ResponseWriter writer);
  void Ready(http::Request request, http::ResponseWriter writer);
  void QueriesPage(http::Request request, http::ResponseWriter writer);
  void ClusterPage(http::Request request, http::ResponseWriter writer);
  void SessionsPage(http::Request request, http::ResponseWriter writer);
  Task<void> ChangeSession(proto::SessionRequest session, http::Request request, http::ResponseWriter writer);
  void MembersPage(http::Request request, http::ResponseWriter writer);
  Task<void> ChangeMembers(MembersRequest request, std::string accept, http::ResponseWriter writer);
  void ShardsPage(http::Request request, http::ResponseWriter writer);
  void SettingsPage(http::Request request, http::ResponseWriter writer);
  Task<void> ChangeSetting(txn::RecordChange change, std::string accept, http::ResponseWriter writer);
  void ReloadSettings(http::Request request, http::ResponseWriter writer);
  void UpgradePage(http::Request request, http::ResponseWriter writer);
  Task<void> FinalizeUpgrade(std::string accept, http::ResponseWriter writer);
  void BackupPage(http::Request request, http::ResponseWriter writer);
  void DrainPage(http::Request request, http::ResponseWriter writer);
  void StatusJson(http::Request request, http::ResponseWriter writer);
  // For those who watch the node (routes_metrics.cc).
  void MetricsText(http::Request request, http::ResponseWriter writer);
  void MetricsHistoryPage(http::Request request, http::ResponseWriter writer);
  Task<void> SendHistory(HistoryRange range, http::ResponseWriter writer);
  void LogPage(http::Request request, http::ResponseWriter writer);
  void AlertsPage(http::Request request, http::ResponseWriter writer);
  void BackupDone(http::Request request, http::ResponseWriter writer);

  MonotonicTime Deadline(const sparql::RequestOptions& options, Duration otherwise) const;
  // Of an update of so many bytes, and whether it is to be evaluated. Plain data takes no longer than finding a leader and sending
  // them. The request may say otherwise.
  UpdateTime TimeOf(const sparql::RequestOptions& options, size_t bytes, bool evaluated) const;
  // With the node's bounds and the request's.
  QueryRequest NewQuery(sparql::ResultFormat format, const sparql::RequestOptions& options) const;

  const RuntimeSettings& CurrentRules() const { return node_.rules_->Now(); }

  Node& node_;
  RequestDecoder decoder_;
  WitnessLogins witness_logins_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_ROUTES_H_
