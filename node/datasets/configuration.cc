#include "node/datasets/configuration.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/strings.h"
#include "core/rdf/read_budget.h"
#include "core/rdf/syntax.h"
#include "core/rdf/text.h"
#include "nlohmann/json.hpp"
#include "sparql/own_limit.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/multipart.h"
#include "sparql/protocol/negotiate.h"

namespace quadraft::node {
namespace {

// GraphDB's rule sets between RDFS and OWL 2 RL become the latter, which draws their conclusions
// about instances.
constexpr std::pair<std::string_view, std::string_view> kRuleSets[] = {
    {"empty", "none"},       {"none", "none"},         {"rdfs", "rdfs"},
    {"rdfsplus", "owl2-rl"}, {"owl-horst", "owl2-rl"}, {"owl-max", "owl2-rl"},
    {"owl2-rl", "owl2-rl"}};

// These options change answers or access, and no dataset has them. Each has its name in RDF and in
// GraphDB's JSON, and a value that asks for nothing.
struct UnsupportedOption {
  std::string_view local_name, json_name, neutral, advice;
};
constexpr std::string_view kUseGrants = "use `quadraft grant --dataset`";
constexpr std::string_view kUseLoad = "use `quadraft load --dataset`";
constexpr UnsupportedOption kUnsupportedOptions[] = {
    {"unionDefaultGraph", "", "false", "set union-default-graph for the whole cluster"},
    {"allowedUsers", "", "*", kUseGrants},
    {"registry", "", "", kUseGrants},
    {"read-only", "readOnly", "false", kUseGrants},
    {"data", "", "", kUseLoad},
    {"externalContent", "", "", kUseLoad},
    {"imports", "imports", "", kUseLoad}};

Status CheckOption(const UnsupportedOption& option, std::string_view name, std::string_view value) {
  if (value.empty() || value == option.neutral) return OkStatus();
  return InvalidArgument("nothing was done: a dataset has no option ", name,
                         "; remove it from the configuration, and ", option.advice);
}

Status SetRuleSet(std::string_view rule_set, DatasetConfiguration* out) {
  constexpr std::string_view kOptimized = "-optimized";
  std::string_view plain = rule_set;
  if (plain.ends_with(kOptimized)) plain.remove_suffix(kOptimized.size());
  for (const auto& [name, entailment] : kRuleSets) {
    if (name != plain) continue;
    out->entailment = entailment;
    return OkStatus();
  }
  return InvalidArgument("nothing was done: the rule set ", rdf::DescribeText(rule_set),
                         " is not supported; choose empty, rdfs or owl2-rl");
}

Status SetName(std::string_view name, DatasetConfiguration* out) {
  // Fuseki's names may begin with a slash.
  if (name.starts_with('/')) name.remove_prefix(1);
  if (!out->name.empty() && out->name != name)
    return InvalidArgument("nothing was done: the configuration names more than one dataset");
  out->name = name;
  return OkStatus();
}

Status ReadForm(std::string_view form, DatasetConfiguration* out) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(form));
  for (const auto& [name, value] : fields) {
    if (name == "dbName") {
      QR_RETURN_IF_ERROR(SetName(value, out));
    } else if (name == "entailment") {
      out->entailment = value;
    } else if (name != "dbType" && name != "location") {
      return InvalidArgument("nothing was done: there is no parameter ", rdf::DescribeText(name),
                             "; expected dbName, dbType or entailment");
    }
  }
  return OkStatus();
}

// A parameter is a text, or an object with that text as its `value`.
std::string TextOfMember(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end()) return {};
  const nlohmann::json& value = found->contains("value") ? found->at("value") : *found;
  if (value.is_boolean()) return value.get<bool>() ? "true" : "false";
  return value.is_string() ? value.get<std::string>() : std::string();
}

Status ReadJson(std::string_view body, DatasetConfiguration* out) {
  const nlohmann::json object = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object())
    return InvalidArgument("nothing was done: the configuration is not a JSON object");
  QR_RETURN_IF_ERROR(SetName(TextOfMember(object, "id"), out));
  const auto parameters = object.find("params");
  if (parameters == object.end()) return OkStatus();
  for (const UnsupportedOption& option : kUnsupportedOptions) {
    const std::string name(option.json_name);
    QR_RETURN_IF_ERROR(CheckOption(option, name, TextOfMember(*parameters, name.c_str())));
  }
  out->text_index = TextOfMember(*parameters, "enableFtsIndex") == "true";
  const std::string rule_set = TextOfMember(*parameters, "ruleset");
  return rule_set.empty() ? OkStatus() : SetRuleSet(rule_set, out);
}

// The vocabularies have changed their namespaces between versions, so only local names count.
Status ReadStatement(const rdf::Quad& quad, DatasetConfiguration* out) {
  const std::string_view predicate = quad.predicate.value, value = quad.object.value;
  const std::string_view local = predicate.substr(predicate.find_last_of("#/") + 1);
  for (const UnsupportedOption& option : kUnsupportedOptions) {
    if (local == option.local_name) QR_RETURN_IF_ERROR(CheckOption(option, local, value));
  }
  if (local == "repositoryID" || local == "rep.id") return SetName(value, out);
  if (local == "ruleset") return SetRuleSet(value, out);
  if (local == "enable-fts-index") out->text_index |= value == "true";
  if (local == "type") out->text_index |= value.ends_with("text#TextDataset");
  if (local == "sailType" || local == "sail.type") {
    out->text_index |= value.ends_with("LuceneSail");
    if (value.ends_with("RDFSInferencer")) out->entailment = "rdfs";
  }
  if (local == "reasonerURL") {
    const std::string_view reasoner = value.substr(value.rfind('/') + 1);
    if (reasoner.starts_with("OWL")) return SetRuleSet("owl2-rl", out);
    return SetRuleSet(reasoner.starts_with("RDFS") ? "rdfs" : reasoner, out);
  }
  return OkStatus();
}

