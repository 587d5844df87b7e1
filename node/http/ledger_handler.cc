#include "node/http/ledger_handler.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/audit/graph_set.h"
#include "core/base/mutant.h"
#include "core/ledger/words.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/auth/access.h"
#include "node/auth/readable_graphs.h"
#include "node/base/errors.h"
#include "node/ledger/ledgers.h"
#include "node/ledger/pages.h"
#include "node/ledger/prover.h"
#include "node/saga/json_value.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {
namespace {

// An answer waits this long for the leaves of the updates that came before its request.
constexpr Duration kLeavesWait = seconds(10);
constexpr size_t kLedgerJsonBytesMax = 128u << 10;
// A read is repeated this often if a compaction takes the versions of its timestamp.
constexpr int kLedgerReadsMax = 4;

using LedgerQuery = std::map<std::string, std::string, std::less<>>;

StatusOr<LedgerQuery> QueryOf(const http::Request& request,
                              std::initializer_list<std::string_view> names) {
  QR_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
  LedgerQuery query;
  for (const auto& [name, value] : fields) {
    if (std::ranges::find(names, name) == names.end())
      return InvalidArgument("this request has no parameter ", http::PercentEncode(name));
    if (value.empty() || !query.emplace(name, value).second)
      return InvalidArgument("the parameter ", name, " needs exactly one value");
  }
  return query;
}

// What a GET of a checkpoint, an extension, leaves or a leaf's proof asks for.
struct TreeRequest {
  CheckpointChoice choice;
  // This is the old size, or the index of a leaf.
  uint64_t number = 0;
};

StatusOr<TreeRequest> ParseTreeRequest(const http::Request& request, std::string_view page) {
  const std::string name = page == "extension" ? "old" : page == "proof" ? "leaf" : "from";
  QR_ASSIGN_OR_RETURN(LedgerQuery query,
                      page == "checkpoint" ? QueryOf(request, {"origin", "cosigner"})
                      : page == "leaves"   ? QueryOf(request, {"origin", name})
                                           : QueryOf(request, {"origin", "cosigner", name}));
  const bool needed = page == "extension" || page == "proof" || query.contains(name);
  const std::optional<uint64_t> number = needed ? ledger::NumberOfText(query[name]) : 0;
  if (!number) return InvalidArgument("the parameter ", name, " must be a whole number");
  return TreeRequest{{query["origin"], query["cosigner"]}, *number};
}

StatusOr<std::optional<Timestamp>> TimestampIn(const LedgerQuery& query, const LedgerStore& store) {
  const auto text = query.find("at");
  if (text == query.end()) return std::optional<Timestamp>();
  QR_ASSIGN_OR_RETURN(const sparql::Moment moment, sparql::DecodeMoment("at", text->second));
  if (!moment.time) return moment.timestamp;
  const WallTime now = store.parts().env.clock().WallNow();
  QR_ASSIGN_OR_RETURN(const Mark mark, Marks(store.records()).Resolve(*moment.time, now));
  return std::optional(mark.at);
}

// Reads a JSON object with a public key and one further text.
StatusOr<std::pair<ledger::PublicKey, std::string>> KeyAndText(const http::Request& request,
                                                               std::string_view member) {
  QR_RETURN_IF_ERROR(QueryOf(request, {}).status());
  QR_ASSIGN_OR_RETURN(const saga::JsonValue json,
                      saga::ParseJson(request.body, kLedgerJsonBytesMax));
  QR_RETURN_IF_ERROR(json.CheckMembers({"key", member}));
  QR_ASSIGN_OR_RETURN(const std::string key_text, json.TextOf("key"));
  QR_ASSIGN_OR_RETURN(ledger::PublicKey key, ledger::PublicKey::Parse(key_text));
  QR_ASSIGN_OR_RETURN(std::string text, json.TextOf(member));
  return std::pair(std::move(key), std::move(text));
}

template <typename T>
StatusOr<http::Response> LedgerFile(const StatusOr<T>& file) {
  QR_RETURN_IF_ERROR(file.status());
  return TextResponse(200, file->Text());
}

http::Response LedgerJsonResponse(const std::string& json, int status = 200) {
  return TextResponse(status, json + "\n", "application/json");
}

Status CheckHasTree(const LedgerView& view) {
  if (view.dropped()) return NotFound("the ledger '", view.record.name, "' is being dropped");
  if (view.head_quad) return OkStatus();
  return Unavailable("the ledger '", view.record.name, "' has not begun; see `quadraft status`");
}

}  // namespace

void LedgerHandler::LedgersPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(std::move(request), std::move(writer)));
}

