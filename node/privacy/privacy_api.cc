// The paths of erasures, of the export of a subject, and of expiring graphs. An IRI that is to be
// erased comes in the body, so that it reaches no log.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/api/call.h"
#include "node/auth/access.h"
#include "node/auth/readable_graphs.h"
#include "node/privacy/plain_quads.h"
#include "node/privacy/privacy.h"
#include "sparql/protocol/shape_refusal.h"

namespace quadraft::node {
namespace {

constexpr size_t kPrivacyFormBytesMax = 64u << 10;
// A dry run may name all IRIs of one `quadraft erase`, with 400 bytes for each.
constexpr size_t kDryRunIrisMax = 10'000, kDryRunFormBytesMax = 4u << 20;

// No error quotes a request, which may name an erased IRI.
constexpr ParameterRules PrivacyRules(std::string_view wrong) {
  return {.unknown = wrong,
          .repeated = wrong,
          .missing = {},
          .flag = "{name} is true or false",
          .number = {},
          .malformed = wrong,
          .strict = true};
}
constexpr ParameterRules kPrivacyRules = PrivacyRules(
    "expected URL-encoded fields of up to 65536 bytes, each at most once, from these: {known}");
constexpr ParameterRules kErasureRules = PrivacyRules(
    "expected URL-encoded fields of up to 65536 bytes, each at most once, from these: force, "
    "dry-run, dataset");
constexpr ParameterRules kPrivacyRulesWithoutFields =
    PrivacyRules("this request takes no parameters in its URL");

StatusOr<Arguments> PrivacyFormOf(std::string_view body, std::string_view names, size_t bytes_max) {
  std::vector<openapi::Parameter> fields;
  for (const absl::string_view name : absl::StrSplit(Absl(names), ", "))
    fields.push_back({Std(name), "query", "string", ""});
  if (body.size() <= bytes_max &&
      std::cmp_less_equal(std::ranges::count(body, '&'), kPrivacyFormBytesMax)) {
    if (auto form = Arguments::Decode(body, fields, kPrivacyRules); form.ok()) return form;
  }
  return InvalidArgument("expected URL-encoded fields of up to ", bytes_max,
                         " bytes, each at most once, from these: ", names);
}

StatusOr<std::string> IriArgument(const Arguments& form, std::string_view name) {
  if (rdf::CheckedIri(form.Text(name)).ok()) return form.Text(name);
  return InvalidArgument(name, " must be an absolute IRI without angle brackets or spaces, such ",
                         "as http://example.org/alice");
}

StatusOr<uint64_t> NumberArgument(const Arguments& form, std::string_view name) {
  const std::string text = form.Text(name);
  uint64_t number = 0;
  if (std::ranges::all_of(text, absl::ascii_isdigit) && absl::SimpleAtoi(text, &number))
    return number;
  return InvalidArgument(name, " must be a whole number");
}

// Returns an empty name for a request about all datasets.
StatusOr<std::string> ErasedDatasetOf(const Call& call) {
  std::string name = call.Text("dataset");
  if (!call.Has("dataset") || auth::CheckDatasetName(name).ok()) return name;
  return InvalidArgument("dataset must be the name of a dataset; leave it out if you mean all");
}

StatusOr<EraseRequest> DecodeEraseRequest(const Call& call) {
  EraseRequest erase;
  erase.force = call.Flag("force");
  erase.dry_run = call.dry_run();
  erase.given_up = call.gone();
  const std::string_view body = call.request.body;
  QR_ASSIGN_OR_RETURN(const Arguments form,
                      erase.dry_run
                          ? PrivacyFormOf(body, "subject, graph, with", kDryRunFormBytesMax)
                          : PrivacyFormOf(body, "subject, graph", kPrivacyFormBytesMax));
  if (form.Has("subject") == form.Has("graph"))
    return InvalidArgument("the body must be a form with either subject=IRI or graph=IRI");
  erase.kind = form.Has("graph") ? privacy::ErasureKind::kGraph : privacy::ErasureKind::kSubject;
  QR_ASSIGN_OR_RETURN(erase.iri, IriArgument(form, privacy::NameOf(erase.kind)));
  size_t count = 0;
  for (const absl::string_view iri : absl::StrSplit(form.Text("with"), ' ', absl::SkipEmpty())) {
    if (++count > kDryRunIrisMax || !rdf::CheckedIri(std::string(iri)).ok())
      return InvalidArgument("with takes up to ", kDryRunIrisMax,
                             " absolute IRIs, separated by spaces");
    erase.found.insert(rdf::Term::Iri(std::string(iri)));
  }
  return erase;
}

HttpAnswer EraseIri(const Call& call) {
  Privacy& service = call.Get<Privacy>();
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, ErasedDatasetOf(call));
  QR_CO_ASSIGN_OR_RETURN(EraseRequest erase, DecodeEraseRequest(call));
  QR_CO_RETURN_IF_ERROR(call.Check(auth::kWriteData));
  QR_CO_ASSIGN_OR_RETURN(erase.dataset, co_await service.store().LimitTo(dataset));
  const bool dry_run = erase.dry_run;
  QR_CO_ASSIGN_OR_RETURN(EraseOutcome outcome, co_await service.Erase(std::move(erase)));
  if (!call.MayReadAll()) {
    for (ViolatedShapes& violated : outcome.violations)
      violated.refusal = sparql::ShapeRefusal("", "");
  }
  if (dry_run) {
    call.notes().text = "dry run";
  } else {
    const privacy::Erasure& entry = outcome.entry;
    call.notes().text =
        StrCat("erasure ", entry.number, " of the ", privacy::NameOf(entry.kind), " with the hash ",
               entry.terms.front().ToHex(), dataset.empty() ? "" : " in the dataset ", dataset);
    call.notes().rows = outcome.quads;
    call.notes().log_index = outcome.committed.value();
  }
  co_return JsonTextResponse(EraseOutcomeJson(outcome));
}

HttpAnswer ReportErasures(const Call& call) {
  Privacy& service = call.Get<Privacy>();
  QR_CO_ASSIGN_OR_RETURN(const StoredErasures stored, co_await service.ReadErasures());
  QR_CO_ASSIGN_OR_RETURN(const auto places, PlaceReportsIn(service.store().records()));
  QR_CO_ASSIGN_OR_RETURN(const auto sites, co_await service.UnconfirmedSites());
  co_return JsonTextResponse(ErasuresJson(stored, places, service.store().cluster_id(), sites));
}

bool HasDamagedDatasetRecord(const txn::RecordTable& records) {
  bool damaged = false;
  VisitRecords(records, kDatasetRecords, [&damaged](std::string_view, const std::string& value) {
    damaged |= !DatasetRecord::Decode(value).has_value();
  });
  return damaged;
}

HttpAnswer ExportSubject(const Call& call) {
  Privacy& service = call.Get<Privacy>();
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, ErasedDatasetOf(call));
  QR_CO_ASSIGN_OR_RETURN(const Arguments form,
                         PrivacyFormOf(call.request.body, "subject", kPrivacyFormBytesMax));
  QR_CO_ASSIGN_OR_RETURN(std::string iri, IriArgument(form, "subject"));
  QR_CO_RETURN_IF_ERROR(call.Check(auth::kReadData));
  QR_CO_ASSIGN_OR_RETURN(const auto limit, co_await service.store().LimitTo(dataset));
  // The record of the audit log says by a hash whose data was exported.
  QR_CO_RETURN_IF_ERROR(co_await service.store().Freshen("the export of a subject"));
  QR_CO_ASSIGN_OR_RETURN(const crypto::Key key, co_await service.store().EnsureKey());
  call.notes().text = StrCat("export of the subject with the hash ",
                             privacy::KeyedHashOfTerm(key, rdf::Term::Iri(iri)).ToHex(),
                             limit ? " in the dataset " : "", dataset);
  Timestamp at;
  QR_CO_ASSIGN_OR_RETURN(privacy::Selected selected,
                         co_await service.Select(std::move(iri), call.gone(), &at, limit));
  // Each graph is judged by the grants and denials of its own dataset.
  std::map<std::string, Access::RightsPtr, std::less<>> rights;
  for (const auto& [id, name] : DatasetNamesIn(service.store().records())) {
    Access::RightsPtr& held = rights[id];
    if (call.by() != nullptr) held = call.node.access.RightsOf(*InDataset(call.by(), name));
  }
  // Nobody may read a dropped dataset, whose quads are deleted in the background.
  const size_t omitted = std::erase_if(selected.quads, [&rights](const rdf::Quad& quad) {
    return !rights.contains(rdf::DatasetOfGraph(quad.graph));
  });
  if (omitted > 0 && HasDamagedDatasetRecord(service.store().records()))
    co_return DataLoss("the record of a dataset is damaged, so the export could be incomplete");
  std::string text;
  for (rdf::Quad& quad : selected.quads) {
    const auto held = rights.find(rdf::DatasetOfGraph(quad.graph));
    if (!MayReadGraph(held->second.get(), rdf::OwnGraphName(quad.graph))) {
      co_return Status(absl::StatusCode::kPermissionDenied,
                       "some quads of that subject lie in graphs that this user may not read, so "
                       "the export would be incomplete");
    }
    if (limit) quad.graph = rdf::OwnGraphName(quad.graph);
    for (rdf::Term* term : {&quad.subject, &quad.object, &quad.graph})
      rdf::MakeLabelsPortable(term);
    rdf::AppendNQuad(&text, quad);
  }
  call.notes().rows = selected.quads.size();
  http::Response response = TextResponse(200, std::move(text), "application/n-quads");
  response.headers.emplace_back("quadraft-timestamp", StrCat(at));
  co_return response;
}

