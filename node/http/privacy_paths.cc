// The paths of erasures and expiring graphs, and their description.
#include "node/http/api_parts.h"
#include "node/http/privacy_handler.h"

namespace quadraft::node {
namespace {

// clang-format off
constexpr Path kPrivacyPaths[] = {
    Path("/erasures", auth::kAdmin, "Erases an IRI, and reports how far erasures are.",
         {OnGet("Says for each erasure whether the nodes and the backup places are done.")
              .Returns("Erasures 400 412").Audited(kAuditWithoutRequest),
          OnPost("Deletes the quads that name an IRI, and adds it to the erasure list. POST "
                 "/compact?erase=true then removes their traces.")
              .With("dataset.erasure force.erasure dry-run.erasure").Takes("ErasedIri")
              .Returns("Erased 400 404 422 @commit").Audited(kAuditWithoutRequest)})
        .In(DatasetScope::kIgnored, DatasetScope::kAllOrOne)
        .StreamedBy<&PrivacyHandler::ErasuresPage>(),
    Path("/export", auth::kAdmin, "Returns the quads that the erasure of a subject would delete.",
         {OnPost().With("dataset.erasure").Takes("ExportedIri")
              .Returns("SubjectQuads 400 404 412 422")
              .Audited(kAuditWithoutRequest | kAuditShowsQuads)})
        .In(DatasetScope::kIgnored, DatasetScope::kAllOrOne)
        .StreamedBy<&PrivacyHandler::ExportPage>(),
    Path("/expiry", auth::kAdmin, "Keeps the rules by which graphs expire.",
         {OnGet("Lists the rules in the order in which they are due.")
              .Returns("ExpiryRules 400 412"),
          OnPut("Sets or replaces the rule of a graph.")
              .With("graph.expiry after.expiry erase.expiry").Returns("ExpiryRule 400 @commit"),
          OnDelete("Removes the rule of a graph.").With("graph.expiry")
              .Returns("Done 400 404 @commit")})
        .In(DatasetScope::kFirst).StreamedBy<&PrivacyHandler::ExpiryPage>(),
    Path("/backup/erasures", auth::kAdmin,
         "Returns the erasure list, as `quadraft backup` stores it. The answer is empty if a place "
         "needs no list, or no newer one.",
         {OnGet().With("known.erasure").Returns("ErasureList Done 400 412")})
        .In(DatasetScope::kAll).StreamedBy<&PrivacyHandler::ListPage>(),
    Path("/backup/place", auth::kAdmin, "Keeps what the cluster knows of a backup place.",
         {OnPut("Records which erasures and which oldest backup a place has.")
              .With("name.place cluster.place last.place oldest-backup oldest-time oldest-index")
              .Returns("Done 400 @commit"),
          OnDelete("Forgets a place that no longer exists.").With("name.place")
              .Returns("Done 400 404 @commit")})
        .In(DatasetScope::kAll).StreamedBy<&PrivacyHandler::PlacePage>(),
};
// clang-format on

constexpr openapi::Parameter kPrivacyParameters[] = {
    {"dataset.erasure", "query", "string",
     "Limits the request to this dataset. Without it, the request covers all."},
    {"force.erasure", "query", "boolean",
     "Erases even if unfinished sagas name the IRI, or shapes need its quads."},
    {"dry-run.erasure", "query", "boolean", "Only counts what would be deleted."},
    {"known.erasure", "query", "integer", "The number of the last entry that the caller has."},
    {"graph.expiry", "query", "string", "The IRI of the graph.", true},
    {"after.expiry", "query", "integer", "The seconds from now until the graph is dropped.", true},
    {"erase.expiry", "query", "boolean", "Erases the graph instead of only dropping it."},
    {"name.place", "query", "string", "The absolute path of a folder, or the URL of a bucket.",
     true},
    {"cluster.place", "query", "string", "The id of the cluster whose backups lie there."},
    {"last.place", "query", "string", "The id of the last entry that it has, or 32 zeros.", true},
    {"oldest-backup", "query", "integer", "The number of its oldest backup, or 0.", true},
    {"oldest-time", "query", "integer", "The time of that backup in milliseconds, or 0.", true},
    {"oldest-index", "query", "integer", "The index at which its oldest data begins.", true},
};

constexpr openapi::RequestBody kPrivacyBodies[] = {
    {"ErasedIri",
     "A form with either `subject` or `graph`, whose value is the IRI. In a dry run, "
     "`with` may list further IRIs, separated by spaces, that count as erased with it.",
     "application/x-www-form-urlencoded"},
    {"ExportedIri", "A form with `subject`, whose value is the IRI.",
     "application/x-www-form-urlencoded"},
};

constexpr openapi::Response kPrivacyResponses[] = {
    {"Erasures", 200, "The body describes the erasures and the backup places.",
     "application/json=Erasures"},
    {"Erased", 200, "The body says what was deleted.", "application/json=Erased"},
    {"SubjectQuads", 200, "The body has the quads of one timestamp.", "application/n-quads",
     "Quadraft-Timestamp"},
    {"ExpiryRules", 200, "The body lists the rules.", "application/json=ExpiryRules"},
    {"ExpiryRule", 200, "The body has the rule.", "application/json=ExpiryRule"},
    {"ErasureList", 200, "The body is the whole erasure list.", "text/plain"},
};

constexpr openapi::Schema kPrivacySchemas[] = {
    {"Erasures",
     "The state of all erasures. The list has the 100 oldest unfinished ones and the 100 newest. "
     "`lost` counts the gaps that recoveries have left in their numbers.",
     "count:integer lost:integer unfinished:integer on_nodes:integer erasures:Erasure[] "
     "places:BackupPlace[] sites?:UnconfirmedSite[]"},
    {"UnconfirmedSite",
     "A peer or a visitor of a mergeable graph, and how many of its erasures it lacks.",
     "graph:string url?:string site?:string unconfirmed:integer"},
    {"Erasure", "One erasure, with the places that lack its entry and those that hold its text.",
     "number:integer kind:'subject'|'graph'|'expiry' hash:string time:string quads:integer "
     "done:boolean nodes_done:boolean unconfirmed:string[] holding:string[] from_peer?:boolean "
     "dataset?:string"},
    {"BackupPlace", "A place, with the numbers of erasures that it lacks and whose text it holds.",
     "name:string foreign:boolean unconfirmed:integer holds:integer oldest_backup?:integer "
     "oldest_time?:string"},
    {"Erased", "What an erasure has deleted. The quads of a dropped graph are not counted.",
     "number?:integer hash?:string log_index?:integer quads:integer blank_nodes:integer "
     "sagas:integer violations?:ViolatedShapes[]"},
    {"ViolatedShapes", "The shapes of one dataset that an erasure violates. The report is N-Quads.",
     "dataset:string message:string report:string"},
    {"PrivacyStatus",
     "This is present once the cluster has an erasure list. It counts the expired graphs that this "
     "node, as the leader, fails to drop or erase.",
     "overdue_graphs:integer"},
    {"ExpiryRules", "The rules of all graphs that expire.", "rules:ExpiryRule[]"},
    {"ExpiryRule", "When a graph expires.", "graph:string expires:string erase:boolean"},
};

}  // namespace

ApiPart PrivacyApi() {
  return {.paths = kPrivacyPaths,
          .parameters = kPrivacyParameters,
          .bodies = kPrivacyBodies,
          .responses = kPrivacyResponses,
          .schemas = kPrivacySchemas,
          .manual = "privacy.md"};
}

}  // namespace quadraft::node
