#include "jepsen/real/session_workload.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jepsen/real/judge.h"
#include "jepsen/txn/check.h"
#include "jepsen/txn/workloads.h"

namespace quadraft::jepsen {
namespace {

constexpr int64_t kFinalReader = SessionWorkload::kBankClients + SessionWorkload::kAppendClients;
constexpr size_t kListsPerFinalRead = 64;

std::string BalanceTriple(int64_t account, std::string_view balance) {
  return StrCat("<urn:account:", account, "> <urn:balance> ", balance, " . ");
}

std::string ListTriple(int64_t list, std::string_view elements) {
  return StrCat("<urn:list:", list, "> <urn:elements> ", elements);
}

std::string AppendOperation(int64_t list, int64_t element) {
  const std::string before = ListTriple(list, "?old");
  return StrCat("DELETE { ", before, " } INSERT { ", ListTriple(list, "?new"),
                " } WHERE { OPTIONAL { ", before, " } BIND(CONCAT(COALESCE(?old, ''), ' ", element,
                "') AS ?new) }");
}

using NumberedLists = std::map<int64_t, std::vector<int64_t>>;

// Each row must have an IRI that ends in a number of its own, and numbers between blanks.
StatusOr<NumberedLists> ParseNumberedLists(const SessionClient::Rows& rows) {
  NumberedLists lists;
  for (const std::vector<std::string>& row : rows) {
    int64_t key = 0;
    bool valid = row.size() == 2 && absl::SimpleAtoi(row[0].substr(row[0].rfind(':') + 1), &key) &&
                 lists.try_emplace(key).second;
    for (const auto word : absl::StrSplit(row.back(), ' ', absl::SkipEmpty()))
      valid = valid && absl::SimpleAtoi(word, &lists[key].emplace_back());
    if (!valid || lists[key].empty())
      return DataLoss("an answer has a malformed or repeated row: ", absl::StrJoin(row, ","));
  }
  return lists;
}

StatusOr<NumberedLists> SelectNumberedLists(SessionClient& session, std::string query) {
  QR_ASSIGN_OR_RETURN(const SessionClient::Rows rows, session.Select(std::move(query)));
  return ParseNumberedLists(rows);
}

// Returns the numbers in the one object of `subject`, which are none if it has no object.
StatusOr<std::vector<int64_t>> SelectNumbersOf(SessionClient& session, std::string_view subject) {
  QR_ASSIGN_OR_RETURN(NumberedLists lists,
                      SelectNumberedLists(session, StrCat("SELECT (", subject, " AS ?s) ?o { ",
                                                          subject, " ?p ?o }")));
  return lists.empty() ? std::vector<int64_t>() : std::move(lists.begin()->second);
}

StatusOr<int64_t> SelectBalance(SessionClient& session, int64_t account) {
  QR_ASSIGN_OR_RETURN(const std::vector<int64_t> balance,
                      SelectNumbersOf(session, StrCat("<urn:account:", account, ">")));
  if (balance.size() != 1) return DataLoss("account ", account, " has no balance");
  return balance.front();
}

Status AddToBalance(SessionClient& session, int64_t account, int64_t amount) {
  QR_ASSIGN_OR_RETURN(const int64_t before, SelectBalance(session, account));
  return session.Update(StrCat("DELETE DATA { ", BalanceTriple(account, StrCat(before)),
                               "} ; INSERT DATA { ",
                               BalanceTriple(account, StrCat(before + amount)), "}"));
}

// Reads each balance with a request of its own.
StatusOr<NumberedLists> SelectBalancesInTransaction(SessionClient& session) {
  NumberedLists rows;
  QR_RETURN_IF_ERROR(session.Transact([&]() -> Status {
    for (int64_t account = 0; account < SessionWorkload::kAccounts; ++account) {
      QR_ASSIGN_OR_RETURN(const int64_t balance, SelectBalance(session, account));
      rows[account] = {balance};
    }
    return OkStatus();
  }));
  return rows;
}

}  // namespace

Status SessionWorkload::Start() {
  std::string accounts;
  for (int64_t account = 0; account < kAccounts; ++account) {
    accounts += BalanceTriple(account, StrCat(kOpeningBalance));
    balances_[account] = kOpeningBalance;
  }
  SessionClient opener(pool_, Random(seed_, "opener"));
  QR_RETURN_IF_ERROR(opener.Update(StrCat("INSERT DATA { ", accounts, "}")));
  lengths_.resize(kListsInUse);
  std::iota(in_use_.begin(), in_use_.end(), 0);
  for (int number = 0; number < kBankClients + kAppendClients; ++number)
    threads_.emplace_back([this, number] { RunClient(number); });
  return OkStatus();
}

Status SessionWorkload::error() const {
  const std::lock_guard lock(mutex_);
  return error_;
}

Status SessionWorkload::Stop() {
  stop_ = true;
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
  return error();
}

void SessionWorkload::Note(const std::string& what) {
  const std::lock_guard lock(mutex_);
  bank_.AddNote("nemesis", what, Now());
  append_.AddNote("nemesis", what, Now());
}

void SessionWorkload::Invoke(History* history, int64_t process, std::string_view function,
                             Value value) {
  const std::lock_guard lock(mutex_);
  history->Invoke(process, function, std::move(value), Now());
}

void SessionWorkload::Complete(History* history, int64_t process, Value value) {
  const std::lock_guard lock(mutex_);
  history->Ok(process, std::move(value), Now());
}

void SessionWorkload::RunClient(int number) {
  Client client{.process = number,
                .random = Random(seed_, StrCat("client/", number)),
                .session = SessionClient(pool_, Random(seed_, StrCat("nodes/", number)))};
  Status done;
  while (!stop_ && done.ok()) {
    const bool reads = client.random.OneIn(3);
    if (number < kBankClients) {
      done = reads ? ReadAccounts(number, client.session).status() : Transfer(client);
    } else if (reads) {
      std::vector<Step> steps = DrawSteps(client.random, false);
      done = ReadLists(number, client.session, &steps);
    } else {
      done = UpdateLists(client);
    }
    std::this_thread::sleep_for(kPause);
  }
  const std::lock_guard lock(mutex_);
  error_.Update(done);
}

Status SessionWorkload::Transfer(Client& client) {
  const int64_t from = client.random.Between(0, kAccounts - 1);
  const int64_t to = (from + client.random.Between(1, kAccounts - 1)) % kAccounts;
  const int64_t amount = client.random.Between(1, 9);
  const Value transfer = Value::Vector({Value::Int(from), Value::Int(to), Value::Int(amount)});
  const std::string before = BalanceTriple(from, "?a") + BalanceTriple(to, "?b");
  Invoke(&bank_, client.process, "transfer", transfer);
  if (interactive_) {
    QR_RETURN_IF_ERROR(client.session.Transact([&]() -> Status {
      QR_RETURN_IF_ERROR(AddToBalance(client.session, from, -amount));
      return AddToBalance(client.session, to, amount);
    }));
  } else {
    QR_RETURN_IF_ERROR(client.session.Update(StrCat(
        "DELETE { ", before, "} INSERT { ", BalanceTriple(from, "?x"), BalanceTriple(to, "?y"),
        "} WHERE { ", before, "BIND(?a - ", amount, " AS ?x) BIND(?b + ", amount, " AS ?y) }")));
  }
  Complete(&bank_, client.process, transfer);
  const std::lock_guard lock(mutex_);
  balances_[from] -= amount;
  balances_[to] += amount;
  return OkStatus();
}

StatusOr<SessionWorkload::Balances> SessionWorkload::ReadAccounts(int64_t process,
                                                                  SessionClient& session) {
  Invoke(&bank_, process, "read", Value());
  QR_ASSIGN_OR_RETURN(const NumberedLists rows,
                      interactive_
                          ? SelectBalancesInTransaction(session)
                          : SelectNumberedLists(session, "SELECT ?a ?b { ?a <urn:balance> ?b }"));
  Balances balances;
  std::vector<Value> items;
  for (const auto& [account, balance] : rows) {
    balances[account] = balance.front();
    items.push_back(Value::Int(account));
    items.push_back(Value::Int(balance.front()));
  }
  Complete(&bank_, process, Value::Items(Value::Kind::kMap, std::move(items)));
  return balances;
}

std::vector<SessionWorkload::Step> SessionWorkload::DrawSteps(Random& random, bool appends) {
  std::vector<Step> steps(1 + random.Below(kStepsMax));
  const std::lock_guard lock(mutex_);
  for (Step& step : steps) {
    size_t& list = in_use_[random.Below(kListsInUse)];
    step.list = static_cast<int64_t>(list);
    if (!appends || (&step != &steps.back() && random.OneIn(2))) continue;
    step.appended = ++lengths_[list];
    if (step.appended < kListLengthMax) continue;
    list = lengths_.size();
    lengths_.push_back(0);
  }
  return steps;
}

Value SessionWorkload::ValueOf(const std::vector<Step>& steps, bool with_results) {
  std::vector<Value> operations;
  for (const Step& step : steps) {
    std::vector<Value> read(step.read.size());
    std::transform(step.read.begin(), step.read.end(), read.begin(), Value::Int);
    Value result = with_results ? Value::Vector(std::move(read)) : Value();
    if (step.appended != 0) result = Value::Int(step.appended);
    operations.push_back(Value::Vector(
        {Value::Keyword(step.appended != 0 ? "append" : "r"), Value::Int(step.list), result}));
  }
  return Value::Vector(std::move(operations));
}

Status SessionWorkload::RunSteps(int64_t process, SessionClient& session,
                                 std::vector<Step>* steps) {
  Invoke(&append_, process, "txn", ValueOf(*steps, false));
  QR_RETURN_IF_ERROR(session.Transact([&]() -> Status {
    for (Step& step : *steps) {
      if (step.appended != 0) {
        QR_RETURN_IF_ERROR(session.Update(AppendOperation(step.list, step.appended)));
        continue;
      }
      QR_ASSIGN_OR_RETURN(step.read,
                          SelectNumbersOf(session, StrCat("<urn:list:", step.list, ">")));
    }
    return OkStatus();
  }));
  Complete(&append_, process, ValueOf(*steps, true));
  return OkStatus();
}

// An update returns no rows. So it stores what it reads under a subject of its own, and the client
// looks that up afterwards.
Status SessionWorkload::UpdateLists(Client& client) {
  std::vector<Step> steps = DrawSteps(client.random, true);
  if (interactive_) return RunSteps(client.process, client.session, &steps);
  const std::string subject = StrCat("<urn:transaction:", next_transaction_++, ">");
  std::vector<std::string> operations;
  bool reads = false;
  for (const Step& step : steps) {
    reads |= step.appended == 0;
    operations.push_back(step.appended != 0
                             ? AppendOperation(step.list, step.appended)
                             : StrCat("INSERT { ", subject, " <urn:saw:", operations.size(),
                                      "> ?list } WHERE { ", ListTriple(step.list, "?list"), " }"));
  }
  Invoke(&append_, client.process, "txn", ValueOf(steps, false));
  QR_RETURN_IF_ERROR(client.session.Update(absl::StrJoin(operations, " ; ")));
  if (reads) {
    const std::string query = StrCat("SELECT ?step ?list { ", subject, " ?step ?list }");
    QR_ASSIGN_OR_RETURN(NumberedLists seen, SelectNumberedLists(client.session, query));
    for (size_t i = 0; i < steps.size(); ++i) steps[i].read = seen[static_cast<int64_t>(i)];
  }
  Complete(&append_, client.process, ValueOf(steps, true));
  return OkStatus();
}

Status SessionWorkload::ReadLists(int64_t process, SessionClient& session,
                                  std::vector<Step>* steps) {
  if (interactive_) return RunSteps(process, session, steps);
  std::string query = "SELECT DISTINCT ?list ?elements { VALUES ?list {";
  for (const Step& step : *steps) StrAppend(&query, " <urn:list:", step.list, ">");
  query += " } ?list <urn:elements> ?elements }";
  Invoke(&append_, process, "txn", ValueOf(*steps, false));
  QR_ASSIGN_OR_RETURN(NumberedLists lists, SelectNumberedLists(session, query));
  for (Step& step : *steps) step.read = lists[step.list];
  Complete(&append_, process, ValueOf(*steps, true));
  return OkStatus();
}

Status SessionWorkload::CheckFinalState(SessionClient& client) {
  QR_ASSIGN_OR_RETURN(const Balances balances, ReadAccounts(kFinalReader, client));
  if (balances != balances_) {
    return DataLoss("the balances are ", absl::StrJoin(balances, " ", absl::PairFormatter("=")),
                    ", but the acknowledged transfers result in ",
                    absl::StrJoin(balances_, " ", absl::PairFormatter("=")));
  }
  for (size_t first = 0; first < lengths_.size(); first += kListsPerFinalRead) {
    std::vector<Step> steps(std::min(kListsPerFinalRead, lengths_.size() - first));
    for (size_t i = 0; i < steps.size(); ++i) steps[i].list = static_cast<int64_t>(first + i);
    QR_RETURN_IF_ERROR(ReadLists(kFinalReader, client, &steps));
    for (const Step& step : steps) {
      std::vector<int64_t> wanted(static_cast<size_t>(lengths_[static_cast<size_t>(step.list)]));
      std::iota(wanted.begin(), wanted.end(), 1);
      if (std::is_permutation(step.read.begin(), step.read.end(), wanted.begin(), wanted.end()))
        continue;
      return DataLoss("list ", step.list, " is [", absl::StrJoin(step.read, " "), "], but 1 to ",
                      wanted.size(), " were acknowledged");
    }
  }
  return OkStatus();
}

Status SessionWorkload::JudgeHistories(const std::string& folder, std::ostream& out) const {
  const BankOptions bank{.total = kAccounts * kOpeningBalance, .negative_allowed = true};
  Status judged = PublishVerdict(bank_, "bank", CheckBank(bank_, bank), folder, out);
  judged.Update(PublishVerdict(append_, "list-append", CheckListAppend(append_), folder, out));
  return judged;
}

}  // namespace quadraft::jepsen