Task<void> LedgerHandler::Serve(http::Request request, http::ResponseWriter writer) {
  StatusOr<http::Response> response = co_await Route(request, &writer.notes());
  for (int reads = 1; reads < kLedgerReadsMax && OldestLeft(response.status()); ++reads)
    response = co_await Route(request, &writer.notes());
  if (response.ok()) co_return SendResponse(writer, *std::move(response));
  // An error about a proof may quote its quad.
  if (!request.path.ends_with("/proof")) writer.notes().reason = Message(response.status());
  RespondError(writer, response.status(), AcceptOf(request));
}

LedgerHandler::Answer LedgerHandler::Route(const http::Request& request, http::AnswerNotes* notes) {
  if (request.path.starts_with("/cosigner")) co_return co_await Cosign(request);
  if (request.path == "/ledgers") co_return co_await List(request);
  std::string_view rest = request.path;
  rest.remove_prefix(std::string_view("/ledgers/").size());
  const size_t slash = std::min(rest.find('/'), rest.size());
  QR_CO_ASSIGN_OR_RETURN(const std::string name, http::PercentDecode(rest.substr(0, slash)));
  QR_CO_RETURN_IF_ERROR(CheckLedgerName(name));
  if (slash == rest.size()) co_return co_await Manage(request, name);
  const std::string page(rest.substr(slash + 1));
  if (request.method != "POST") co_return co_await ReadTree(request, name, page);
  if (page == "proof") co_return co_await ProveQuad(request, name, notes);
  QR_CO_ASSIGN_OR_RETURN(const auto body, KeyAndText(request, "checkpoint"));
  QR_CO_ASSIGN_OR_RETURN(ledger::Note note, ledger::Note::Parse(body.second));
  QR_CO_RETURN_IF_ERROR(co_await parts_.ledgers.KeepCosigned(name, body.first, std::move(note)));
  co_return http::Response{.status = 204};
}

Task<StatusOr<std::string>> LedgerHandler::Describe(const http::Request& request,
                                                    std::string name) {
  LedgerStore& store = parts_.ledgers.store();
  QR_CO_ASSIGN_OR_RETURN(const LedgerView view, co_await store.Load(name));
  QR_CO_ASSIGN_OR_RETURN(const LedgerOrigins ended, co_await store.LoadEndedOrigins(view));
  // A prefix may name a graph that the user must not know of.
  co_return LedgerJson(view, ended, parts_.access.CheckReadsAll(request.by).ok());
}

LedgerHandler::Answer LedgerHandler::List(const http::Request& request) {
  const StatusOr<LedgerQuery> nothing = QueryOf(request, {});
  QR_CO_RETURN_IF_ERROR(nothing.status());
  QR_CO_RETURN_IF_ERROR(co_await parts_.ledgers.store().Freshen());
  std::vector<std::string> names, rows;
  for (const auto& [name, record] : parts_.ledgers.store().all()) names.push_back(name);
  for (const std::string& name : names) {
    StatusOr<std::string> row = co_await Describe(request, name);
    if (absl::IsNotFound(row.status())) continue;
    QR_CO_RETURN_IF_ERROR(row.status());
    rows.push_back(*std::move(row));
  }
  co_return LedgerJsonResponse(StrCat("{\"ledgers\": ", JsonRows(rows), "}"));
}

LedgerHandler::Answer LedgerHandler::Manage(const http::Request& request, std::string name) {
  const StatusOr<LedgerQuery> nothing = QueryOf(request, {});
  QR_CO_RETURN_IF_ERROR(nothing.status());
  if (request.method == "DELETE") {
    QR_CO_ASSIGN_OR_RETURN(const bool gone, co_await parts_.ledgers.Drop(name));
    co_return http::Response{.status = gone ? 204 : 202};
  }
  bool created = false;
  if (request.method == "PUT") {
    QR_CO_ASSIGN_OR_RETURN(LedgerScope scope, LedgerScope::Parse(request.body));
    QR_CO_ASSIGN_OR_RETURN(created, co_await parts_.ledgers.Create(name, std::move(scope)));
  }
  const StatusOr<std::string> json = co_await Describe(request, name);
  if (json.ok()) co_return LedgerJsonResponse(*json, created ? 201 : 200);
  if (!created) co_return json.status();
  // Unavailable would say that nothing was done.
  co_return DeadlineExceeded("the ledger was created, but cannot be read: ",
                             Message(json.status()));
}

