#include "tools/bench/load.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "net/http/percent.h"

namespace quadraft::bench {

Load::Load(Env& env, LoadOptions options, Written* written)
    : env_(env), options_(std::move(options)), written_(written) {
  report_.operation = options_.operation;
  report_.clients = options_.clients;
  http::ClientOptions login;
  if (const char* const token = std::getenv("QUADRAFT_TOKEN"))
    login.headers = {{"authorization", StrCat("Bearer ", token)}};
  for (int i = 0; i < options_.clients; ++i) {
    clients_.push_back(std::make_unique<Client>());
    clients_.back()->http = std::make_unique<http::HttpClient>(
        env_, options_.endpoints[i % options_.endpoints.size()], login);
  }
}

Load::~Load() = default;

void Load::Start(absl::AnyInvocable<void()> done) {
  done_ = std::move(done);
  measure_from_ = env_.clock().Now() + options_.warm_up;
  measure_until_ = measure_from_ + options_.duration;
  report_.seconds = static_cast<double>(options_.duration.count()) / 1e9;
  running_ = options_.clients;
  for (auto& client : clients_) SendNext(*client);
}

void Load::SendNext(Client& client) {
  client.begun = env_.clock().Now();
  if (client.begun >= measure_until_) {
    if (--running_ == 0) done_();
    return;
  }
  if (options_.sessions && options_.operation == Operation::kWrite && client.session.empty())
    return OpenSession(client);
  client.http->Send(
      MakeRequest(client), {.timeout = options_.request_timeout},
      [this, &client](StatusOr<http::Response> answer) { OnAnswer(client, std::move(answer)); });
}

void Load::OpenSession(Client& client) {
  const auto opened = [this, &client](const StatusOr<http::Response>& answer) {
    constexpr std::string_view kLabel = "\"session\": \"";
    const size_t at = answer.ok() ? answer->body.find(kLabel) : std::string::npos;
    if (at == std::string::npos) {
      CountError("no session", answer.ok() ? answer->body.substr(0, 200) : Message(answer.status()));
      env_.executor().RunAfter(kPauseAfterError, [this, &client] { SendNext(client); });
      return;
    }
    const size_t begin = at + kLabel.size();
    client.session = answer->body.substr(begin, answer->body.find('"', begin) - begin);
    SendNext(client);
  };
  client.http->Send({.method = "POST", .path = "/sessions", .query = "enrolled=true"}, {.timeout = options_.request_timeout}, opened);
}

void Load::OnAnswer(Client& client, StatusOr<http::Response> answer) {
  const MonotonicTime now = env_.clock().Now();
  std::string kind;
  std::string problem = Problem(client, answer, &kind);
  if (!kind.empty()) {
    CountError(std::move(kind), std::move(problem));
    env_.executor().RunAfter(kPauseAfterError, [this, &client] { SendNext(client); });
    return;
  }
  if (options_.operation == Operation::kWrite) written_->acknowledged.push_back(client.number);
  if (client.begun >= measure_from_) report_.latency.Add(now - client.begun);
  if (now >= measure_from_ && now < measure_until_) ++report_.ok;
  SendNext(client);
}

std::string Load::Problem(const Client& client, const StatusOr<http::Response>& answer,
                          std::string* kind) const {
  if (!answer.ok()) {
    *kind = absl::StatusCodeToString(answer.status().code());
    return Message(answer.status());
  }
  if (answer->status < 200 || answer->status > 299) {
    *kind = StrCat("HTTP ", answer->status);
    return answer->body.substr(0, 200);
  }
  if (options_.operation == Operation::kRead &&
      answer->body.find(ValueOf(client.number)) == std::string::npos) {
    *kind = "wrong answer";
    return StrCat(SubjectOf(client.number), ": ", answer->body.substr(0, 200));
  }
  return "";
}

void Load::CountError(std::string kind, std::string example) {
  ++report_.errors;
  if (report_.error_kinds.size() >= kErrorKindsMax && !report_.error_kinds.contains(kind))
    kind = "other";
  if (++report_.error_kinds[kind] == 1) report_.error_examples[kind] = std::move(example);
}

std::string Load::SubjectOf(uint64_t number) const {
  if (number < written_->preloaded) return StrCat("<http://bench.example/preloaded/", number, ">");
  return StrCat("<http://bench.example/", written_->run, "/", number, ">");
}

std::string Load::ValueOf(uint64_t number) const {
  if (number < written_->preloaded) return StrCat("value preloaded ", number, " ");
  std::string value = StrCat("value ", written_->run, " ", number, " ");
  if (value.size() < options_.value_bytes) value.resize(options_.value_bytes, 'v');
  return value;
}

http::Request Load::MakeRequest(Client& client) {
  if (options_.operation == Operation::kWrite) {
    client.number = written_->next++;
    std::string quads = StrCat(SubjectOf(client.number), " <http://bench.example/p> \"",
                               ValueOf(client.number), "\"");
    for (int i = 1; i < options_.subjects; ++i)
      StrAppend(&quads, " . <http://bench.example/", i, "/", client.number,
                "> <http://bench.example/p> ", i);
    http::Headers headers = {{"content-type", "application/sparql-update"}};
    if (options_.sessions) {
      headers.emplace_back("quadraft-session", client.session);
      headers.emplace_back("quadraft-sequence", StrCat(++client.sequence));
    }
    return {.method = "POST",
            .path = "/sparql",
            .headers = std::move(headers),
            .body = StrCat("INSERT DATA { GRAPH <", options_.graph, "> { ", quads, " } }")};
  }
  const auto& known = written_->acknowledged;
  Random& random = env_.random("bench/read");
  client.number = written_->preloaded > 0 ? random.Below(written_->preloaded)
                                          : known[random.Below(known.size())];
  const std::string query = StrCat("SELECT ?o WHERE { GRAPH <", options_.graph, "> { ",
                                   SubjectOf(client.number), " <http://bench.example/p> ?o } }");
  return {.method = "GET",
          .path = "/sparql",
          .query = "query=" + http::PercentEncode(query),
          .headers = {{"accept", "application/sparql-results+json"}}};
}

}  // namespace quadraft::bench
