// Serves and describes /ledgers and /cosigner, and declares the feature.
#include <optional>
#include <utility>

#include "core/audit/graph_set.h"
#include "core/base/mutant.h"
#include "core/ledger/words.h"
#include "node/api/call.h"
#include "node/auth/request_scope.h"
#include "node/ledger/ledger_copies.h"
#include "node/ledger/ledgers.h"
#include "node/ledger/pages.h"
#include "node/ledger/prover.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {
namespace {
namespace ledger_api {

// An answer waits this long for the leaves of the updates that came before its request.
constexpr Duration kLeavesWait = seconds(10);
constexpr size_t kLedgerJsonBytesMax = 128u << 10;
// A read is repeated this often if a compaction takes the versions of its timestamp.
constexpr int kLedgerReadsMax = 4;

constexpr ParameterRules kRules = {.unknown = "this request has no parameter {encoded}",
                                   .repeated = "the parameter {name} needs exactly one value",
                                   .empty = "the parameter {name} needs exactly one value",
                                   .missing = "the parameter {name} must be a whole number",
                                   .number = "the parameter {name} must be a whole number"};

HttpAnswer ReadAgainIfGone(const Call& call, OperationFunction function) {
  for (int reads = 1;; ++reads) {
    StatusOr<http::Response> response = co_await function(call);
    if (reads == kLedgerReadsMax || !OldestLeft(response.status())) co_return response;
  }
}

LedgerStore& StoreOf(const Call& call) { return call.Get<Ledgers>().store(); }

// The records must be fresh, or the dataset's name could still lead to a dropped one.
Task<StatusOr<std::string>> KeyOf(const Call& call) {
  if (!call.dataset().empty()) QR_CO_RETURN_IF_ERROR(co_await StoreOf(call).Freshen());
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  co_return rdf::KeyInDataset(dataset, call.segment());
}

// The ledger of a further dataset tells nothing about the other datasets.
Status CheckReadsAllGraphs(const Call& call) {
  Access& access = call.node.access;
  if (!call.dataset().empty() && access.RightsOf(*call.by())->graphs.Everywhere(auth::kRead))
    return OkStatus();
  return access.CheckReadsAll(call.by());
}

CheckpointChoice ChoiceOf(const Call& call) { return {call.Text("origin"), call.Text("cosigner")}; }

StatusOr<std::optional<Timestamp>> TimestampIn(const Call& call) {
  if (!call.Has("at")) return std::optional<Timestamp>();
  QR_ASSIGN_OR_RETURN(const sparql::Moment moment, sparql::DecodeMoment("at", call.Text("at")));
  if (!moment.time) return moment.timestamp;
  const FeatureContext& context = StoreOf(call).context();
  QR_ASSIGN_OR_RETURN(const Mark mark,
                      Marks(context.records()).Resolve(*moment.time, context.WallNow()));
  return std::optional(mark.at);
}

// Reads a JSON object with a public key and one further text.
StatusOr<std::pair<ledger::PublicKey, std::string>> KeyAndText(const Call& call,
                                                               std::string_view member) {
  QR_ASSIGN_OR_RETURN(const JsonValue json, call.Body({"key", member}, kLedgerJsonBytesMax));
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

Status CheckHasTree(const LedgerView& view) {
  if (view.dropped()) return NotFound("the ledger '", view.record.name, "' is being dropped");
  if (view.head_quad) return OkStatus();
  return Unavailable("the ledger '", view.record.name, "' has not begun; see `quadraft status`");
}

Task<StatusOr<std::string>> Describe(const Call& call, std::string key) {
  QR_CO_ASSIGN_OR_RETURN(const LedgerView view, co_await StoreOf(call).Load(key));
  QR_CO_ASSIGN_OR_RETURN(const LedgerOrigins ended, co_await StoreOf(call).LoadEndedOrigins(view));
  // A prefix may name a graph that the user must not know of.
  co_return LedgerJson(view, ended, CheckReadsAllGraphs(call).ok());
}

HttpAnswer List(const Call& call) {
  QR_CO_RETURN_IF_ERROR(co_await StoreOf(call).Freshen());
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  Json rows;
  for (const std::string& key : StoreOf(call).Keys()) {
    if (rdf::SplitDatasetKey(key).dataset != dataset) continue;
    const StatusOr<std::string> row = co_await Describe(call, key);
    if (absl::IsNotFound(row.status())) continue;
    QR_CO_RETURN_IF_ERROR(row.status());
    rows.push_back(RawJson(*row));
  }
  co_return JsonResponse({{"ledgers", JsonLines(rows)}});
}

HttpAnswer Show(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string key, co_await KeyOf(call));
  co_return JsonTextResponse(co_await Describe(call, key));
}

HttpAnswer Create(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const LedgerScope scope, LedgerScope::Parse(call.request.body));
  QR_CO_ASSIGN_OR_RETURN(const std::string key, co_await KeyOf(call));
  QR_CO_ASSIGN_OR_RETURN(const bool created, co_await call.Get<Ledgers>().Create(key, scope));
  const StatusOr<std::string> json = co_await Describe(call, key);
  if (json.ok() || !created) co_return JsonTextResponse(json, created ? 201 : 200);
  // Unavailable would say that nothing was done.
  co_return DeadlineExceeded("the ledger was created, but cannot be read: ",
                             Message(json.status()));
}

HttpAnswer Drop(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string key, co_await KeyOf(call));
  QR_CO_ASSIGN_OR_RETURN(const bool gone, co_await call.Get<Ledgers>().Drop(key));
  co_return http::Response{.status = gone ? 204 : 202};
}

