#include "sim/answers/trial.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/check.h"
#include "core/rdf/testing.h"
#include "sparql/entailment/entailment.h"
#include "sparql/parser/parser.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sim::answers {
namespace {

constexpr std::string_view kPassword = "correct horse";
constexpr size_t kShownBytes = 1500;

// The default graph has the empty name.
constexpr std::array<std::string_view, 4> kGraphs = {"", "urn:q:g0", "urn:q:g1", "urn:q:g2"};
// Bit i says that the user may read and write kGraphs[i].
constexpr std::array<unsigned, Trial::kUsers> kGraphsOfUser = {0b1111, 0b0011, 0b1110, 0b1101,
                                                               0b0101};

bool Sees(size_t user, std::string_view graph) {
  const auto index = std::find(kGraphs.begin(), kGraphs.end(), graph) - kGraphs.begin();
  return user == 0 || (kGraphsOfUser[user] >> index & 1) != 0;
}

// Odd users are allowed their graphs one by one. Even ones are allowed all, and denied the others.
std::vector<std::string> GrantsOf(size_t user) {
  const bool one_by_one = user % 2 == 1;
  std::vector<std::string> grants;
  if (!one_by_one) grants.emplace_back("allow read,insert,delete dataset");
  for (const std::string_view graph : kGraphs) {
    if (Sees(user, graph) != one_by_one) continue;
    grants.push_back(StrCat(one_by_one ? "allow" : "deny", " read,insert,delete ",
                            graph.empty() ? "default" : "graph ", graph));
  }
  return grants;
}

std::string LoginOf(size_t user) {
  return StrCat("Basic ", absl::Base64Escape(StrCat("user", user, ":", kPassword)));
}

oracle::Dataset VisibleTo(size_t user, oracle::Dataset data) {
  for (const std::string_view graph : kGraphs) {
    if (!Sees(user, graph)) data.Clear(graph.empty() ? rdf::Term() : rdf::Term::Iri(graph));
  }
  return data;
}

SimulatedNodes::Options ElasticWithLogins(SimulatedNodes::Options options) {
  options.layout = SimulatedNodes::Layout::kElastic;
  options.logins = true;
  return options;
}

StatusOr<std::string> BodyOf(StatusOr<http::Response> response) {
  QR_RETURN_IF_ERROR(response.status());
  if (response->status / 100 != 2) return Internal("HTTP ", response->status, ": ", response->body);
  return std::move(response->body);
}

StatusOr<std::vector<rdf::Quad>> QuadsIn(const std::string& text) {
  rdf::Parsed parsed = rdf::Parse(text, rdf::Syntax::kNQuads, {});
  QR_RETURN_IF_ERROR(parsed.status);
  return std::move(parsed.quads);
}

// The oracle knows no entailment, so the engine computes it over one view in memory.
StatusOr<oracle::Dataset> Entailed(const oracle::Dataset& data, const std::string& text) {
  QR_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(text, {}));
  QR_ASSIGN_OR_RETURN(const auto view,
                      sparql::Entail(sparql::MemoryView::Of(data.Quads()), &query, {}));
  oracle::Dataset entailed;
  const auto scan = view->Scan({});
  store::ColumnBatch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return entailed;
    for (size_t row = 0; row < rows; ++row) {
      std::array<rdf::Term, 4> terms;
      for (size_t i = 0; i < terms.size(); ++i) {
        if (batch.columns[i][row] == store::kDefaultGraphId) continue;
        QR_ASSIGN_OR_RETURN(terms[i], view->Lookup(batch.columns[i][row]));
      }
      entailed.Insert({terms[0], terms[1], terms[2], terms[3]});
    }
  }
}

StatusOr<oracle::Answer> AnswerIn(const std::string& body, bool is_graph) {
  oracle::Answer answer;
  if (is_graph) {
    QR_ASSIGN_OR_RETURN(answer.quads, QuadsIn(body));
    if (oracle::Dataset(answer.quads).size() < answer.quads.size())
      return Internal("a triple comes twice");
    return answer;
  }
  QR_ASSIGN_OR_RETURN(sparql::JsonResults results, sparql::ReadJsonResults(body));
  return oracle::Answer{results.boolean, std::move(results.variables), std::move(results.rows), {}};
}

