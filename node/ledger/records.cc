#include "node/ledger/records.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/dataset_graph.h"
#include "node/base/fields.h"
#include "node/base/json_value.h"

namespace quadraft::node {
namespace {

constexpr size_t kScopeJsonBytesMax = 256u << 10;

StatusOr<std::vector<std::string>> PrefixesIn(const JsonValue& object) {
  const JsonValue* const list = object.Find("graph_prefixes");
  if (list == nullptr) return std::vector<std::string>();
  if (list->kind != JsonValue::Kind::kArray || list->children.size() > kLedgerPrefixesMax)
    return InvalidArgument("\"graph_prefixes\" is an array of at most ", kLedgerPrefixesMax);
  std::set<std::string> prefixes;
  for (const JsonValue& prefix : list->children) {
    if (prefix.kind != JsonValue::Kind::kString || prefix.text.size() > kLedgerPrefixBytesMax ||
        !rdf::CheckedIri(prefix.text).ok()) {
      return InvalidArgument(
          "a graph prefix is the beginning of an absolute IRI, of at most ", kLedgerPrefixBytesMax,
          " bytes and without angle brackets, such as http://example.org/books/");
    }
    prefixes.insert(prefix.text);
  }
  return std::vector<std::string>(prefixes.begin(), prefixes.end());
}

}  // namespace

Status CheckLedgerName(std::string_view name) {
  const auto allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  };
  if (!name.empty() && name.size() <= kLedgerNameBytesMax && name.front() != '.' &&
      std::ranges::all_of(name, allowed)) {
    return OkStatus();
  }
  return InvalidArgument("the name of a ledger has up to ", kLedgerNameBytesMax,
                         " ASCII letters, digits, '-', '_' and '.', and does not begin with '.'");
}

StatusOr<LedgerScope> LedgerScope::Parse(std::string_view json) {
  QR_ASSIGN_OR_RETURN(const JsonValue root, ParseJson(json, kScopeJsonBytesMax));
  QR_RETURN_IF_ERROR(root.CheckMembers({"graph_prefixes", "default_graph", "all_graphs"}));
  LedgerScope scope;
  QR_ASSIGN_OR_RETURN(scope.prefixes, PrefixesIn(root));
  QR_ASSIGN_OR_RETURN(scope.default_graph, root.FlagOf("default_graph"));
  QR_ASSIGN_OR_RETURN(scope.all_graphs, root.FlagOf("all_graphs"));
  if (scope.all_graphs != (scope.default_graph || !scope.prefixes.empty())) return scope;
  return InvalidArgument(
      "a ledger covers either all graphs, or graph prefixes and perhaps the default graph");
}

bool LedgerScope::Covers(const rdf::Term& graph) const {
  if (!rdf::DatasetOfGraph(graph).empty()) return false;
  if (all_graphs || graph.is_default_graph()) return all_graphs || default_graph;
  return graph.is_iri() && std::ranges::any_of(prefixes, [&graph](const std::string& prefix) {
           return graph.value.starts_with(prefix);
         });
}

bool LedgerRecord::CoversStored(const rdf::Term& graph) const {
  if (dataset.empty()) return scope.Covers(graph);
  return rdf::DatasetOfGraph(graph) == dataset && scope.Covers(rdf::OwnGraphName(graph));
}

StatusOr<LedgerRecord> LedgerRecord::Decode(std::string_view key, std::string_view value) {
  FieldReader in(value);
  LedgerRecord record;
  const auto [dataset, name] = rdf::SplitDatasetKey(key);
  record.dataset = dataset;
  record.name = name;
  record.id = in.Text();
  const StatusOr<crypto::Key> seed = crypto::Key::FromBytes(in.Text());
  record.scope.prefixes.resize(in.Number(kLedgerPrefixesMax));
  for (std::string& prefix : record.scope.prefixes) prefix = in.Text();
  record.scope.default_graph = in.Flag();
  record.scope.all_graphs = in.Flag();
  record.dropping = in.Flag();
  record.epoch = in.Text();
  record.hold = Timestamp(in.Number());
  record.renewals = in.Number();
  record.swept = in.Text();
  bool sound = seed.ok() && CheckLedgerName(name).ok() && CheckLedgerName(record.id).ok();
  record.cosigned.resize(in.Number(kLedgerCosignersMax));
  for (ledger::Note& note : record.cosigned) {
    note = ledger::Note::Parse(in.Text()).value_or(ledger::Note());
    sound = sound && note.signatures.size() == 2;
  }
  QR_RETURN_IF_ERROR(in.Finish("record of a ledger"));
  if (!sound) return DataLoss("the stored record of a ledger is malformed");
  record.seed = *seed;
  record.renewed.unix_us = static_cast<int64_t>(in.Number(INT64_MAX));
  return record;
}

std::string LedgerRecord::Encode() const {
  FieldWriter out;
  out.Text(id);
  out.Text(seed.bytes());
  out.Number(scope.prefixes.size());
  for (const std::string& prefix : scope.prefixes) out.Text(prefix);
  for (const bool flag : {scope.default_graph, scope.all_graphs, dropping})
    out.Number(flag ? 1 : 0);
  out.Text(epoch);
  out.Number(hold.value());
  out.Number(renewals);
  out.Text(swept);
  out.Number(cosigned.size());
  for (const ledger::Note& note : cosigned) out.Text(note.Text());
  if (renewed.unix_us > 0) out.Number(static_cast<uint64_t>(renewed.unix_us));
  return out.encoded();
}

}  // namespace quadraft::node