Task<StatusOr<LedgerView>> AwaitLeaves(const Call& call, std::optional<Timestamp> at,
                                       bool* covered) {
  QR_CO_ASSIGN_OR_RETURN(const std::string key, co_await KeyOf(call));
  co_return co_await StoreOf(call).AwaitLeaves(key, at, call.Now() + kLeavesWait, covered);
}

// A ledger that is behind still answers, with the leaves that it has.
Task<StatusOr<LedgerProver>> ProverOf(const Call& call) {
  // As in the ledger's files, a number has no sign and no leading zero.
  for (const char* const name : {"old", "from", "leaf"}) {
    if (!ledger::NumberOfText(call.Text(name, "0")))
      co_return InvalidArgument("the parameter ", name, " must be a whole number");
  }
  bool covered = false;
  QR_CO_ASSIGN_OR_RETURN(LedgerView view, co_await AwaitLeaves(call, std::nullopt, &covered));
  QR_CO_RETURN_IF_ERROR(CheckHasTree(view));
  LedgerProver prover(StoreOf(call), std::move(view));
  QR_CO_RETURN_IF_ERROR(co_await prover.Prepare(ChoiceOf(call)));
  co_return prover;
}

HttpAnswer Checkpoint(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const LedgerProver prover, co_await ProverOf(call));
  co_return LedgerFile(prover.Checkpoint());
}

HttpAnswer Extension(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(LedgerProver prover, co_await ProverOf(call));
  co_return LedgerFile(co_await prover.Extend(call.Number("old")));
}

HttpAnswer Leaves(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(LedgerProver prover, co_await ProverOf(call));
  // A leaf tells when some graph has changed, and by how many quads.
  QR_CO_RETURN_IF_ERROR(CheckReadsAllGraphs(call));
  QR_CO_ASSIGN_OR_RETURN(const auto leaves, co_await prover.Leaves(call.Number("from")));
  std::string lines;
  for (const ledger::Leaf& leaf : leaves) lines += leaf.Text();
  co_return TextResponse(200, std::move(lines));
}

HttpAnswer ProveLeaf(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(LedgerProver prover, co_await ProverOf(call));
  QR_CO_RETURN_IF_ERROR(CheckReadsAllGraphs(call));
  co_return LedgerFile(co_await prover.ProveLeaf(call.Number("leaf")));
}

HttpAnswer ProveQuad(const Call& call) {
  // The audit log must not keep a quad that may be erased later.
  call.notes().text = "a proof of one quad";
  QR_CO_ASSIGN_OR_RETURN(rdf::Quad quad, ledger::ParseQuadLine(call.request.body));
  LedgerStore& store = StoreOf(call);
  QR_CO_RETURN_IF_ERROR(co_await store.Freshen());
  QR_CO_ASSIGN_OR_RETURN(const std::optional<Timestamp> at, TimestampIn(call));
  bool covered = false;
  QR_CO_ASSIGN_OR_RETURN(LedgerView view, co_await AwaitLeaves(call, at, &covered));
  const std::string graph = GrantedNameOf(quad.graph);
  if (call.by() != nullptr && !QR_MUTANT("proof-without-right")) {
    const Access::RightsPtr rights = call.node.access.RightsOf(*call.by());
    if (!MayReadGraph(rights.get(), quad.graph))
      co_return GraphRefusal(rights->graphs, auth::kRead, graph);
  }
  audit::GraphSet read;
  read.Add(graph);
  call.notes().read = read.Text();
  call.notes().written = "";
  QR_CO_RETURN_IF_ERROR(CheckHasTree(view));
  if (!view.record.scope.Covers(quad.graph))
    co_return NotFound("the ledger '", call.segment(), "' does not cover the graph of that quad");
  LedgerProver prover(store, std::move(view));
  QR_CO_RETURN_IF_ERROR(co_await prover.Prepare(ChoiceOf(call)));
  const StatusOr<ledger::Proof> proof = co_await prover.ProveQuad(std::move(quad), at);
  // A ledger that is behind may lack the last change of the quad.
  if (!covered && !(proof.ok() && proof->leaf.at == at)) {
    co_return Unavailable("the ledger '", call.segment(),
                          "' has not logged all changes up to that moment yet; retry later, or "
                          "name the exact timestamp of an older change");
  }
  co_return LedgerFile(proof);
}