// Returns how many quads of `a` are not in `b`.
size_t CountMissing(const oracle::Dataset& a, const oracle::Dataset& b) {
  size_t missing = 0;
  for (const auto& [name, graph] : a.graphs()) {
    for (const oracle::Triple& triple : graph) missing += b.graph(name).contains(triple) ? 0 : 1;
  }
  return missing;
}

Status CheckCounts(const std::string& body, const oracle::Dataset& before,
                   const oracle::Dataset& after, bool required) {
  const auto counts = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  for (const auto& [name, expected] : {std::pair("inserted", CountMissing(after, before)),
                                       std::pair("deleted", CountMissing(before, after))}) {
    if (counts.contains(name) ? counts[name] != expected : required)
      return Internal("expected ", expected, " quads to be ", name, ": ", body);
  }
  return OkStatus();
}

}  // namespace

Trial::Trial(SimulatedNodes::Options options) : cluster_(ElasticWithLogins(options)) {
  cluster_.set_uses_sessions(false);
  const Status added = AddUsers();
  QR_CHECK(added.ok()) << ToString(added);
  cluster_.set_uses_sessions(options.faults);
}

Status Trial::AddUsers() {
  for (size_t user = 0; user < kUsers; ++user) {
    const std::string path = StrCat("/users/user", user);
    http::Request add{.method = "PUT",
                      .path = path,
                      .body = StrCat(R"({"role":")", user == 0 ? "admin" : "none",
                                     R"(","password":")", kPassword, "\"}")};
    if (user == 0)
      add.headers = {{"authorization", StrCat("Bearer ", SimulatedNodes::kFirstAdminToken)}};
    QR_RETURN_IF_ERROR(BodyOf(Call(std::move(add))).status());
    if (user == 0) continue;
    for (std::string& grant : GrantsOf(user)) {
      http::Request give{.method = "POST", .path = path + "/grants", .body = std::move(grant)};
      QR_RETURN_IF_ERROR(BodyOf(Call(std::move(give))).status());
    }
  }
  return OkStatus();
}

StatusOr<http::Response> Trial::Call(http::Request request, size_t user) {
  cluster_.SendTo(SimulatedNodes::kEmptyNode);
  cluster_.LogIn(LoginOf(user));
  return cluster_.Call(std::move(request));
}

StatusOr<http::Response> Trial::Post(const Request& request, std::string type, std::string accept) {
  cluster_.SendTo(request.node);
  cluster_.LogIn(LoginOf(request.user));
  return cluster_.Call(
      {.method = "POST",
       .path = "/sparql",
       .query = request.dry_run               ? "dry-run=true"
                : request.union_default_graph ? "union-default-graph=true"
                                              : "",
       .headers = {{"content-type", std::move(type)}, {"accept", std::move(accept)}},
       .body = request.text});
}

StatusOr<std::string> Trial::Answer(const Request& request) {
  return BodyOf(Post(request, "application/sparql-query", "application/sparql-results+json"));
}

std::vector<rdf::Quad> Trial::QuadsVisibleTo(size_t user) const {
  return VisibleTo(user, data_).Quads();
}

StatusOr<SimulatedNodes::Gathered> Trial::Gathered(NodeId node) {
  return cluster_.GatheredBy(node, LoginOf(0));
}

StatusOr<std::string> Trial::Summary() { return cluster_.Summary(LoginOf(0)); }

StatusOr<const oracle::Dataset*> Trial::DataFor(const Request& request,
                                                const sparql::Query& query) {
  const bool entails = query.entailment != sparql::Entailment::kSimple;
  const std::tuple key(request.user, query.entailment, entails && query.dataset.set);
  if (const auto known = derived_.find(key); known != derived_.end()) return &known->second;
  oracle::Dataset data = VisibleTo(request.user, data_);
  if (entails) {
    QR_ASSIGN_OR_RETURN(data, Entailed(data, request.text));
  }
  return &derived_.emplace(key, std::move(data)).first->second;
}