// A ledger that is behind still answers, with the leaves that it has.
LedgerHandler::Answer LedgerHandler::ReadTree(const http::Request& request, std::string name,
                                              std::string page) {
  QR_CO_ASSIGN_OR_RETURN(const TreeRequest asked, ParseTreeRequest(request, page));
  LedgerStore& store = parts_.ledgers.store();
  bool covered = false;
  QR_CO_ASSIGN_OR_RETURN(
      LedgerView view,
      co_await store.AwaitLeaves(name, std::nullopt, store.Now() + kLeavesWait, &covered));
  QR_CO_RETURN_IF_ERROR(CheckHasTree(view));
  LedgerProver prover(store, std::move(view));
  QR_CO_RETURN_IF_ERROR(co_await prover.Prepare(asked.choice));
  if (page == "checkpoint") co_return LedgerFile(prover.Checkpoint());
  if (page == "extension") co_return LedgerFile(co_await prover.Extend(asked.number));
  // A leaf tells when some graph has changed, and by how many quads.
  QR_CO_RETURN_IF_ERROR(parts_.access.CheckReadsAll(request.by));
  if (page == "proof") co_return LedgerFile(co_await prover.ProveLeaf(asked.number));
  QR_CO_ASSIGN_OR_RETURN(const auto leaves, co_await prover.Leaves(asked.number));
  std::string lines;
  for (const ledger::Leaf& leaf : leaves) lines += leaf.Text();
  co_return TextResponse(200, std::move(lines));
}

LedgerHandler::Answer LedgerHandler::ProveQuad(const http::Request& request, std::string name,
                                               http::AnswerNotes* notes) {
  // The audit log must not keep a quad that may be erased later.
  notes->text = "a proof of one quad";
  StatusOr<LedgerQuery> query = QueryOf(request, {"origin", "cosigner", "at"});
  QR_CO_RETURN_IF_ERROR(query.status());
  QR_CO_ASSIGN_OR_RETURN(rdf::Quad quad, ledger::ParseQuadLine(request.body));
  LedgerStore& store = parts_.ledgers.store();
  QR_CO_RETURN_IF_ERROR(co_await store.Freshen());
  QR_CO_ASSIGN_OR_RETURN(const std::optional<Timestamp> at, TimestampIn(*query, store));
  bool covered = false;
  QR_CO_ASSIGN_OR_RETURN(LedgerView view,
                         co_await store.AwaitLeaves(name, at, store.Now() + kLeavesWait, &covered));
  const std::string graph = GrantedNameOf(quad.graph);
  if (request.by != nullptr && !QR_MUTANT("proof-without-right")) {
    const Access::RightsPtr rights = parts_.access.RightsOf(*request.by);
    if (!MayReadGraph(rights.get(), quad.graph))
      co_return GraphRefusal(rights->graphs, auth::kRead, graph);
  }
  audit::GraphSet read;
  read.Add(graph);
  notes->read = read.Text();
  notes->written = "";
  QR_CO_RETURN_IF_ERROR(CheckHasTree(view));
  if (!view.record.scope.Covers(quad.graph))
    co_return NotFound("the ledger '", name, "' does not cover the graph of that quad");
  LedgerProver prover(store, std::move(view));
  const CheckpointChoice choice{(*query)["origin"], (*query)["cosigner"]};
  QR_CO_RETURN_IF_ERROR(co_await prover.Prepare(choice));
  const StatusOr<ledger::Proof> proof = co_await prover.ProveQuad(std::move(quad), at);
  // A ledger that is behind may lack the last change of the quad.
  if (!covered && !(proof.ok() && proof->leaf.at == at)) {
    co_return Unavailable("the ledger '", name,
                          "' has not logged all changes up to that moment yet; retry later, or "
                          "name the exact timestamp of an older change");
  }
  co_return LedgerFile(proof);
}

LedgerHandler::Answer LedgerHandler::Cosign(const http::Request& request) {
  const StatusOr<LedgerQuery> nothing = QueryOf(request, {});
  QR_CO_RETURN_IF_ERROR(nothing.status());
  Cosigner& cosigner = parts_.ledgers.cosigner();
  if (request.path == "/cosigner/checkpoints") {
    QR_CO_ASSIGN_OR_RETURN(ledger::Extension extension, ledger::Extension::Parse(request.body));
    co_return LedgerFile(co_await cosigner.Cosign(std::move(extension)));
  }
  if (request.path == "/cosigner/origins") {
    QR_CO_ASSIGN_OR_RETURN(const auto body, KeyAndText(request, "origin"));
    QR_CO_RETURN_IF_ERROR(co_await cosigner.Introduce(body.first, body.second));
    co_return http::Response{.status = 204};
  }
  QR_CO_RETURN_IF_ERROR(co_await parts_.ledgers.store().Freshen());
  QR_CO_ASSIGN_OR_RETURN(const std::string json, CosignerJson(cosigner));
  co_return LedgerJsonResponse(json);
}

}  // namespace quadraft::node
