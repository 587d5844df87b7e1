#include "sim/applications/saga_workload.h"

#include <algorithm>
#include <set>
#include <utility>

namespace quadraft::sim {
namespace {

constexpr int kOpeningBalance = 100;
constexpr Duration kSagaRetryPause = milliseconds(100);
// A client cancels or watches one of so many latest transfers.
constexpr uint64_t kRecentTransfers = 4;

// Changes the money of `account` by the amount, and gives it to the transfer or takes it from
// there.
std::string MoveMoney(std::string_view account, bool takes) {
  const std::string_view held = "$transfer <urn:money> $amount";
  return StrCat(R"({"update": "DELETE { )", account, " <urn:money> ?old . ", takes ? "" : held,
                " } INSERT { ", account, " <urn:money> ?new . ", takes ? held : "", " } WHERE { ",
                account, " <urn:money> ?old BIND(?old ", takes ? "-" : "+",
                R"( $amount AS ?new) }"})");
}

std::string ServiceStep(std::string_view name, std::string_view after) {
  return StrCat(R"({"name": ")", name, R"(", "after": [")", after,
                R"("], "timeout": 2, "do": {"post": ")", SagaService::kUrl, name,
                R"("}, "undo": {"post": ")", SagaService::kUrl, "undo-", name, R"("}},)");
}

std::string TransferDefinition() {
  return StrCat(R"({"steps": [{"name": "debit", "timeout": 5, )",
                R"("require": "ASK { $from <urn:money> ?has FILTER(?has >= $amount) }", "do": )",
                MoveMoney("$from", true), R"(, "undo": )", MoveMoney("$from", false), "},",
                ServiceStep("charge", "debit"), ServiceStep("ship", "charge"),
                ServiceStep("notify", "debit"),
                R"({"name": "credit", "after": ["ship", "notify"], "timeout": 5, )",
                R"("require": "ASK { FILTER($allowed && $receipt = $number) }", "do": )",
                MoveMoney("$to", false), R"(, "undo": )", MoveMoney("$to", true), "},",
                R"({"name": "close", "after": ["credit"], "timeout": 5, )",
                R"("do": {"update": "INSERT { $transfer <urn:closed> [] } WHERE {}"}}]})");
}

// Returns the state of the saga, which comes before those of its steps.
std::string SagaStateIn(std::string_view json) {
  constexpr std::string_view kMember = "\"state\": \"";
  const size_t begin = json.find(kMember) + kMember.size();
  return std::string(json.substr(begin, json.find('"', begin) - begin));
}

}  // namespace

SagaWorkload::SagaWorkload(WorkloadContext context, const SagaOptions& options)
    : ClientWorkload(std::move(context), "saga", options.clients),
      options_(options),
      service_(world(), options.trouble_percent, [this](const Status& wrong) { Fail(wrong); }) {}

void SagaWorkload::Start() {
  service_.Start();
  ClientWorkload::Start();
}

void SagaWorkload::MarkProgress() {
  service_.SetHealthy(true);
  ClientWorkload::MarkProgress();
}

void SagaWorkload::OnNewCluster(History* committed, Loss loss) {
  ClientWorkload::OnNewCluster(committed, loss);
  paused_ = true;
  service_.SetHealthy(false);
  service_.ForbidFrom(static_cast<int64_t>(transfers_.size()));
}

Task<ClientWorkload::Answer> SagaWorkload::Request(Client& client, std::string method,
                                                   std::string target, std::string body) {
  http::Request request;
  request.method = std::move(method);
  const size_t mark = std::min(target.find('?'), target.size());
  request.path = target.substr(0, mark);
  request.query = target.substr(std::min(mark + 1, target.size()));
  request.body = std::move(body);
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.outcome);
  if (answer.status >= 400 && answer.status < 500 && answer.status != 404 && answer.status != 409 &&
      answer.status != 429)
    Fail(Internal("a node refused a valid request with ", answer.status, ": ", answer.body));
  co_return answer;
}

Task<ClientWorkload::Answer> SagaWorkload::Insist(Client& client, std::string method,
                                                  std::string target, std::string body) {
  while (true) {
    const Answer answer = co_await Request(client, method, target, body);
    if (answer.ok()) co_return answer;
    co_await Sleep(client.env().executor(), kSagaRetryPause);
  }
}

