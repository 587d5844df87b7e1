#include "node/http/privacy_handler.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/api/responses.h"
#include "node/auth/access.h"
#include "node/auth/readable_graphs.h"
#include "node/base/errors.h"
#include "node/privacy/pages.h"
#include "node/privacy/privacy.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/shape_refusal.h"

namespace quadraft::node {
namespace {

constexpr size_t kPrivacyFormBytesMax = 64u << 10;
// A dry run may name all IRIs of one `quadraft erase`, with 400 bytes for each.
constexpr size_t kDryRunIrisMax = 10'000, kDryRunFormBytesMax = 4u << 20;

// The fields of a query or a form. No error quotes a request, which may name an erased IRI.
class PrivacyForm {
 public:
  static StatusOr<PrivacyForm> Of(std::string_view encoded,
                                  std::initializer_list<std::string_view> names,
                                  size_t bytes_max = kPrivacyFormBytesMax) {
    std::string known;
    for (const std::string_view name : names) StrAppend(&known, known.empty() ? "" : ", ", name);
    Status wrong = known.empty()
                       ? InvalidArgument("this request takes no parameters in its URL")
                       : InvalidArgument("expected URL-encoded fields of up to ", bytes_max,
                                         " bytes, each at most once, from these: ", known);
    if (encoded.size() > bytes_max ||
        std::cmp_greater(std::ranges::count(encoded, '&'), kPrivacyFormBytesMax))
      return wrong;
    const StatusOr<sparql::FormFields> fields = sparql::DecodeForm(encoded);
    if (!fields.ok()) return wrong;
    PrivacyForm form;
    for (const auto& [name, value] : *fields) {
      const bool is_known = std::ranges::find(names, name) != names.end();
      if (!is_known || !form.fields_.emplace(name, value).second) return wrong;
    }
    return form;
  }

  bool Has(const std::string& name) const { return fields_.contains(name); }
  std::string Text(const std::string& name) const { return Has(name) ? fields_.at(name) : ""; }

  StatusOr<bool> Flag(const std::string& name) const {
    if (!Has(name) || Text(name) == "true" || Text(name) == "false") return Text(name) == "true";
    return InvalidArgument(name, " is true or false");
  }

  StatusOr<uint64_t> Number(const std::string& name) const {
    const std::string text = Text(name);
    uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error == std::errc() && end == text.data() + text.size()) return number;
    return InvalidArgument(name, " must be a whole number");
  }

  StatusOr<std::string> Iri(const std::string& name) const {
    std::string text = Text(name);
    if (rdf::CheckedIri(text).ok()) return text;
    return InvalidArgument(name, " must be an absolute IRI without angle brackets or spaces, such ",
                           "as http://example.org/alice");
  }

  // Returns an empty name for a request about all datasets.
  StatusOr<std::string> Dataset() const {
    if (!Has("dataset") || auth::CheckDatasetName(Text("dataset")).ok()) return Text("dataset");
    return InvalidArgument("dataset must be the name of a dataset; leave it out if you mean all");
  }