HttpAnswer KeepCosigned(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const auto body, KeyAndText(call, "checkpoint"));
  QR_CO_ASSIGN_OR_RETURN(const ledger::Note note, ledger::Note::Parse(body.second));
  QR_CO_ASSIGN_OR_RETURN(const std::string key, co_await KeyOf(call));
  co_return NoContent(co_await call.Get<Ledgers>().KeepCosigned(key, body.first, note));
}

HttpAnswer ShowCosigner(const Call& call) {
  QR_CO_RETURN_IF_ERROR(co_await StoreOf(call).Freshen());
  co_return JsonTextResponse(CosignerJson(call.Get<Ledgers>().cosigner()));
}

HttpAnswer Introduce(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const auto body, KeyAndText(call, "origin"));
  co_return NoContent(co_await call.Get<Ledgers>().cosigner().Introduce(body.first, body.second));
}

HttpAnswer Cosign(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(ledger::Extension extension, ledger::Extension::Parse(call.request.body));
  co_return LedgerFile(co_await call.Get<Ledgers>().cosigner().Cosign(std::move(extension)));
}

// clang-format off
constexpr Path kLedgerPaths[] = {
    Spec("/ledgers", auth::kSee, "Lists the ledgers.", {OnGet(List).Returns("Ledgers 400 412")}),
    Spec("/ledgers/NAME", auth::kSee, auth::kAdmin, "Describes, creates or drops a ledger.",
         {OnGet(Show, "Describes a ledger, with its public key.").Returns("Ledger 400 404 412"),
          OnPut(Create, "Creates a ledger, whose first leaf has the present quads of its graphs.")
              .Takes("LedgerScope").Returns("Ledger LedgerCreated 400 @commit"),
          OnDelete(Drop, "Drops a ledger with its key, its trees and its salts.")
              .Returns("Done LedgerDropping 400 404 @commit")}),
    Spec("/ledgers/NAME/checkpoint", auth::kSee, "Returns a signed checkpoint of a ledger.",
         {OnGet(Checkpoint).With("@checkpoint").Returns("Text 400 404 412")}),
    Spec("/ledgers/NAME/extension", auth::kSee,
         "Returns a checkpoint with the proof that it extends an older one.",
         {OnGet(Extension).With("old.ledger @checkpoint").Returns("Text 400 404 412")}),
    Spec("/ledgers/NAME/leaves", auth::kReadData,
         "Returns up to 1,000 leaves, one on each line, to a caller who may read all graphs.",
         {OnGet(Leaves).With("from.ledger origin.ledger").Returns("Text 400 404 412")}),
    Spec("/ledgers/NAME/proof", auth::kReadData, "Returns a proof that can be verified offline.",
         {OnGet(ProveLeaf, "Proves a leaf to a caller who may read all graphs.")
              .With("leaf.ledger @checkpoint").Returns("Text 400 404 412")
              .Audited(kAuditWithoutRequest),
          OnPost(ProveQuad, "Proves that a quad came or went, to a caller who may read its graph.")
              .With("at.ledger @checkpoint").Takes("ProvedQuad").Returns("Text 400 404 410 412")
              .Audited(kAuditWithoutRequest)}),
    Spec("/ledgers/NAME/cosigned", auth::kOperate,
         "Keeps a checkpoint that a peer has cosigned, for later proofs.",
         {OnPost(KeepCosigned).Takes("CosignedNote").Returns("Done 400 404 422 @commit")}),
    Spec("/cosigner", auth::kOperate,
         "Returns the public key with which this cluster cosigns, and what it has last signed.",
         {OnGet(ShowCosigner).Returns("Cosigner 400 412")}).In(DatasetScope::kIgnored),
    Spec("/cosigner/origins", auth::kAdmin,
         "Introduces an origin of another cluster's ledger, which this cluster then cosigns.",
         {OnPost(Introduce).Takes("IntroducedOrigin").Returns("Done 400 @commit")})
        .In(DatasetScope::kCluster),
    Spec("/cosigner/checkpoints", auth::kOperate,
         "Cosigns a checkpoint that extends the last one that this cluster has signed.",
         {OnPost(Cosign).Takes("LedgerExtension").Returns("Text 400 404 422 @commit")})
        .In(DatasetScope::kCluster),
};
// clang-format on

}  // namespace ledger_api

