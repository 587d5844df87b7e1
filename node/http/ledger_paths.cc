// The paths of ledgers and of cosigning, and their description.
#include "node/http/api_parts.h"
#include "node/http/ledger_handler.h"

namespace quadraft::node {
namespace {

// clang-format off
constexpr Path kLedgerPaths[] = {
    Path("/ledgers", auth::kSee, "Lists the ledgers.", {OnGet().Returns("Ledgers 400 412")})
        .In(DatasetScope::kFirst).StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/ledgers/NAME", auth::kSee, auth::kAdmin, "Describes, creates or drops a ledger.",
         {OnGet("Describes a ledger, with its public key.").Returns("Ledger 400 404 412"),
          OnPut("Creates a ledger, whose first leaf has the present quads of its graphs.")
              .Takes("LedgerScope").Returns("Ledger LedgerCreated 400 @commit"),
          OnDelete("Drops a ledger with its key, its trees and its salts.")
              .Returns("Done LedgerDropping 400 404 @commit")})
        .In(DatasetScope::kFirst).StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/ledgers/NAME/checkpoint", auth::kSee, "Returns a signed checkpoint of a ledger.",
         {OnGet().With("@checkpoint").Returns("Text 400 404 412")})
        .In(DatasetScope::kFirst).StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/ledgers/NAME/extension", auth::kSee,
         "Returns a checkpoint with the proof that it extends an older one.",
         {OnGet().With("old.ledger @checkpoint").Returns("Text 400 404 412")})
        .In(DatasetScope::kFirst).StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/ledgers/NAME/leaves", auth::kReadData,
         "Returns up to 1,000 leaves, one on each line, to a caller who may read all graphs.",
         {OnGet().With("from.ledger origin.ledger").Returns("Text 400 404 412")})
        .In(DatasetScope::kFirst).StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/ledgers/NAME/proof", auth::kReadData, "Returns a proof that can be verified offline.",
         {OnGet("Proves a leaf to a caller who may read all graphs.")
              .With("leaf.ledger @checkpoint").Returns("Text 400 404 412")
              .Audited(kAuditWithoutRequest),
          OnPost("Proves that a quad came or went, to a caller who may read its graph.")
              .With("at.ledger @checkpoint").Takes("ProvedQuad").Returns("Text 400 404 410 412")
              .Audited(kAuditWithoutRequest)})
        .In(DatasetScope::kFirst).StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/ledgers/NAME/cosigned", auth::kOperate,
         "Keeps a checkpoint that a peer has cosigned, for later proofs.",
         {OnPost().Takes("CosignedNote").Returns("Done 400 404 422 @commit")})
        .In(DatasetScope::kFirst).StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/cosigner", auth::kOperate,
         "Returns the public key with which this cluster cosigns, and what it has last signed.",
         {OnGet().Returns("Cosigner 400 412")}).StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/cosigner/origins", auth::kAdmin,
         "Introduces an origin of another cluster's ledger, which this cluster then cosigns.",
         {OnPost().Takes("IntroducedOrigin").Returns("Done 400 @commit")})
        .StreamedBy<&LedgerHandler::LedgersPage>(),
    Path("/cosigner/checkpoints", auth::kOperate,
         "Cosigns a checkpoint that extends the last one that this cluster has signed.",
         {OnPost().Takes("LedgerExtension").Returns("Text 400 404 422 @commit")})
        .StreamedBy<&LedgerHandler::LedgersPage>(),
};
// clang-format on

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
    {"Ledgers", "All ledgers of the cluster.", "ledgers:Ledger[]"},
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

constexpr openapi::Placeholder kLedgerPlaceholders[] = {{"ledgers", "The name of the ledger."}};

}  // namespace

ApiPart LedgerApi() {
  return {.paths = kLedgerPaths,
          .parameters = kLedgerParameters,
          .bodies = kLedgerBodies,
          .responses = kLedgerResponses,
          .schemas = kLedgerSchemas,
          .groups = kLedgerGroups,
          .placeholders = kLedgerPlaceholders,
          .manual = "ledger.md"};
}

}  // namespace quadraft::node