 private:
  std::map<std::string, std::string> fields_;
};

http::Response PrivacyJson(std::string json) {
  json += '\n';
  return TextResponse(200, std::move(json), "application/json");
}

StatusOr<EraseRequest> DecodeEraseRequest(const http::Request& request, std::string* dataset) {
  QR_ASSIGN_OR_RETURN(const auto query,
                      PrivacyForm::Of(request.query, {"force", "dry-run", "dataset"}));
  QR_ASSIGN_OR_RETURN(*dataset, query.Dataset());
  EraseRequest erase;
  QR_ASSIGN_OR_RETURN(erase.dry_run, query.Flag("dry-run"));
  QR_ASSIGN_OR_RETURN(const auto form,
                      erase.dry_run ? PrivacyForm::Of(request.body, {"subject", "graph", "with"},
                                                      kDryRunFormBytesMax)
                                    : PrivacyForm::Of(request.body, {"subject", "graph"}));
  if (form.Has("subject") == form.Has("graph"))
    return InvalidArgument("the body must be a form with either subject=IRI or graph=IRI");
  erase.kind = form.Has("graph") ? privacy::ErasureKind::kGraph : privacy::ErasureKind::kSubject;
  QR_ASSIGN_OR_RETURN(erase.iri, form.Iri(std::string(privacy::NameOf(erase.kind))));
  QR_ASSIGN_OR_RETURN(erase.force, query.Flag("force"));
  size_t count = 0;
  for (const absl::string_view iri : absl::StrSplit(form.Text("with"), ' ', absl::SkipEmpty())) {
    if (++count > kDryRunIrisMax || !rdf::CheckedIri(std::string(iri)).ok())
      return InvalidArgument("with takes up to ", kDryRunIrisMax,
                             " absolute IRIs, separated by spaces");
    erase.found.insert(rdf::Term::Iri(std::string(iri)));
  }
  return erase;
}

StatusOr<std::string> DecodeExportedIri(const http::Request& request, std::string* dataset) {
  QR_ASSIGN_OR_RETURN(const auto query, PrivacyForm::Of(request.query, {"dataset"}));
  QR_ASSIGN_OR_RETURN(*dataset, query.Dataset());
  QR_ASSIGN_OR_RETURN(const auto form, PrivacyForm::Of(request.body, {"subject"}));
  return form.Iri("subject");
}

StatusOr<PrivacyForm> DecodeRuleQuery(std::string_view query, bool cancels) {
  if (cancels) return PrivacyForm::Of(query, {"graph"});
  return PrivacyForm::Of(query, {"graph", "after", "erase"});
}

StatusOr<std::optional<uint64_t>> DecodeKnownEntries(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const auto form, PrivacyForm::Of(query, {"known"}));
  if (!form.Has("known")) return std::optional<uint64_t>();
  QR_ASSIGN_OR_RETURN(const uint64_t known, form.Number("known"));
  return std::optional(known);
}

StatusOr<PrivacyForm> DecodePlaceQuery(std::string_view query, bool forgets) {
  QR_ASSIGN_OR_RETURN(auto form,
                      forgets ? PrivacyForm::Of(query, {"name"})
                              : PrivacyForm::Of(query, {"name", "cluster", "last", "oldest-backup",
                                                        "oldest-time", "oldest-index"}));
  const size_t bytes = form.Text("name").size() + form.Text("cluster").size();
  if (!form.Text("name").empty() && bytes <= kPlaceNameBytesMax) return form;
  return InvalidArgument("name must be given, and has at most ", kPlaceNameBytesMax, " bytes");
}

StatusOr<PlaceReport> DecodePlaceReport(const PrivacyForm& form) {
  PlaceReport report;
  report.name = form.Text("name");
  report.cluster = form.Text("cluster");
  const std::optional<Hash128> last = privacy::HashOfHex(form.Text("last"));
  if (!last) return InvalidArgument("last must have 32 hexadecimal digits in lower case");
  report.last_entry = *last;
  QR_ASSIGN_OR_RETURN(report.oldest_backup, form.Number("oldest-backup"));
  QR_ASSIGN_OR_RETURN(report.oldest_unix_ms, form.Number("oldest-time"));
  QR_ASSIGN_OR_RETURN(report.oldest_index, form.Number("oldest-index"));
  return report;
}

}  // namespace

void PrivacyHandler::ErasuresPage(http::Request request, http::ResponseWriter writer) {
  const Step step =
      request.method == "POST" ? &PrivacyHandler::Erase : &PrivacyHandler::ReportErasures;
  parts_.tasks.Spawn(Serve(step, std::move(request), std::move(writer)));
}

void PrivacyHandler::ExportPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&PrivacyHandler::Export, std::move(request), std::move(writer)));
}

void PrivacyHandler::ExpiryPage(http::Request request, http::ResponseWriter writer) {
  const bool changes = request.method == "PUT" || request.method == "DELETE";
  const Step step = changes ? &PrivacyHandler::ChangeRule : &PrivacyHandler::ListRules;
  parts_.tasks.Spawn(Serve(step, std::move(request), std::move(writer)));
}

void PrivacyHandler::ListPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&PrivacyHandler::SendList, std::move(request), std::move(writer)));
}

void PrivacyHandler::PlacePage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(&PrivacyHandler::ChangePlace, std::move(request), std::move(writer)));
}