Task<void> SagaWorkload::Prepare(Client& client) {
  co_await Insist(client, "PUT", "/settings/saga-allow", std::string(SagaService::kUrl));
  co_await Insist(client, "PUT", "/sagas/transfer", TransferDefinition());
  co_await Insist(client, "PUT", "/sagas/audit",
                  R"({"steps": [{"name": "mark", "timeout": 5, "do": {"update":)"
                  R"( "INSERT { $subject <urn:audited> [] } WHERE {}"}}]})");
  co_await Insist(client, "PUT", "/triggers/audit",
                  R"({"saga": "audit", "predicate": "<urn:closed>"})");
  std::string text = "INSERT { <urn:bank> <urn:opened> true";
  for (int i = 0; i < options_.accounts; ++i)
    StrAppend(&text, " . <urn:account:", i, "> <urn:money> ", kOpeningBalance);
  text += " } WHERE { FILTER NOT EXISTS { <urn:bank> <urn:opened> true } }";
  while (true) {
    const Answer answer = co_await client.Update(text);
    if (answer.ok()) co_return;
    co_await Sleep(client.env().executor(), kSagaRetryPause);
  }
}

Task<void> SagaWorkload::Operate(Client& client) {
  Random& random = client.random();
  if (paused_ && random.OneIn(8)) co_return co_await Resume(client);
  const uint64_t choice = transfers_.empty() ? 0 : random.Below(10);
  if (choice < 4) {
    const auto accounts = static_cast<uint64_t>(options_.accounts);
    Transfer& transfer = transfers_.emplace_back();
    transfer.from = static_cast<int>(random.Below(accounts));
    transfer.to = static_cast<int>(random.Below(accounts));
    transfer.amount = static_cast<int>(random.Between(1, 30));
    transfer.allowed = !random.OneIn(6);
    co_return co_await StartTransfer(client, static_cast<int64_t>(transfers_.size()) - 1);
  }
  const uint64_t back = random.Below(std::min<uint64_t>(kRecentTransfers, transfers_.size()));
  const auto recent = static_cast<int64_t>(transfers_.size() - 1 - back);
  if (choice == 4) co_return co_await StartTransfer(client, recent);
  if (choice == 5) co_return co_await Cancel(client, recent);
  if (choice >= 8) co_return co_await CheckTotal(client);
  co_await Show(client, recent);
}

Task<void> SagaWorkload::StartTransfer(Client& client, int64_t number) {
  const Transfer before = transfers_[static_cast<size_t>(number)];
  const std::string parameters =
      StrCat(R"({"number": )", number, R"(, "transfer": "<urn:transfer:)", number,
             R"(>", "from": "<urn:account:)", before.from, R"(>", "to": "<urn:account:)", before.to,
             R"(>", "amount": )", before.amount, R"(, "allowed": )", before.allowed, "}");
  const Answer answer =
      co_await Request(client, "PUT", StrCat("/sagas/transfer/", number), parameters);
  if (!answer.ok()) co_return;
  client.Acknowledged();
  if (answer.status == 201 && before.started)
    Fail(Internal("saga: transfer ", number, " was started twice"));
  Note(number, answer.body);
}

Task<void> SagaWorkload::Cancel(Client& client, int64_t number) {
  const Answer answer =
      co_await Request(client, "POST", StrCat("/sagas/transfer/", number, "/cancel"), "");
  if (!answer.ok()) co_return;
  transfers_[static_cast<size_t>(number)].cancelled = true;
  Note(number, answer.body);
}

Task<bool> SagaWorkload::Show(Client& client, int64_t number) {
  const Transfer before = transfers_[static_cast<size_t>(number)];
  const Answer answer = co_await Request(client, "GET", StrCat("/sagas/transfer/", number), "");
  if (answer.status == 404 && before.started)
    Fail(Internal("saga: transfer ", number, " was started, and is now unknown"));
  if (!answer.ok()) co_return answer.status == 404;
  if (!before.end.empty() && SagaStateIn(answer.body) != before.end)
    Fail(Internal("saga: transfer ", number, " was ", before.end, ", and is now ", answer.body));
  Note(number, answer.body);
  co_return true;
}

void SagaWorkload::Note(int64_t number, const std::string& json) {
  Transfer& transfer = transfers_[static_cast<size_t>(number)];
  transfer.started = true;
  const std::string state = SagaStateIn(json);
  if (state != "done" && state != "undone") return;
  const bool done = state == "done";
  if ((!transfer.end.empty() && transfer.end != state) ||
      (done && (transfer.cancelled || !transfer.allowed)))
    Fail(Internal("saga: transfer ", number, " must not have ended as ", json));
  transfer.end = state;
}