StatusOr<size_t> Trial::Query(const Request& request) {
  QR_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(request.text, {}));
  query.dataset.union_default_graph = request.union_default_graph;
  QR_ASSIGN_OR_RETURN(const oracle::Dataset* const data, DataFor(request, query));
  QR_ASSIGN_OR_RETURN(const oracle::Answer expected, oracle::Evaluate(query, *data, steps_max_));
  if (expected.rows.size() > kRowsMax) return Unimplemented("the answer is too long");
  const bool is_graph =
      query.form == sparql::QueryForm::kConstruct || query.form == sparql::QueryForm::kDescribe;
  const std::string accept = is_graph ? "application/n-triples" : "application/sparql-results+json";
  QR_ASSIGN_OR_RETURN(const std::string body,
                      BodyOf(Post(request, "application/sparql-query", accept)));
  QR_ASSIGN_OR_RETURN(const oracle::Answer answer, AnswerIn(body, is_graph));
  const oracle::Judgement judged = oracle::JudgeAnswer(query, *data, answer, steps_max_);
  if (judged.verdict == oracle::Judgement::kBeyond) return Unimplemented(judged.why);
  if (judged.verdict == oracle::Judgement::kWrong)
    return Internal(judged.why.substr(0, kShownBytes), "\n", body.substr(0, kShownBytes));
  return answer.rows.size() + answer.quads.size() + (answer.boolean.value_or(false) ? 1 : 0);
}

Status Trial::Replace(const std::string& update) {
  QR_RETURN_IF_ERROR(Update({.text = "DROP ALL"}).status());
  return Update({.text = update}).status();
}

StatusOr<bool> Trial::Update(const Request& request) {
  QR_ASSIGN_OR_RETURN(const sparql::Update update, sparql::ParseUpdate(request.text, {}));
  const oracle::Dataset before = VisibleTo(request.user, data_);
  const auto after = oracle::Apply(update, before, StrCat("new", ++updates_, "x"), steps_max_);
  if (absl::IsUnimplemented(after.status())) return after.status();
  QR_ASSIGN_OR_RETURN(const http::Response response,
                      Post(request, "application/sparql-update", "application/json"));
  // An update that names a hidden graph may be refused even if it would change nothing there.
  const bool forbidden = request.user != 0 && response.status == 403;
  const bool allowed = after.ok() && VisibleTo(request.user, *after) == *after;
  if (!forbidden && response.status / 100 != (allowed ? 2 : 4)) {
    return Internal("HTTP ", response.status, ": ", response.body, "; the oracle says ",
                    allowed ? "that it succeeds" : "that it fails");
  }
  const bool done = allowed && !forbidden;
  if (done) QR_RETURN_IF_ERROR(CheckCounts(response.body, before, *after, request.user == 0));
  oracle::Dataset expected = data_;
  if (done && !request.dry_run) {
    for (const auto& [name, graph] : before.graphs()) expected.Clear(name);
    for (const auto& [name, graph] : after->graphs()) expected.Replace(name, graph);
  }
  const bool changed = expected != data_;
  QR_RETURN_IF_ERROR(ReadBack(expected));
  return changed;
}

StatusOr<bool> Trial::Erase(const std::string& iri) {
  QR_RETURN_IF_ERROR(
      BodyOf(Call({.method = "POST", .path = "/erasures", .body = "subject=" + iri})).status());
  // Another compaction may be running, or a member may be down.
  Call({.method = "POST", .path = "/compact", .query = "erase=true"}).IgnoreError();
  QR_ASSIGN_OR_RETURN(const std::vector<rdf::Quad> stored, StoredQuads());
  const std::set<rdf::Quad> left(stored.begin(), stored.end());
  oracle::Dataset expected = data_;
  for (const rdf::Quad& quad : data_.Quads()) {
    std::string line;
    rdf::AppendNQuad(&line, quad);
    const bool names_iri = line.find(StrCat("<", iri, ">")) != std::string::npos;
    if (names_iri || (line.find("_:") != std::string::npos && !left.contains(quad)))
      expected.Erase(quad);
  }
  const bool changed = expected != data_;
  QR_RETURN_IF_ERROR(ReadBack(expected));
  return changed;
}

StatusOr<std::vector<rdf::Quad>> Trial::StoredQuads() {
  QR_ASSIGN_OR_RETURN(const std::string body,
                      BodyOf(Call({.method = "GET",
                                   .path = "/store",
                                   .query = "all",
                                   .headers = {{"accept", "application/n-quads"}}})));
  return QuadsIn(body);
}

Status Trial::ReadBack(const oracle::Dataset& expected) {
  QR_ASSIGN_OR_RETURN(const std::vector<rdf::Quad> quads, StoredQuads());
  data_ = oracle::Dataset(quads);
  derived_.clear();
  if (quads.size() == expected.size() && oracle::SameData(data_, expected)) return OkStatus();
  return Internal("the cluster has ", quads.size(), " quads, which differ from the ",
                  expected.size(), " of the oracle");
}

}  // namespace quadraft::sim::answers