Task<void> PrivacyHandler::Serve(Step step, http::Request request, http::ResponseWriter writer) {
  Answer answer = (this->*step)(request, writer);
  StatusOr<http::Response> response = co_await std::move(answer);
  if (!response.ok()) co_return RespondError(writer, response.status(), AcceptOf(request));
  SendResponse(writer, *std::move(response));
}

PrivacyHandler::Answer PrivacyHandler::Erase(const http::Request& request,
                                             http::ResponseWriter& writer) {
  std::string dataset;
  QR_CO_ASSIGN_OR_RETURN(EraseRequest erase, DecodeEraseRequest(request, &dataset));
  QR_CO_RETURN_IF_ERROR(parts_.access.Check(request.by, auth::kWriteData));
  QR_CO_ASSIGN_OR_RETURN(erase.dataset, co_await parts_.privacy.store().LimitTo(dataset));
  erase.given_up = [&writer] { return writer.client_gone(); };
  const bool dry_run = erase.dry_run;
  QR_CO_ASSIGN_OR_RETURN(EraseOutcome outcome, co_await parts_.privacy.Erase(std::move(erase)));
  if (!parts_.access.CheckReadsAll(request.by).ok()) {
    for (ViolatedShapes& violated : outcome.violations)
      violated.refusal = sparql::ShapeRefusal("", "");
  }
  if (dry_run) {
    writer.notes().text = "dry run";
  } else {
    const privacy::Erasure& entry = outcome.entry;
    writer.notes().text =
        StrCat("erasure ", entry.number, " of the ", privacy::NameOf(entry.kind), " with the hash ",
               entry.terms.front().ToHex(), dataset.empty() ? "" : " in the dataset ", dataset);
    writer.notes().rows = outcome.quads;
    writer.notes().log_index = outcome.committed.value();
  }
  co_return PrivacyJson(EraseOutcomeJson(outcome));
}

PrivacyHandler::Answer PrivacyHandler::ReportErasures(const http::Request& request,
                                                      http::ResponseWriter&) {
  const StatusOr<PrivacyForm> no_fields = PrivacyForm::Of(request.query, {});
  QR_CO_RETURN_IF_ERROR(no_fields.status());
  QR_CO_ASSIGN_OR_RETURN(const StoredErasures stored, co_await parts_.privacy.ReadErasures());
  const PrivacyStore& store = parts_.privacy.store();
  QR_CO_ASSIGN_OR_RETURN(const std::vector<PlaceReport> places, PlaceReportsIn(store.records()));
  QR_CO_ASSIGN_OR_RETURN(const std::vector<UnconfirmedSite> sites,
                         co_await parts_.unconfirmed_sites());
  co_return PrivacyJson(ErasuresJson(stored, places, store.cluster_id(), sites));
}

PrivacyHandler::Answer PrivacyHandler::Export(const http::Request& request,
                                              http::ResponseWriter& writer) {
  // The audit log then records the request even if it records no other reads.
  writer.notes().changes = true;
  std::string dataset;
  QR_CO_ASSIGN_OR_RETURN(std::string iri, DecodeExportedIri(request, &dataset));
  QR_CO_RETURN_IF_ERROR(parts_.access.Check(request.by, auth::kReadData));
  QR_CO_ASSIGN_OR_RETURN(const privacy::DatasetLimit limit,
                         co_await parts_.privacy.store().LimitTo(dataset));
  // The record of the audit log says by a hash whose data was exported.
  QR_CO_RETURN_IF_ERROR(co_await parts_.privacy.store().Freshen("the export of a subject"));
  QR_CO_ASSIGN_OR_RETURN(const crypto::Key key, co_await parts_.privacy.store().EnsureKey());
  writer.notes().text = StrCat("export of the subject with the hash ",
                               privacy::KeyedHashOfTerm(key, rdf::Term::Iri(iri)).ToHex(),
                               limit ? " in the dataset " : "", dataset);
  std::function<bool()> gone = [&writer] { return writer.client_gone(); };
  Timestamp at;
  QR_CO_ASSIGN_OR_RETURN(
      privacy::Selected selected,
      co_await parts_.privacy.Select(std::move(iri), std::move(gone), &at, limit));
  // Each graph is judged by the grants and denials of its own dataset.
  std::map<std::string, Access::RightsPtr, std::less<>> rights;
  for (const auto& [id, name] : DatasetNamesIn(parts_.privacy.store().records())) {
    Access::RightsPtr& held = rights[id];
    if (request.by != nullptr) held = parts_.access.RightsOf(*InDataset(request.by, name));
  }
  // Nobody may read a dropped dataset, whose quads are deleted in the background.
  std::erase_if(selected.quads, [&rights](const rdf::Quad& quad) {
    return !rights.contains(rdf::DatasetOfGraph(quad.graph));
  });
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
  writer.notes().rows = selected.quads.size();
  http::Response response = TextResponse(200, std::move(text), "application/n-quads");
  response.headers.emplace_back("quadraft-timestamp", StrCat(at));
  co_return response;
}