constexpr openapi::Parameter kLedgerParameters[] = {
    {"origin.ledger", "query", "string", "An earlier origin of the ledger."},
    {"cosigner.ledger", "query", "string",
     "The name of a cosigner's key, or `any`. The answer has the newest checkpoint that it "
     "signed."},
    {"old.ledger", "query", "integer", "The size of the older checkpoint.", true},
    {"from.ledger", "query", "integer", "The index of the first leaf. The default is 0."},
    {"leaf.ledger", "query", "integer", "The index of the leaf.", true},
    {"at.ledger", "query", "string",
     "A timestamp or a time. The proof is of the quad's last change up to then."},
};

constexpr openapi::Group kLedgerGroups[] = {{"@checkpoint", "origin.ledger cosigner.ledger"}};

constexpr openapi::RequestBody kLedgerBodies[] = {
    {"LedgerScope", "The body names the graphs.", "application/json=LedgerScope"},
    {"ProvedQuad", "The body is one quad.", "application/n-quads"},
    {"CosignedNote", "The body has the checkpoint.", "application/json=CosignedNote"},
    {"IntroducedOrigin", "The body names the origin.", "application/json=IntroducedOrigin"},
    {"LedgerExtension", "The body is an extension, as the ledger's cluster returns it.",
     "text/plain"},
};

constexpr openapi::Response kLedgerResponses[] = {
    {"Ledgers", 200, "The body lists the ledgers.", "application/json=Ledgers"},
    {"Ledger", 200, "The body describes the ledger.", "application/json=Ledger"},
    {"LedgerCreated", 201, "The ledger has been created.", "application/json=Ledger"},
    {"LedgerDropping", 202, "The ledger has ended, and its state is still being deleted."},
    {"Cosigner", 200, "The body describes the cosigner.", "application/json=Cosigner"},
};

constexpr openapi::Schema kLedgerSchemas[] = {
    {"LedgerScope", "The graphs of a ledger: either all, or those that the other members name.",
     "graph_prefixes?:string[] default_graph?:boolean all_graphs?:boolean"},
    {"Ledgers", "All ledgers of the dataset.", "ledgers:Ledger[]"},
    {"Ledger",
     "A ledger. Only a caller who may read all graphs sees which ones it covers. Every change up "
     "to `timestamp` has its leaf, and `time` is that of the newest leaf.",
     "name:string state:'starting'|'following'|'dropping' key:string graph_prefixes?:string[] "
     "default_graph?:boolean all_graphs?:boolean tree?:LedgerTree timestamp?:integer time?:string "
     "gaps:integer earlier_origins:LedgerTree[] cosigned:LedgerTree[]"},
    {"LedgerTree", "A checkpoint, perhaps with the name of its cosigner or the key of its ledger.",
     "origin:string size:integer root:string cosigner?:string key?:string"},
    {"CosignedNote", "A checkpoint with two signatures, and the cosigner's public key.",
     "key:string checkpoint:string"},
    {"IntroducedOrigin", "An origin, and the public key of its ledger.",
     "key:string origin:string"},
    {"Cosigner", "The cluster's public key, once it has one, and the last tree of each origin.",
     "key?:string origins:LedgerTree[]"},
    {"LedgerStatus", "This is present if the cluster has ledgers. Only the leader writes them.",
     "count:integer stalled:StalledLedger[]"},
    {"StalledLedger", "A ledger that the node keeps failing to write.",
     "name:string problem:string"},
};

constexpr openapi::Placeholder kLedgerPlaceholders[] = {
    {"ledgers", "The name of the ledger.", CheckLedgerName}};

}  // namespace

ApiPart LedgerApi() {
  return {.paths = ledger_api::kLedgerPaths,
          .parameters = kLedgerParameters,
          .bodies = kLedgerBodies,
          .responses = kLedgerResponses,
          .schemas = kLedgerSchemas,
          .groups = kLedgerGroups,
          .placeholders = kLedgerPlaceholders,
          .scope = DatasetScope::kOne,
          .manual = "ledger.md",
          .rules = &ledger_api::kRules,
          .around = ledger_api::ReadAgainIfGone};
}

const Feature kLedgerFeature = {
    .install = [](const FeatureContext& context) { context.services.Add<Ledgers>(context); },
    .erase_from_restored = EraseFromRestoredLedgers,
    .api = LedgerApi};

}  // namespace quadraft::node
