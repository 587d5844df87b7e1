#include "node/privacy/stored_forms.h"

#include <algorithm>
#include <tuple>

#include "core/rdf/dataset_state.h"
#include "core/rdf/internal_graph.h"
#include "node/base/fields.h"
#include "node/cluster/dataset_records.h"

namespace quadraft::node {
namespace {

rdf::Term PrivacyIri(std::string_view name) {
  return rdf::Term::Iri(StrCat(rdf::kInternalPrefix, name));
}

rdf::Term ErasureSubject(uint64_t number) { return PrivacyIri(StrCat("erasure:", number)); }

rdf::Term ExpirySubject(std::string_view graph) {
  return PrivacyIri(StrCat("expiry:", Fingerprint(graph).ToHex()));
}

rdf::Term ExpiryGraph(std::string_view dataset) { return rdf::InternalGraphIn(dataset, "expiry"); }

}  // namespace

std::string ExpiringDatasetRecord(std::string_view dataset) {
  return StrCat("privacy/expiring/", rdf::KeyInDataset(dataset, ""));
}

std::vector<std::string> ExpiringDatasetsIn(const txn::RecordTable& records) {
  std::vector<std::string> ids;
  for (const auto& [id, name] : DatasetNamesIn(records)) {
    if (id.empty() || records.Find(ExpiringDatasetRecord(id)) != nullptr) ids.push_back(id);
  }
  return ids;
}

rdf::Quad ErasureQuad(const privacy::Erasure& erasure) {
  return {ErasureSubject(erasure.number), PrivacyIri("entry"),
          rdf::Term::Literal(privacy::EncodeErasure(erasure)), rdf::InternalGraph("erasures")};
}

rdf::Quad CleanQuad(uint64_t number, Timestamp from) {
  FieldWriter out;
  out.Number(number);
  out.Number(from.value());
  return {ErasureSubject(number), PrivacyIri("clean"), rdf::Term::Literal(out.encoded()),
          rdf::InternalGraph("erasures")};
}

txn::ReadPattern PatternOfErasures() { return {.graph = rdf::InternalGraph("erasures")}; }

txn::ReadPattern PatternOfErasure(uint64_t number) {
  return {.subject = ErasureSubject(number), .graph = rdf::InternalGraph("erasures")};
}

StatusOr<StoredErasures> DecodeStoredErasures(const std::vector<rdf::Quad>& quads) {
  const rdf::Term entry = PrivacyIri("entry"), clean = PrivacyIri("clean");
  StoredErasures stored;
  for (const rdf::Quad& quad : quads) {
    if (quad.predicate == entry) {
      QR_ASSIGN_OR_RETURN(stored.list.emplace_back(), privacy::DecodeErasure(quad.object.value));
    } else if (quad.predicate == clean) {
      FieldReader in(quad.object.value);
      const uint64_t number = in.Number();
      const Timestamp from(in.Number());
      QR_RETURN_IF_ERROR(in.Finish("state of an erasure"));
      // Two compactions may have covered the erasure.
      Timestamp& known = stored.clean.try_emplace(number, from).first->second;
      known = std::min(known, from);
    }
  }
  std::ranges::sort(stored.list, {}, &privacy::Erasure::number);
  return stored;
}

rdf::Quad ExpiryQuad(const ExpiryRule& rule) {
  FieldWriter out;
  out.Text(rule.graph);
  out.Number(static_cast<uint64_t>(rule.due.unix_us));
  out.Number(rule.erase ? 1 : 0);
  return {ExpirySubject(rule.graph), PrivacyIri("expires"), rdf::Term::Literal(out.encoded()),
          ExpiryGraph(rule.dataset)};
}

txn::ReadPattern PatternOfExpiryRules(std::string_view dataset) {
  return {.graph = ExpiryGraph(dataset)};
}

txn::ReadPattern PatternOfExpiryRule(std::string_view graph, std::string_view dataset) {
  return {.subject = ExpirySubject(graph), .graph = ExpiryGraph(dataset)};
}

StatusOr<std::vector<ExpiryRule>> DecodeExpiryRules(const std::vector<rdf::Quad>& quads) {
  std::vector<ExpiryRule> rules;
  for (const rdf::Quad& quad : quads) {
    FieldReader in(quad.object.value);
    ExpiryRule& rule = rules.emplace_back();
    rule.graph = in.Text();
    rule.due = {static_cast<int64_t>(in.Number(INT64_MAX))};
    rule.erase = in.Flag();
    rule.dataset = rdf::SplitInternalGraph(quad.graph).dataset;
    QR_RETURN_IF_ERROR(in.Finish("expiry rule of a graph"));
  }
  std::ranges::sort(rules, [](const ExpiryRule& a, const ExpiryRule& b) {
    return std::tie(a.due.unix_us, a.graph) < std::tie(b.due.unix_us, b.graph);
  });
  return rules;
}

}  // namespace quadraft::node