PrivacyHandler::Answer PrivacyHandler::ChangeRule(const http::Request& request,
                                                  http::ResponseWriter&) {
  const bool cancels = request.method == "DELETE";
  QR_CO_ASSIGN_OR_RETURN(const PrivacyForm query, DecodeRuleQuery(request.query, cancels));
  QR_CO_ASSIGN_OR_RETURN(std::string graph, query.Iri("graph"));
  QR_CO_RETURN_IF_ERROR(parts_.access.Check(request.by, auth::kWriteData));
  Expiry& expiry = parts_.privacy.expiry();
  if (cancels) {
    QR_CO_RETURN_IF_ERROR(co_await expiry.Cancel(std::move(graph)));
    co_return http::Response{.status = 204};
  }
  QR_CO_ASSIGN_OR_RETURN(const uint64_t after, query.Number("after"));
  QR_CO_ASSIGN_OR_RETURN(const bool erase, query.Flag("erase"));
  const auto most = static_cast<uint64_t>(Expiry::kLifetimeMax / seconds(1));
  if (after == 0 || after > most)
    co_return InvalidArgument("after is a number of seconds from 1 to ", most, ", or 100 years");
  const Duration lifetime = seconds(static_cast<int64_t>(after));
  QR_CO_ASSIGN_OR_RETURN(const ExpiryRule rule,
                         co_await expiry.Set(std::move(graph), lifetime, erase));
  co_return PrivacyJson(ExpiryRuleJson(rule));
}

PrivacyHandler::Answer PrivacyHandler::ListRules(const http::Request& request,
                                                 http::ResponseWriter&) {
  const StatusOr<PrivacyForm> no_fields = PrivacyForm::Of(request.query, {});
  QR_CO_RETURN_IF_ERROR(no_fields.status());
  QR_CO_ASSIGN_OR_RETURN(const auto rules, co_await parts_.privacy.expiry().List());
  co_return PrivacyJson(ExpiryRulesJson(rules));
}

PrivacyHandler::Answer PrivacyHandler::SendList(const http::Request& request,
                                                http::ResponseWriter&) {
  QR_CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> known, DecodeKnownEntries(request.query));
  QR_CO_ASSIGN_OR_RETURN(const auto list, co_await parts_.privacy.ListForPlace(known));
  if (!list) co_return http::Response{.status = 204};
  co_return TextResponse(200, privacy::EncodeErasureList(*list));
}

PrivacyHandler::Answer PrivacyHandler::ChangePlace(const http::Request& request,
                                                   http::ResponseWriter&) {
  const bool forgets = request.method == "DELETE";
  QR_CO_ASSIGN_OR_RETURN(const PrivacyForm query, DecodePlaceQuery(request.query, forgets));
  if (forgets) {
    std::string name = query.Text("name");
    QR_CO_RETURN_IF_ERROR(co_await parts_.privacy.ForgetPlace(std::move(name)));
  } else {
    QR_CO_ASSIGN_OR_RETURN(PlaceReport report, DecodePlaceReport(query));
    QR_CO_RETURN_IF_ERROR(co_await parts_.privacy.NotePlace(std::move(report)));
  }
  co_return http::Response{.status = 204};
}

}  // namespace quadraft::node