constexpr std::string_view kFuseki = "http://jena.apache.org/fuseki#";

// Every dataset has the same endpoints, and they take updates. Fuseki's own templates also have
// "upload" and "patch", which a client finds missing at its first request.
Status ReadFusekiService(const std::vector<rdf::Quad>& quads, DatasetConfiguration* out) {
  constexpr std::string_view kEndpoints[] = {"",    "sparql", "query",  "update", "data",
                                             "get", "shacl",  "upload", "patch"};
  constexpr std::string_view kWriters[] = {
      "update", "gsp-rw",        "gsp_rw",        "upload",
      "patch",  "serviceUpdate", "serviceUpload", "serviceReadWriteGraphStore"};
  // Endpoints have names as well, but only a service has a dataset.
  std::set<rdf::Term> services;
  for (const rdf::Quad& quad : quads) {
    if (quad.predicate.value.ends_with("#dataset")) services.insert(quad.subject);
  }
  bool has_operation = false, writes = false;
  for (const rdf::Quad& quad : quads) {
    const std::string_view local = std::string_view(quad.predicate.value).substr(kFuseki.size());
    const std::string_view value = quad.object.value;
    const bool is_old_endpoint = local.starts_with("service") && quad.object.is_literal();
    if (local == "name" && services.contains(quad.subject)) {
      QR_RETURN_IF_ERROR(SetName(value, out));
    } else if ((local == "name" || is_old_endpoint) && std::ranges::count(kEndpoints, value) == 0) {
      return InvalidArgument("nothing was done: a dataset has no endpoint ",
                             rdf::DescribeText(value),
                             "; name it sparql, query, update, data, get or shacl");
    }
    if (local != "operation" && !is_old_endpoint) continue;
    has_operation = true;
    writes |= std::ranges::count(kWriters,
                                 is_old_endpoint ? local : value.substr(value.find('#') + 1)) > 0;
  }
  if (writes || !has_operation) return OkStatus();
  return InvalidArgument(
      "nothing was done: the service only reads, but every dataset takes updates; add an endpoint "
      "for updates, and ",
      kUseGrants);
}

// The event loop reads a configuration, so its quads may take only this many times its own size.
constexpr size_t kConfigurationExpansionMax = 128;

Status ReadDocument(rdf::Syntax syntax, std::string_view body, DatasetConfiguration* out) {
  std::vector<rdf::Quad> of_fuseki;
  const auto reader = rdf::NewReader(syntax, {.base = "urn:quadraft:configuration"});
  rdf::ReadBudget budget(body.size(), {kConfigurationExpansionMax * body.size()});
  reader->OnQuad([&](rdf::Quad&& quad) {
    if (!budget.Keep(quad).ok())
      return sparql::OverOwnLimit("the configuration expands to more than ",
                                  kConfigurationExpansionMax, " times its size");
    if (quad.predicate.value.starts_with(kFuseki)) of_fuseki.push_back(quad);
    return ReadStatement(quad, out);
  });
  QR_RETURN_IF_ERROR(sparql::AsOwnLimit(reader->Feed(body)));
  QR_RETURN_IF_ERROR(sparql::AsOwnLimit(reader->Finish()));
  return ReadFusekiService(of_fuseki, out);
}

Status ReadParts(std::string_view content_type, std::string_view body, DatasetConfiguration* out) {
  const std::string boundary = sparql::MediaTypeParameter(content_type, "boundary").value_or("");
  QR_ASSIGN_OR_RETURN(const std::vector<sparql::BodyPart> parts,
                      sparql::SplitMultipart(body, boundary));
  for (const sparql::BodyPart& part : parts) {
    std::optional<rdf::Syntax> syntax = rdf::SyntaxByExtension(part.file_name);
    if (!syntax && part.file_name.empty()) continue;
    QR_RETURN_IF_ERROR(ReadDocument(syntax.value_or(rdf::Syntax::kTurtle), part.body, out));
  }
  return OkStatus();
}

}  // namespace

StatusOr<DatasetConfiguration> ParseDatasetConfiguration(std::string_view content_type,
                                                         std::string_view body,
                                                         std::string_view query) {
  if (body.size() > kConfigurationBytesMax) {
    return InvalidArgument("nothing was done: a configuration has at most ", kConfigurationBytesMax,
                           " bytes");
  }
  DatasetConfiguration out;
  QR_RETURN_IF_ERROR(ReadForm(query, &out));
  if (body.empty()) return out;
  const std::string type = sparql::MediaTypeOf(content_type);
  if (type == "application/x-www-form-urlencoded") {
    QR_RETURN_IF_ERROR(ReadForm(body, &out));
  } else if (type == "application/json") {
    QR_RETURN_IF_ERROR(ReadJson(body, &out));
  } else if (type == "multipart/form-data") {
    QR_RETURN_IF_ERROR(ReadParts(content_type, body, &out));
  } else if (const std::optional<rdf::Syntax> syntax = rdf::SyntaxByMediaType(type)) {
    QR_RETURN_IF_ERROR(ReadDocument(*syntax, body, &out));
  } else {
    return InvalidArgument("nothing was done: a configuration is a form, JSON or RDF, and not ",
                           rdf::DescribeText(type));
  }
  return out;
}

}  // namespace quadraft::node