Task<void> SagaWorkload::CheckTotal(Client& client) {
  const Answer answer = co_await client.Query("SELECT (SUM(?n) AS ?total) { ?s <urn:money> ?n }");
  client.Count(answer.outcome);
  const std::vector<std::string> expected = {StrCat(options_.accounts * kOpeningBalance)};
  if (answer.ok() && CsvRows(answer.body) != expected)
    Fail(Internal("saga: money is not conserved; the total is ", answer.body));
}

Task<void> SagaWorkload::Resume(Client& client) {
  service_.ForbidFrom(INT64_MAX);
  const Answer answer = co_await Request(client, "POST", "/sagas/resume?scan=true", "");
  if (answer.ok()) paused_ = false;
}

// A trigger may lose its history, for example on a full disk. Its scan must then make up for that.
Task<void> SagaWorkload::AwaitRest(Client& client) {
  while (true) {
    co_await Resume(client);
    const Answer open = co_await Insist(client, "GET", "/sagas?state=unfinished", "");
    const Answer unmarked = co_await client.Query(
        "SELECT ?t { ?t <urn:closed> [] FILTER NOT EXISTS { ?t <urn:audited> [] } }");
    if (!paused_ && unmarked.ok() && CsvRows(unmarked.body).empty() &&
        open.body.find("\"sagas\": []") != std::string::npos)
      co_return;
    co_await Sleep(client.env().executor(), 3 * kSagaRetryPause);
  }
}

Task<void> SagaWorkload::FinalReads(Client& client) {
  // A start without an answer could still happen during the reads, unless it is settled first.
  for (size_t number = 0; number < transfers_.size(); ++number) {
    while (!transfers_[number].started) {
      co_await StartTransfer(client, static_cast<int64_t>(number));
      if (!transfers_[number].started) co_await Sleep(client.env().executor(), kSagaRetryPause);
    }
  }
  co_await AwaitRest(client);
  for (size_t number = 0; number < transfers_.size(); ++number) {
    while (true) {
      const bool shown = co_await Show(client, static_cast<int64_t>(number));
      if (shown) break;
      co_await Sleep(client.env().executor(), kSagaRetryPause);
    }
  }
  const Answer data = co_await client.QueryPatiently(
      "SELECT ?s ?p (IF(isBlank(?o), 0, ?o) AS ?n) { VALUES ?p { <urn:money> <urn:closed> "
      "<urn:audited> } ?s ?p ?o }");
  if (data.ok()) CheckEnd(CsvRows(data.body));
}

void SagaWorkload::CheckEnd(const std::vector<std::string>& rows) {
  checked_ = true;
  std::vector<int> balances(static_cast<size_t>(options_.accounts), kOpeningBalance);
  std::multiset<std::string> expected;
  for (size_t number = 0; number < transfers_.size(); ++number) {
    const Transfer& transfer = transfers_[number];
    const bool done = transfer.end == "done";
    if (transfer.end.empty()) Fail(Internal("saga: transfer ", number, " has not ended"));
    for (const char* step : {"charge", "ship", "notify"}) {
      const int effects = service_.Effects(static_cast<int64_t>(number), step);
      if (effects == (done ? 1 : 0)) continue;
      Fail(Internal("saga: transfer ", number, " is ", transfer.end, ", and the service has done ",
                    step, " ", effects, " times"));
    }
    if (!done) continue;
    balances[static_cast<size_t>(transfer.from)] -= transfer.amount;
    balances[static_cast<size_t>(transfer.to)] += transfer.amount;
    for (const char* mark : {"closed", "audited"})
      expected.insert(StrCat("urn:transfer:", number, ",urn:", mark, ",0"));
  }
  for (size_t i = 0; i < balances.size(); ++i)
    expected.insert(StrCat("urn:account:", i, ",urn:money,", balances[i]));
  for (const std::string& row : rows) {
    const auto found = expected.find(row);
    if (found == expected.end())
      return Fail(Internal("saga: the sagas that are done do not explain the triple ", row));
    expected.erase(found);
  }
  if (!expected.empty()) Fail(Internal("saga: the dataset lacks the triple ", *expected.begin()));
}

Status SagaWorkload::CheckHistory() const {
  return checked_ ? OkStatus() : Internal("the final state could not be read");
}

std::string SagaWorkload::Summary() const {
  return StrCat(ClientWorkload::Summary(), ", done ",
                std::ranges::count(transfers_, "done", &Transfer::end), ", undone ",
                std::ranges::count(transfers_, "undone", &Transfer::end), ", calls ",
                service_.calls());
}

}  // namespace quadraft::sim