StatusOr<std::string> ExpiringGraphOf(const Call& call) {
  QR_ASSIGN_OR_RETURN(std::string graph, IriArgument(call, "graph"));
  QR_RETURN_IF_ERROR(call.Check(auth::kWriteData));
  return graph;
}

HttpAnswer SetExpiryRule(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(std::string graph, ExpiringGraphOf(call));
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  QR_CO_ASSIGN_OR_RETURN(const uint64_t after, NumberArgument(call, "after"));
  const auto most = static_cast<uint64_t>(Expiry::kLifetimeMax / seconds(1));
  if (after == 0 || after > most)
    co_return InvalidArgument("after is a number of seconds from 1 to ", most, ", or 100 years");
  const Duration lifetime = seconds(static_cast<int64_t>(after));
  Expiry& expiry = call.Get<Privacy>().expiry();
  QR_CO_ASSIGN_OR_RETURN(const ExpiryRule rule, co_await expiry.Set(dataset, std::move(graph),
                                                                    lifetime, call.Flag("erase")));
  co_return JsonTextResponse(ExpiryRuleJson(rule));
}

HttpAnswer CancelExpiryRule(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(std::string graph, ExpiringGraphOf(call));
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  co_return NoContent(co_await call.Get<Privacy>().expiry().Cancel(dataset, std::move(graph)));
}

