// The updates and transactions of `everything`.
#include <utility>

#include "core/rdf/dataset_graph.h"
#include "core/txn/session.h"
#include "sim/everything/workload.h"
#include "sparql/protocol/shape_refusal.h"

namespace quadraft::sim::everything {
namespace {

// A write in a session is sent at most this often.
constexpr int kCopiesMax = 4;

}  // namespace

// Most draws find a graph that the caller may write now.
std::string Workload::DrawWritableGraph(const Caller& caller, Random& random) const {
  const Standpoint standpoint(metadata_.now(), caller);
  std::string graph = DrawGraph(random);
  for (int tries = 0; tries < 3 && !standpoint.May(auth::kInsert, graph); ++tries)
    graph = DrawGraph(random);
  return graph;
}

Task<void> Workload::WriteOnce(Client& client) {
  Random& random = client.random();
  Outset start = DrawStart(random);
  Update update = DrawUpdate(DrawWritableGraph(start.caller, random), random);
  if (start.caller.token.empty() && random.OneIn(60)) update = DropAll();
  return SendUpdate(client, std::move(start), std::move(update), /*may_use_session=*/true);
}

Task<void> Workload::WriteMergeable(Client& client) {
  Caller caller = DrawStart(client.random()).caller;
  caller.dataset = HomeOf(kMergeable);
  return SendUpdate(client, Begin(std::move(caller)),
                    DrawMergeableUpdate(judge_.next_id(), client.random()),
                    /*may_use_session=*/true);
}

Task<void> Workload::ChangeShapes(Client& client) {
  Outset start = Begin({.dataset = DrawDataset(client.random())});
  return SendUpdate(client, std::move(start),
                    client.random().OneIn(4) ? DropShapes() : StoreShapes(),
                    /*may_use_session=*/true);
}

// A node joins plain data into batches, and the increments of one counter into groups.
Task<void> Workload::WriteBurst(Client& client) {
  Random& random = client.random();
  const Outset start = DrawStart(random);
  const std::string graph = DrawWritableGraph(start.caller, random);
  const bool counts = random.OneIn(2);
  std::vector<Task<void>> updates;
  for (int64_t i = counts ? random.Between(3, 5) : random.Between(7, 11); i > 0; --i) {
    Update update = counts ? Increment(graph, random.OneIn(6)) : DrawPlainData(graph, random);
    updates.push_back(SendUpdate(client, random.OneIn(6) ? DrawStart(random) : start,
                                 std::move(update), /*may_use_session=*/false));
  }
  return RunTogether(client, std::move(updates));
}

Task<void> Workload::SendUpdate(Client& client, Outset start, Update update, bool may_use_session) {
  Write& write = judge_.Add(start, std::vector<Update>(1, update));
  http::Request request = SparqlRequest(start.caller, "update", WithMark(update, write.id));
  bool in_session = false;
  if (may_use_session && client.random().OneIn(3))
    in_session = co_await JoinSession(client, &request);
  co_await Commit(client, write, std::move(request), in_session);
}

Task<bool> Workload::JoinSession(Client& client, http::Request* request) {
  Memory& memory = MemoryOf(client);
  if (Has(kSessions) && memory.session.empty()) {
    const std::string target = client.random().OneIn(4) ? "/sessions" : "/sessions?enrolled=true";
    const Answer opened = co_await AsAdmin(client, "POST", target, "");
    memory.session = MemberIn(opened, "session");
    memory.sequence = 0;
  }
  if (memory.session.empty()) co_return false;
  request->headers.emplace_back("quadraft-session", memory.session);
  request->headers.emplace_back("quadraft-sequence", StrCat(++memory.sequence));
  co_return true;
}

Task<bool> Workload::Commit(Client& client, Write& write, http::Request request, bool in_session) {
  for (int copy = 0; copy < (in_session ? kCopiesMax : 1); ++copy) {
    if (copy > 0) co_await Sleep(client.env().executor(), kRetryPause);
    const Answer answer = co_await Send(client, request);
    if (answer.ok()) {
      client.Acknowledged();
      TakeAcknowledgement(write, answer);
      if (in_session) succeeded_.set(kSessions);
      co_return true;
    }
    if (!write.start.caller.token.empty() && answer.body.find(kSecret) != std::string::npos)
      Fail(Internal("rights: a refusal names a hidden node: ", answer.body));
    // Only its message marks a kept refusal as one by shapes, and a compaction may remove that.
    const bool lost_message = in_session && answer.status == 412 &&
                              answer.body.find(txn::kRemovedMessage) != std::string::npos;
    // The failure of a SPARQL constraint is 400.
    const bool by_shapes =
        lost_message || http::Find(answer.headers, "content-type") == sparql::kRefusalReportType ||
        (answer.status == 400 && write.Describe().find(":gone true") != std::string::npos);
    if (by_shapes) succeeded_.set(kShapes);
    if (!by_shapes) CheckRefusal(write.start, answer, &write);
    if (in_session && (answer.status == 410 || answer.status == 429))
      MemoryOf(client).session.clear();
    // Only a refusal that the session keeps also speaks for the earlier copies.
    if (answer.outcome == Outcome::kFail && (copy == 0 || by_shapes)) {
      Fail(judge_.Refuse(write, by_shapes));
      break;
    }
  }
  co_return false;
}

void Workload::TakeAcknowledgement(Write& write, const Answer& answer) {
  timestamps_.push_back(TimestampIn(answer));
  Fail(judge_.Acknowledge(write, timestamps_.back()));
  NoteSuccess(write.start.caller);
  if (write.updates.back().graph == kMergeableGraph) succeeded_.set(kMergeable);
  if (MemberIn(answer, "inserted").empty()) return;
  const uint64_t inserted = std::stoull(MemberIn(answer, "inserted")),
                 deleted = std::stoull(MemberIn(answer, "deleted"));
  write.counts = {inserted, deleted};
  if (write.start.caller.dataset == HomeOf(kAudit) && inserted + deleted > 0)
    ++changes_of_graph_[write.updates.back().graph];
}

Task<void> Workload::WriteToStoredName(Client& client) {
  const auto other = metadata_.now().datasets.find("a");
  if (other == metadata_.now().datasets.end()) co_return;
  const std::string text = StrCat(kPrologue, "INSERT DATA { GRAPH <",
                                  rdf::StoredGraphPrefix(other->second.id), "> { :s0 :seen 3 } }");
  const Caller admin;
  const Answer answer = co_await Send(client, SparqlRequest(admin, "update", text));
  if (answer.ok()) Fail(Internal("effects: an update in ds has written to another dataset"));
}

Task<void> Workload::Intrude(Client& client, Caller owner, std::string transaction) {
  const Caller admin{.dataset = std::move(owner.dataset)};
  http::Request request = SparqlRequest(admin, "query", "ASK {}");
  request.headers.emplace_back("quadraft-transaction", std::move(transaction));
  const Answer answer = co_await Send(client, std::move(request));
  if (answer.ok())
    Fail(Internal("rights: the admin has used the transaction of '", owner.token, "'"));
}

Task<bool> Workload::FillTransaction(Client& client, Write& write, std::string id) {
  Random& random = client.random();
  const Outset& start = write.start;
  const Text query = DrawQuery(random);
  const std::optional<oracle::Answer> read = co_await Query(client, start, query, id, Timestamp());
  if (!read) co_return false;
  write.reads.emplace_back(query, *read);
  if (!start.caller.token.empty() && random.OneIn(4)) co_await Intrude(client, start.caller, id);
  const Text late = DrawQuery(random);
  const size_t updates = write.updates.size(), requests = updates + random.Below(2);
  for (size_t i = 0; i < requests; ++i) {
    if (random.OneIn(2)) ++MemoryOf(client).node;
    // Every update needs the right to write its graph, even if it matches nothing.
    http::Request request =
        i == updates
            ? SparqlRequest(start.caller, "query", StrCat(kPrologue, late.sent))
            : SparqlRequest(start.caller, "update",
                            WithMark(write.updates[i], i + 1 == updates ? write.id : kNoMark));
    request.headers.emplace_back("quadraft-transaction", id);
    const Answer answer = co_await Send(client, std::move(request));
    if (!answer.ok()) {
      CheckRefusal(start, answer, &write);
      co_return false;
    }
    if (i == updates) write.late_reads.emplace_back(late, AnswerOf(answer.body).value());
  }
  // Others change data and rights meanwhile.
  if (random.OneIn(3))
    co_await Sleep(client.env().executor(), milliseconds(random.Between(0, 600)));
  co_return true;
}

Task<void> Workload::Transact(Client& client) {
  Random& random = client.random();
  const Outset start = DrawStart(random);
  const Answer begun = co_await Send(client, RequestOf(start.caller, "POST", "/transactions"));
  if (!begun.ok()) co_return CheckRefusal(start, begun);
  const std::string id = MemberIn(begun, "transaction");
  std::vector<Update> updates;
  for (int64_t i = random.Between(1, 2); i > 0; --i)
    updates.push_back(DrawUpdate(DrawWritableGraph(start.caller, random), random));
  Write& write = judge_.Add(start, std::move(updates));
  const bool open = co_await FillTransaction(client, write, id);
  if (!open) {
    Fail(judge_.Refuse(write, /*by_shapes=*/false));
    co_await Send(client, RequestOf(start.caller, "DELETE", "/transactions/" + id));
    co_return;
  }
  http::Request commit = RequestOf(start.caller, "POST", StrCat("/transactions/", id, "/commit"));
  const bool in_session = co_await JoinSession(client, &commit);
  write.commit_metadata = metadata_.newest();
  const bool committed = co_await Commit(client, write, commit, in_session);
  if (!committed) co_return;
  succeeded_.set(kTransactions);
  repeatable_commits_.emplace_back(&write, std::move(commit));
  MemoryOf(client).session.clear();
}

Task<void> Workload::RepeatSomeCommit(Client& client) {
  if (repeatable_commits_.empty()) return WriteOnce(client);
  return RepeatCommit(client, client.random().Below(repeatable_commits_.size()));
}

// The transaction's node may have restarted since, so that only the session knows the outcome.
Task<void> Workload::RepeatCommit(Client& client, size_t index) {
  const Write* const write = repeatable_commits_[index].first;
  const Answer again = co_await Send(client, repeatable_commits_[index].second);
  if (again.ok()) co_return Fail(judge_.Acknowledge(*write, TimestampIn(again)));
  if (again.status == 409 || again.status == 422)
    Fail(Internal("session answers: a committed transaction is reported as refused: ", again.body));
  CheckRefusal(write->start, again, write);
}

}  // namespace quadraft::sim::everything
