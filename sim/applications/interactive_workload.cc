#include "sim/applications/interactive_workload.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "jepsen/txn/check.h"
#include "jepsen/txn/workloads.h"

namespace quadraft::sim {
namespace {

using jepsen::Value;

constexpr int kCommitCopiesMax = 4;
constexpr Duration kCommitRetryDelay = milliseconds(200);
constexpr int64_t kListsPerFinalTransaction = 8;

// Returns the text of a member of a flat JSON object, without quotes.
std::string FlatMemberOf(const std::string& json, std::string_view name) {
  const std::string label = StrCat("\"", name, "\": ");
  const size_t at = json.find(label);
  if (at == std::string::npos) return {};
  const size_t from = at + label.size();
  std::string text = json.substr(from, json.find_first_of(",}", from) - from);
  std::erase(text, '"');
  return text;
}

std::string InteractiveBalance(int account, std::string_view amount) {
  return StrCat("GRAPH <urn:teller:g", account % 2, "> { <urn:teller:", account, "> <urn:holds> ",
                amount, " } ");
}

std::string InteractiveList(int64_t list, std::string_view elements) {
  return StrCat("<urn:log:", list, "> <urn:reads> ", elements, " ");
}

}  // namespace

Task<ClientWorkload::Answer> InteractiveWorkload::SendElsewhere(Client& client,
                                                                http::Request request) {
  const std::string what = StrCat(request.method, " ", request.path, " ", request.body);
  client.ChangeServer();
  Answer answer = co_await client.Send(std::move(request));
  // A transaction may be lost (410), and an older program offers none (412).
  const bool expected =
      answer.status == 409 || answer.status == 410 || answer.status == 412 || answer.status == 429;
  if (answer.status >= 400 && answer.status < 500 && !expected) {
    Fail(Internal("a node refused a valid request with ", answer.status, ": ", answer.body,
                  "; the request was ", what));
  }
  co_return answer;
}

Task<InteractiveWorkload::Transaction> InteractiveWorkload::Begin(Client& client, bool read_only) {
  http::Request request{.method = "POST", .path = "/transactions"};
  if (read_only) request.query = "read-only=true";
  const Answer answer = co_await SendElsewhere(client, std::move(request));
  co_return Transaction{client, FlatMemberOf(answer.body, "transaction"), !answer.ok()};
}

Task<ClientWorkload::Answer> InteractiveWorkload::SendInside(Transaction& transaction,
                                                             std::string type, std::string text) {
  if (transaction.failed) co_return Answer{Outcome::kFail};
  http::Request request{.method = "POST", .path = "/sparql", .body = std::move(text)};
  request.headers = {{"content-type", std::move(type)},
                     {"accept", "text/csv"},
                     {"quadraft-transaction", transaction.id}};
  Answer answer = co_await SendElsewhere(transaction.client, std::move(request));
  transaction.failed = !answer.ok();
  co_return answer;
}

Task<std::optional<std::string>> InteractiveWorkload::SelectValue(Transaction& transaction,
                                                                  std::string query) {
  const Answer answer = co_await SendInside(transaction, "application/sparql-query", query);
  if (!answer.ok()) co_return std::nullopt;
  const std::vector<std::string> rows = CsvRows(answer.body);
  if (rows.size() > 1)
    Fail(Internal("strict serializability: ", query, " has several values: ", answer.body));
  co_return rows.empty() ? std::string() : rows.front();
}

Task<void> InteractiveWorkload::Write(Transaction& transaction, std::string update) {
  transaction.wrote = true;
  co_await SendInside(transaction, "application/sparql-update", std::move(update));
}

Task<http::Request> InteractiveWorkload::CommitRequest(Transaction& transaction) {
  Client& client = transaction.client;
  http::Request commit{.method = "POST",
                       .path = StrCat("/transactions/", transaction.id, "/commit")};
  if (client.random().OneIn(2)) co_return commit;
  Session& session = sessions_[client.index()];
  if (session.id.empty()) {
    http::Request open{.method = "POST", .path = "/sessions"};
    const Answer opened = co_await SendElsewhere(client, std::move(open));
    session = {FlatMemberOf(opened.body, "session"), 0};
  }
  if (!session.id.empty()) {
    commit.headers = {{"quadraft-session", session.id},
                      {"quadraft-sequence", StrCat(++session.sequence)}};
  }
  co_return commit;
}

Task<ClientWorkload::Outcome> InteractiveWorkload::Finish(Transaction& transaction) {
  Client& client = transaction.client;
  if (transaction.failed) {
    http::Request rollback{.method = "DELETE", .path = StrCat("/transactions/", transaction.id)};
    if (!transaction.id.empty()) co_await SendElsewhere(client, std::move(rollback));
    co_return Outcome::kFail;
  }
  const http::Request commit = co_await CommitRequest(transaction);
  bool unknown = false;
  for (int copy = 0; copy < kCommitCopiesMax; ++copy) {
    if (copy > 0) co_await Sleep(client.env().executor(), kCommitRetryDelay);
    const Answer answer = co_await SendElsewhere(client, commit);
    if (answer.ok()) {
      if (transaction.wrote) client.Acknowledged();
      co_await CheckCommitted(client, commit, answer);
      co_return Outcome::kOk;
    }
    // Only 409 also speaks for the earlier copies.
    if (answer.status == 409) co_return Outcome::kFail;
    unknown |= answer.outcome == Outcome::kUnknown;
    if (answer.status == 410) {
      sessions_.erase(client.index());
      break;
    }
  }
  co_return unknown ? Outcome::kUnknown : Outcome::kFail;
}

Task<void> InteractiveWorkload::CheckCommitted(Client& client, http::Request commit, Answer first) {
  const auto number = [&first](std::string_view name) {
    return std::strtoull(FlatMemberOf(first.body, name).c_str(), nullptr, 10);
  };
  if (number("inserted") + number("deleted") > 0) {
    const std::string contradiction =
        committed().Contradiction(number("log_index"), number("inserted"), number("deleted"));
    if (!contradiction.empty()) Fail(Internal(contradiction, "; the answer is ", first.body));
  }
  if (!client.random().OneIn(6)) co_return;
  const Answer again = co_await SendElsewhere(client, commit);
  if (again.status == 409 || (again.ok() && again.body != first.body)) {
    Fail(Internal("session answers: a repeated ", commit.path, " was answered ", again.status, " ",
                  again.body, ", and the first one ", first.body));
  }
}

// The update asks whether it was done already, so it may be repeated.
Task<void> InteractiveBankWorkload::Prepare(Client& client) {
  std::string text = "INSERT { <urn:teller> <urn:opened> true . ";
  for (int i = 0; i < accounts_; ++i) text += InteractiveBalance(i, StrCat(kOpeningBalance));
  text += "} WHERE { FILTER NOT EXISTS { <urn:teller> <urn:opened> true } }";
  while (true) {
    const Answer answer = co_await client.Update(text);
    if (answer.ok()) co_return;
    co_await Sleep(client.env().executor(), kCommitRetryDelay);
  }
}

Task<void> InteractiveBankWorkload::Operate(Client& client) {
  if (client.random().OneIn(3)) return ReadAccounts(client);
  return Transfer(client);
}

Task<int64_t> InteractiveBankWorkload::ReadBalance(Transaction& transaction, int account) {
  const std::optional<std::string> text = co_await SelectValue(
      transaction, StrCat("SELECT ?a { ", InteractiveBalance(account, "?a"), "}"));
  int64_t balance = 0;
  if (text && !absl::SimpleAtoi(*text, &balance))
    Fail(Internal("bank: account ", account, " has the balance '", *text, "'"));
  co_return balance;
}

Task<void> InteractiveBankWorkload::Transfer(Client& client) {
  Random& random = client.random();
  const int from = static_cast<int>(random.Between(0, accounts_ - 1));
  const int to = static_cast<int>((from + random.Between(1, accounts_ - 1)) % accounts_);
  const int64_t wanted = random.Between(1, kOpeningBalance);
  const Value value = Value::Vector({Value::Int(from), Value::Int(to), Value::Int(wanted)});
  client.Invoke("transfer", value);
  Transaction transaction = co_await Begin(client, /*read_only=*/false);
  int64_t amount = wanted;
  for (const int account : {from, to}) {
    const int64_t before = co_await ReadBalance(transaction, account);
    if (account == from) amount = std::min(amount, before);
    const int64_t after = account == from ? before - amount : before + amount;
    co_await Write(transaction,
                   StrCat("DELETE DATA { ", InteractiveBalance(account, StrCat(before)),
                          "} ; INSERT DATA { ", InteractiveBalance(account, StrCat(after)), "}"));
  }
  const Outcome outcome = co_await Finish(transaction);
  client.Complete(outcome, value);
}

Task<void> InteractiveBankWorkload::ReadAccounts(Client& client) {
  client.Invoke("read", Value());
  const bool read_only = client.random().OneIn(2);
  Transaction transaction = co_await Begin(client, read_only);
  std::vector<Value> items;
  for (int account = 0; account < accounts_; ++account) {
    const int64_t balance = co_await ReadBalance(transaction, account);
    items.push_back(Value::Int(account));
    items.push_back(Value::Int(balance));
  }
  // The reads must be of one snapshot whether or not the commit is answered.
  const Outcome outcome = transaction.failed ? Outcome::kFail : Outcome::kOk;
  co_await Finish(transaction);
  client.Complete(outcome, Value::Items(Value::Kind::kMap, std::move(items)));
}

Status InteractiveBankWorkload::CheckHistory() const {
  const jepsen::Report report =
      jepsen::CheckBank(history(), {.total = accounts_ * kOpeningBalance});
  if (report.error.ok() && report.outcome != jepsen::Outcome::kBad) return OkStatus();
  return Internal("bank: ", Message(jepsen::ToStatus(report)));
}

InteractiveAppendWorkload::InteractiveAppendWorkload(WorkloadContext context,
                                                     const InteractiveWorkloadOptions& options)
    : InteractiveWorkload(std::move(context), "interactive-append", options.clients) {
  while (lists_ < options.keys) in_use_.push_back({.list = lists_++});
}

Value InteractiveAppendWorkload::ValueOf(const std::vector<Step>& steps, bool with_results) {
  std::vector<Value> operations;
  for (const Step& step : steps) {
    std::vector<Value> read;
    for (const auto word : absl::StrSplit(step.read, ' ', absl::SkipEmpty())) {
      int64_t element = 0;
      read.push_back(Value::Int(absl::SimpleAtoi(word, &element) ? element : -1));
    }
    Value result = with_results ? Value::Vector(std::move(read)) : Value();
    if (step.appended != 0) result = Value::Int(step.appended);
    operations.push_back(Value::Vector(
        {Value::Keyword(step.appended != 0 ? "append" : "r"), Value::Int(step.list), result}));
  }
  return Value::Vector(std::move(operations));
}

Task<void> InteractiveAppendWorkload::Operate(Client& client) {
  Random& random = client.random();
  const bool read_only = random.OneIn(4);
  std::vector<Step> steps(1 + random.Below(kStepsMax));
  for (Step& step : steps) {
    Step& list = in_use_[random.Below(in_use_.size())];
    step.list = list.list;
    if (read_only || random.OneIn(2)) continue;
    step.appended = ++list.appended;
    if (list.appended == kListLengthMax) list = {.list = lists_++};
  }
  return Run(client, std::move(steps), read_only);
}

// The client computes the longer list itself, or has the node do that.
Task<void> InteractiveAppendWorkload::Append(Transaction& transaction, Step step) {
  const std::string old = InteractiveList(step.list, "?old");
  std::string update = StrCat("DELETE { ", old, "} INSERT { ", InteractiveList(step.list, "?new"),
                              "} WHERE { OPTIONAL { ", old, "} BIND(CONCAT(COALESCE(?old, ''), ' ",
                              step.appended, "') AS ?new) }");
  if (transaction.client.random().OneIn(2)) {
    const auto read = co_await SelectValue(transaction, StrCat("SELECT ?old { ", old, "}"));
    const std::string before = read.value_or("");
    update = StrCat("DELETE DATA { ", InteractiveList(step.list, StrCat("'", before, "'")),
                    "} ; INSERT DATA { ",
                    InteractiveList(step.list, StrCat("'", before, " ", step.appended, "'")), "}");
  }
  co_await Write(transaction, std::move(update));
}

Task<void> InteractiveAppendWorkload::Run(Client& client, std::vector<Step> steps, bool read_only) {
  client.Invoke("txn", ValueOf(steps, false));
  Transaction transaction = co_await Begin(client, read_only);
  for (Step& step : steps) {
    if (step.appended != 0) {
      co_await Append(transaction, step);
      continue;
    }
    const auto read = co_await SelectValue(
        transaction, StrCat("SELECT ?v { ", InteractiveList(step.list, "?v"), "}"));
    step.read = read.value_or("");
  }
  const Outcome outcome = co_await Finish(transaction);
  client.Complete(outcome, ValueOf(steps, outcome == Outcome::kOk));
}

Task<void> InteractiveAppendWorkload::FinalReads(Client& client) {
  for (int64_t first = 0; first < lists_; first += kListsPerFinalTransaction) {
    std::vector<Step> steps;
    for (int64_t list = first; list < std::min(lists_, first + kListsPerFinalTransaction); ++list)
      steps.push_back({.list = list});
    co_await Run(client, std::move(steps), /*read_only=*/true);
  }
}

Status InteractiveAppendWorkload::CheckHistory() const {
  const Status status = jepsen::ToStatus(
      jepsen::CheckListAppend(history(), {.consistency = {"strict-serializable"}}));
  return status.ok() ? status : Internal("strict serializability: ", Message(status));
}

}  // namespace quadraft::sim