HttpAnswer ListExpiryRules(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::string dataset, call.DatasetId());
  QR_CO_ASSIGN_OR_RETURN(const auto rules, co_await call.Get<Privacy>().expiry().List(dataset));
  co_return JsonTextResponse(ExpiryRulesJson(rules));
}

HttpAnswer SendErasureList(const Call& call) {
  std::optional<uint64_t> known;
  if (call.Has("known")) {
    QR_CO_ASSIGN_OR_RETURN(known, NumberArgument(call, "known"));
  }
  QR_CO_ASSIGN_OR_RETURN(const auto list, co_await call.Get<Privacy>().ListForPlace(known));
  if (!list) co_return NoContent();
  co_return TextResponse(200, privacy::EncodeErasureList(*list));
}

StatusOr<std::string> BackupPlaceOf(const Call& call) {
  std::string name = call.Text("name");
  if (!name.empty() && name.size() + call.Text("cluster").size() <= kPlaceNameBytesMax) return name;
  return InvalidArgument("name must be given, and has at most ", kPlaceNameBytesMax, " bytes");
}

HttpAnswer NoteBackupPlace(const Call& call) {
  PlaceReport report;
  QR_CO_ASSIGN_OR_RETURN(report.name, BackupPlaceOf(call));
  report.cluster = call.Text("cluster");
  const std::optional<Hash128> last = privacy::HashOfHex(call.Text("last"));
  if (!last) co_return InvalidArgument("last must have 32 hexadecimal digits in lower case");
  report.last_entry = *last;
  QR_CO_ASSIGN_OR_RETURN(report.oldest_backup, NumberArgument(call, "oldest-backup"));
  QR_CO_ASSIGN_OR_RETURN(report.oldest_unix_ms, NumberArgument(call, "oldest-time"));
  QR_CO_ASSIGN_OR_RETURN(report.oldest_index, NumberArgument(call, "oldest-index"));
  co_return NoContent(co_await call.Get<Privacy>().NotePlace(std::move(report)));
}

HttpAnswer ForgetBackupPlace(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(std::string name, BackupPlaceOf(call));
  co_return NoContent(co_await call.Get<Privacy>().ForgetPlace(std::move(name)));
}

