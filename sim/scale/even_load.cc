#include "sim/scale/even_load.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "node/txn/oracle.h"

namespace quadraft::sim {
namespace {

constexpr size_t kLongLiteralBytes = 8192;

std::string SubjectIri(uint64_t number) { return StrCat("urn:s:", number); }

http::Request SparqlRequest(std::string_view kind, std::string text) {
  return {.method = "POST",
          .path = "/sparql",
          .headers = {{"content-type", StrCat("application/sparql-", kind)},
                      {"accept", "text/csv, */*;q=0.1"}},
          .body = std::move(text)};
}

http::Request InsertRequest(std::string_view quads) {
  return SparqlRequest("update", StrCat("INSERT DATA { ", quads, "}"));
}

bool UsesSessions(LoadKind kind) {
  return kind == LoadKind::kSessions || kind == LoadKind::kSessionsInOneShard;
}

// The answer to a registration begins with {"session": "ID".
std::string SessionIn(const std::string& answer) {
  const std::vector<std::string> pieces = absl::StrSplit(answer, '"');
  return pieces.size() > 3 ? pieces[3] : answer;
}

}  // namespace

EvenLoad::EvenLoad(MeteredCluster& cluster)
    : cluster_(cluster),
      world_(cluster.world()),
      random_(world_.random("scale/load")),
      subjects_(cluster.shards()) {
  Process& process = world_.AddProcess(cluster.system_leader().Next(), "clients",
                                       [](Env&) { return std::make_unique<Program>(); });
  process.Start();
  world_.RunFor(milliseconds(1));
  for (NodeId node{1}; node < cluster.system_leader(); node = node.Next()) {
    clients_.push_back({.node = node});
    for (size_t i = 0; i < kOpenConnectionsPerNode; ++i) {
      connections_.push_back(std::make_unique<http::HttpClient>(
          *process.env(), MeteredCluster::AddressOf(node), http::ClientOptions()));
      clients_.back().free.push_back(connections_.back().get());
    }
  }
}

void EvenLoad::Send(Client& client, http::Request request, OnAnswer on_answer) {
  http::HttpClient* const connection = client.free.back();
  client.free.pop_back();
  ++unanswered_;
  cluster_.CountRequest(client.node);
  if (!authorization_.empty()) request.headers.emplace_back("authorization", authorization_);
  auto done = [this, &client, connection,
               on_answer = std::move(on_answer)](StatusOr<http::Response> response) {
    client.free.push_back(connection);
    --unanswered_;
    if (!response.ok()) return on_answer(response.status());
    if (response->status / 100 == 2) return on_answer(std::move(response->body));
    on_answer(Internal("node ", client.node, " answers ", response->status, " ", response->body));
  };
  connection->Send(std::move(request), {}, std::move(done));
}

Status EvenLoad::AwaitAnswers() {
  QR_RETURN_IF_ERROR(
      cluster_.Await("all requests are answered", [this] { return unanswered_ == 0; }));
  return failure_;
}

// The first user must be an admin. The clients then use a token of that user.
Status EvenLoad::LogIn() {
  std::string answer;
  const auto put = [this, &answer](std::string path, std::string body) {
    Send(clients_.front(), {.method = "PUT", .path = std::move(path), .body = std::move(body)},
         [this, &answer](const StatusOr<std::string>& got) {
           failure_.Update(got.status());
           answer = got.value_or("");
         });
    return AwaitAnswers();
  };
  authorization_ = StrCat("Bearer ", MeteredCluster::kFirstAdminToken);
  QR_RETURN_IF_ERROR(put("/users/root", R"({"password": "correct horse", "role": "admin"})"));
  authorization_ = "Basic " + absl::Base64Escape("root:correct horse");
  QR_RETURN_IF_ERROR(put("/tokens/load", R"({"user": "root", "role": "writer"})"));
  const std::vector<std::string> pieces = absl::StrSplit(answer, '"');
  const auto name = std::ranges::find(pieces, "token");
  if (pieces.end() - name < 3) return Internal("answers: there is no token in ", answer);
  authorization_ = "Bearer " + name[2];
  world_.RunFor(seconds(1));
  return OkStatus();
}

Status EvenLoad::Populate() {
  static_assert(MeteredCluster::kShardsPerNodeMax <= kConnectionsPerNode);
  // With the first updates that have a login, all nodes ask the system leader for the signing key
  // at once. That would take one core longer than an election timeout.
  cluster_.set_charges_work(!cluster_.has_logins());
  if (cluster_.has_logins()) QR_RETURN_IF_ERROR(LogIn());
  for (uint64_t number = 0, full = 0; full < subjects_.size(); ++number) {
    std::vector<uint64_t>& subjects = subjects_[cluster_.ShardOfSubject(SubjectIri(number))];
    if (subjects.size() == kSubjectsPerShard) continue;
    subjects.push_back(number);
    if (subjects.size() < kSubjectsPerShard) continue;
    std::string quads;
    for (const uint64_t one : subjects)
      StrAppend(&quads, "<", SubjectIri(one), "> <urn:number> ", one, " . ");
    Send(clients_[full++ % clients_.size()], InsertRequest(quads),
         [this](const StatusOr<std::string>& body) { failure_.Update(body.status()); });
  }
  const Status populated = AwaitAnswers();
  cluster_.set_charges_work(true);
  return populated;
}

// The cluster draws the home of a session, so the clients register until they have the right ones.
Status EvenLoad::RegisterSessions(bool in_one_shard) {
  for (Client& client : clients_) client.session.clear();
  const auto vacant = [this] {
    return std::ranges::find(clients_, std::string(), &Client::session);
  };
  const auto take = [this, vacant, in_one_shard](const StatusOr<std::string>& body) {
    const StatusOr<size_t> home =
        body.ok() ? cluster_.HomeOfSession(SessionIn(*body)) : body.status();
    if (!home.ok()) return failure_.Update(home.status());
    if (*home >= (in_one_shard ? 1 : clients_.size()) || vacant() == clients_.end()) return;
    Client& client = in_one_shard ? *vacant() : clients_[*home];
    client.session = SessionIn(*body);
    client.sequence = 0;
  };
  while (vacant() != clients_.end()) {
    for (Client& client : clients_) Send(client, {.method = "POST", .path = "/sessions"}, take);
    QR_RETURN_IF_ERROR(AwaitAnswers());
  }
  return OkStatus();
}

// Drawing without replacement keeps chance from making one of many nodes the busiest.
size_t EvenLoad::DrawShard() {
  if (undrawn_.empty()) {
    undrawn_.resize(subjects_.size());
    std::iota(undrawn_.begin(), undrawn_.end(), 0);
  }
  const size_t shard = std::exchange(undrawn_[random_.Below(undrawn_.size())], undrawn_.back());
  undrawn_.pop_back();
  return shard;
}

uint64_t EvenLoad::DrawSubject(size_t shard) {
  return subjects_[shard][random_.Below(kSubjectsPerShard)];
}

std::string EvenLoad::NewQuadIn(size_t shard) {
  std::string literal = StrCat("note ", ++written_);
  while (plan_.kind == LoadKind::kLongWrite && literal.size() < kLongLiteralBytes)
    StrAppend(&literal, random_.Next());
  return StrCat("<", SubjectIri(DrawSubject(shard)), "> <urn:note> \"", literal, "\" . ");
}

void EvenLoad::SendNext(Client& client) {
  if (client.free.empty() || world_.now() >= end_) return;
  const size_t shard = DrawShard();
  http::Request request;
  std::string expected;
  if (plan_.kind == LoadKind::kRead) {
    const uint64_t subject = DrawSubject(shard);
    request =
        SparqlRequest("query", StrCat("SELECT ?n { <", SubjectIri(subject), "> <urn:number> ?n }"));
    expected = StrCat("n\r\n", subject, "\r\n");
  } else if (plan_.kind == LoadKind::kTwoShards) {
    size_t other = DrawShard();
    while (other == shard) other = DrawShard();
    const std::string first = NewQuadIn(shard);
    request = InsertRequest(first + NewQuadIn(other));
  } else {
    request = InsertRequest(NewQuadIn(shard));
  }
  if (UsesSessions(plan_.kind)) {
    request.headers.emplace_back("quadraft-session", client.session);
    request.headers.emplace_back("quadraft-sequence", StrCat(++client.sequence));
  }
  auto note = [this, &client, expected, begun = world_.now()](const StatusOr<std::string>& body) {
    if (!body.ok()) {
      ++result_.failed_requests;
    } else if (!expected.empty() && *body != expected) {
      failure_.Update(
          Internal("answers: node ", client.node, " answers ", *body, " in place of ", expected));
    } else if (world_.now() >= end_ - plan_.length && world_.now() < end_) {
      result_.latencies.push_back(world_.now() - begun);
    }
    if (plan_.rate == 0) SendNext(client);
  };
  Send(client, std::move(request), std::move(note));
}

// Each request leaves at a random moment of its slot.
void EvenLoad::ScheduleRequest(Client& client, Duration slot) {
  const Duration width = Duration(seconds(1)) / static_cast<int64_t>(plan_.rate);
  const Duration at = slot + Duration(random_.Between(0, width.count()));
  if (at >= end_) return;
  world_.After(at - world_.now(), [this, &client, next = slot + width] {
    SendNext(client);
    ScheduleRequest(client, next);
  });
}

// A run is shorter than the pause after which the shards of a large cluster become quiet.
Status EvenLoad::AwaitQuietShards() {
  constexpr uint64_t kSlowRate = 100;
  constexpr Duration kSlowTime = milliseconds(100);
  world_.RunFor(node::Oracle::kQuietAfterMin +
                node::Oracle::kQuietAfterPerShard * static_cast<int64_t>(cluster_.shards()));
  return Measure({.kind = LoadKind::kRead,
                  .rate = kSlowRate,
                  .warm_up = kSlowTime,
                  .length = kSlowTime})
      .status();
}

StatusOr<LoadResult> EvenLoad::Run(const LoadPlan& plan) {
  if (plan.kind == LoadKind::kRead) QR_RETURN_IF_ERROR(AwaitQuietShards());
  if (UsesSessions(plan.kind))
    QR_RETURN_IF_ERROR(RegisterSessions(plan.kind == LoadKind::kSessionsInOneShard));
  return Measure(plan);
}

StatusOr<LoadResult> EvenLoad::Measure(const LoadPlan& plan) {
  plan_ = plan;
  result_ = {};
  end_ = world_.now() + plan.warm_up + plan.length;
  const uint64_t terms = cluster_.Terms();
  for (Client& client : clients_) {
    if (plan.kind == LoadKind::kIdle) break;
    if (plan.rate > 0) ScheduleRequest(client, world_.now());
    // Connections that began together would stay in step for a long time.
    for (size_t i = 0; plan.rate == 0 && i < kConnectionsPerNode; ++i) {
      world_.After(Duration(random_.Between(0, plan.warm_up.count() / 4)),
                   [this, &client] { SendNext(client); });
    }
  }
  world_.RunFor(plan.warm_up);
  const std::vector<WorkCounts> before = cluster_.Work();
  world_.RunFor(plan.length);
  result_.work = cluster_.Work();
  for (size_t i = 0; i < before.size(); ++i)
    std::ranges::transform(result_.work[i], before[i], result_.work[i].begin(), std::minus());
  QR_RETURN_IF_ERROR(AwaitAnswers());
  result_.had_election = cluster_.Terms() != terms;
  std::ranges::sort(result_.latencies);
  return std::exchange(result_, {});
}

}  // namespace quadraft::sim
