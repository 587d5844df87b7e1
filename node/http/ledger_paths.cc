// The paths of ledgers and of cosigning, and their description.
#include "node/http/ledger_handler.h"
#include "node/http/path_rows.h"

namespace quadraft::node {
namespace {

constexpr auto kServeLedgers = Call<&LedgerHandler::LedgersPage>;

// The formatter would put each field of a row on a line of its own.
// clang-format off
constexpr Path kLedgerPaths[] = {
    OnlyInDs({"/ledgers", "GET", auth::kSee, auth::kSee, kServeLedgers, "Lists the ledgers.", kPlain,
     {openapi::OnGet().Returns("Ledgers 400 412").See("ledger.md")}}),
    OnlyInDs({"/ledgers/NAME", "GET, PUT, DELETE", auth::kSee, auth::kAdmin, kServeLedgers,
     "Describes, creates or drops a ledger.", kPlain,
     {openapi::OnGet("Describes a ledger, with its public key.")
          .Returns("Ledger 400 404 412").See("ledger.md"),
      openapi::OnPut("Creates a ledger, whose first leaf has the present quads of its graphs.")
          .Takes("LedgerScope").Returns("Ledger LedgerCreated 400 @commit").See("ledger.md"),
      openapi::OnDelete("Drops a ledger with its key, its trees and its salts.")
          .Returns("Done LedgerDropping 400 404 @commit").See("ledger.md")}}),
    OnlyInDs({"/ledgers/NAME/checkpoint", "GET", auth::kSee, auth::kSee, kServeLedgers,
     "Returns a signed checkpoint of a ledger.", kPlain,
     {openapi::OnGet().With("@checkpoint").Returns("Text 400 404 412").See("ledger.md")}}),
    OnlyInDs({"/ledgers/NAME/extension", "GET", auth::kSee, auth::kSee, kServeLedgers,
     "Returns a checkpoint with the proof that it extends an older one.", kPlain,
     {openapi::OnGet().With("old.ledger @checkpoint").Returns("Text 400 404 412").See("ledger.md")}}),
    OnlyInDs({"/ledgers/NAME/leaves", "GET", auth::kReadData, auth::kReadData, kServeLedgers,
     "Returns up to 1,000 leaves, one on each line, to a caller who may read all graphs.", kPlain,
     {openapi::OnGet().With("from.ledger origin.ledger").Returns("Text 400 404 412")
          .See("ledger.md")}}),
    OnlyInDs({"/ledgers/NAME/proof", "GET, POST", auth::kReadData, auth::kReadData, kServeLedgers,
     "Returns a proof that can be verified offline.", kPlain,
     {openapi::OnGet("Proves a leaf to a caller who may read all graphs.")
          .With("leaf.ledger @checkpoint").Returns("Text 400 404 412").See("ledger.md"),
      openapi::OnPost("Proves that a quad came or went, to a caller who may read its graph.")
          .With("at.ledger @checkpoint").Takes("ProvedQuad").Returns("Text 400 404 410 412")
          .See("ledger.md")}}),
    OnlyInDs({"/ledgers/NAME/cosigned", "POST", auth::kOperate, auth::kOperate, kServeLedgers,
     "Keeps a checkpoint that a peer has cosigned, for later proofs.", kPlain,
     {openapi::OnPost().Takes("CosignedNote").Returns("Done 400 404 422 @commit").See("ledger.md")}}),
    {"/cosigner", "GET", auth::kOperate, auth::kOperate, kServeLedgers,
     "Returns the public key with which this cluster cosigns, and what it has last signed.", kPlain,
     {openapi::OnGet().Returns("Cosigner 400 412").See("ledger.md")}},
    {"/cosigner/origins", "POST", auth::kAdmin, auth::kAdmin, kServeLedgers,
     "Introduces an origin of another cluster's ledger, which this cluster then cosigns.", kPlain,
     {openapi::OnPost().Takes("IntroducedOrigin").Returns("Done 400 @commit").See("ledger.md")}},
    {"/cosigner/checkpoints", "POST", auth::kOperate, auth::kOperate, kServeLedgers,
     "Cosigns a checkpoint that extends the last one that this cluster has signed.", kPlain,
     {openapi::OnPost().Takes("LedgerExtension").Returns("Text 400 404 422 @commit")
          .See("ledger.md")}},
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
          .placeholders = kLedgerPlaceholders};
}

}  // namespace quadraft::node