// clang-format off
constexpr Path kPrivacyPaths[] = {
    Spec("/erasures", auth::kAdmin, "Erases an IRI, and reports how far erasures are.",
         {OnGet(ReportErasures,
                "Says for each erasure whether the nodes and the backup places are done.")
              .Under(kPrivacyRulesWithoutFields)
              .Returns("Erasures 400 412").Audited(kAuditWithoutRequest),
          OnPost(EraseIri,
                 "Deletes the quads that name an IRI, and adds it to the erasure list. POST "
                 "/compact?erase=true then removes their traces.")
              .With("dataset.erasure force.erasure dry-run.erasure").Takes("ErasedIri")
              .Under(kErasureRules)
              .Returns("Erased 400 404 422 @commit").Audited(kAuditWithoutRequest)})
        .In(DatasetScope::kIgnored, DatasetScope::kAllOrOne),
    Spec("/export", auth::kAdmin, "Returns the quads that the erasure of a subject would delete.",
         {OnPost(ExportSubject).With("dataset.erasure").Takes("ExportedIri")
              .Returns("SubjectQuads 400 404 412 422")
              .Audited(kAuditWithoutRequest | kAuditShowsQuads | kAuditAsChange)})
        .In(DatasetScope::kIgnored, DatasetScope::kAllOrOne),
    Spec("/expiry", auth::kAdmin, "Keeps the rules by which graphs expire.",
         {OnGet(ListExpiryRules, "Lists the rules in the order in which they are due.")
              .Under(kPrivacyRulesWithoutFields).Returns("ExpiryRules 400 412"),
          OnPut(SetExpiryRule, "Sets or replaces the rule of a graph.")
              .With("graph.expiry after.expiry erase.expiry").Returns("ExpiryRule 400 @commit"),
          OnDelete(CancelExpiryRule, "Removes the rule of a graph.").With("graph.expiry")
              .Returns("Done 400 404 @commit")})
        .In(DatasetScope::kOne),
    Spec("/backup/erasures", auth::kAdmin,
         "Returns the erasure list, as `quadraft backup` stores it. The answer is empty if a place "
         "needs no list, or no newer one.",
         {OnGet(SendErasureList).With("known.erasure").Returns("ErasureList Done 400 412")})
        .In(DatasetScope::kAll),
    Spec("/backup/place", auth::kAdmin, "Keeps what the cluster knows of a backup place.",
         {OnPut(NoteBackupPlace, "Records which erasures and which oldest backup a place has.")
              .With("name.place cluster.place last.place oldest-backup oldest-time oldest-index")
              .Returns("Done 400 @commit"),
          OnDelete(ForgetBackupPlace, "Forgets a place that no longer exists.").With("name.place")
              .Returns("Done 400 404 @commit")})
        .In(DatasetScope::kAll),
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
     "graph:string url?:string site?:string unconfirmed:integer dataset?:string"},
    {"Erasure", "One erasure, with the places that lack its entry and those that hold its text.",
     "number:integer kind:'subject'|'graph'|'expiry' hash:string time:string quads:integer "
     "done:boolean nodes_done:boolean unconfirmed:string[] holding:string[] from_peer?:boolean "
     "dataset?:string"},
    {"BackupPlace", "A place, with the numbers of erasures that it lacks and whose text it holds.",
     "name:string foreign:boolean unconfirmed:integer holds:integer oldest_backup?:integer "
     "oldest_time?:string"},
    {"Erased",
     "What an erasure has deleted. The quads of a dropped graph are not counted. A graph's erasure "
     "in all datasets drops only the graph of `ds`, and `in_graph` says how many of `quads` lay in "
     "that graph in the others. `prefixes` has the paths of the stored prefixes that still show "
     "the IRI. `losses` names the work that `force` has destroyed, or would destroy after a dry "
     "run.",
     "number?:integer hash?:string log_index?:integer quads:integer in_graph?:integer "
     "blank_nodes:integer sagas:integer prefixes?:string[] losses?:string[] "
     "violations?:ViolatedShapes[]"},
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
          .manual = "privacy.md",
          .rules = &kPrivacyRules};
}

const Feature kPrivacyFeature = {.install =
                                     [](const FeatureContext& context) {
                                       context.services.Add<Privacy>(context);
                                       context.services.Add<PlainQuads>();
                                     },
                                 .erase_from_restored = EraseFromRestoredPlainQuads,
                                 .api = PrivacyApi};

}  // namespace quadraft::node
