#include "sim/workloads/ledger_workload.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace quadraft::sim {
namespace {

constexpr int kLedgerSubjectsMax = 3;
constexpr uint64_t kRepeatedSequencesMax = 8;  // How far back a copy goes.
constexpr Duration kLedgerStaleness = milliseconds(500);

std::string CounterOf(uint64_t ledger, int subject, std::string_view value) {
  return StrCat("<urn:ledger:", ledger, ":", subject, "> <urn:count> ", value, " . ");
}

std::optional<txn::SessionId> RegisteredSession(std::string_view body) {
  constexpr std::string_view kLabel = R"("session": ")";
  const size_t label = body.find(kLabel);
  if (label == std::string_view::npos) return std::nullopt;
  body.remove_prefix(label + kLabel.size());
  return txn::ParseSessionId(body.substr(0, body.find('"')));
}

}  // namespace

LedgerWorkload::LedgerWorkload(WorkloadContext context, const LedgerOptions& options)
    : ClientWorkload(std::move(context), "ledger", options.clients),
      ledgers_(options.clients.clients) {}

void LedgerWorkload::OnNewCluster(History* committed, Loss loss) {
  ClientWorkload::OnNewCluster(committed, loss);
  ++ledgers_max_;
  // No backup has an enrolled session.
  for (const std::vector<Ledger>& ledgers : ledgers_) {
    for (const Ledger& ledger : ledgers)
      ledger.ending->has_begun |= txn::IsEnrolled(ledger.session.index);
  }
  if (loss == Loss::kNothing) return;
  highest_session_ = LogIndex{};
  for (std::vector<Ledger>& ledgers : ledgers_) {
    if (loss == Loss::kPartsOfUpdates) ledgers.clear();
    for (Ledger& ledger : ledgers) ledger.may_be_behind = true;
  }
}

Task<void> LedgerWorkload::Operate(Client& client) {
  Random& random = client.random();
  std::vector<Ledger>& ledgers = ledgers_[client.index()];
  // A new cluster that has no update of a session may not have the session either.
  std::erase_if(ledgers, [](const Ledger& one) { return one.may_be_behind && one.done == 0; });
  if (ledgers.empty() || (ledgers.size() < ledgers_max_ && random.OneIn(8))) {
    co_await Open(client);
    co_return;
  }
  const size_t chosen = random.Below(ledgers.size());
  Ledger& ledger = ledgers[chosen];
  if (ledger.ending->has_begun && random.OneIn(4)) {
    co_await Audit(client, ledger);
    ledgers.erase(ledgers.begin() + static_cast<ptrdiff_t>(chosen));
    co_return;
  }
  const uint64_t kind = random.Below(16);
  if (ledger.may_be_behind || kind < 2) {
    co_await Audit(client, ledger);
  } else if (kind < 4) {
    const Answer answer = co_await client.QueryBehind(CountQuery(ledger), kLedgerStaleness);
    client.Count(answer.outcome);
    CountIn(answer, ledger);
  } else if (kind < 6 && ledger.done > 0) {
    const uint64_t back = random.Below(std::min(ledger.done, kRepeatedSequencesMax));
    co_await Repeat(client, ledger, ledger.done - back);
  } else if (kind == 6) {
    co_await SendInUnknownSession(client, ledger);
  } else if (kind == 7 && enrols()) {
    co_await CloseAnother(client);
  } else {
    co_await Increment(client, ledger);
  }
}

Task<void> LedgerWorkload::Open(Client& client) {
  const LogIndex highest = highest_session_;
  http::Request request{
      .method = "POST", .path = "/sessions", .query = KindOfSession(client.random())};
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.outcome);
  if (!answer.ok()) co_return;
  const std::optional<txn::SessionId> session = RegisteredSession(answer.body);
  if (!session || txn::RegisteredAt(session->index).value() <= highest.value()) {
    Fail(Internal("session numbers: the cluster has session ", highest,
                  " and answers a later registration with ", answer.body));
    co_return;
  }
  highest_session_ =
      std::max(highest_session_, LogIndex(txn::RegisteredAt(session->index).value()));
  const auto subjects = static_cast<int>(client.random().Between(1, kLedgerSubjectsMax));
  ledgers_[client.index()].push_back(
      {.number = next_ledger_++, .subjects = subjects, .session = *session});
}

// The newest session of a client is the most likely one to be enrolling.
Task<void> LedgerWorkload::CloseAnother(Client& client) {
  const std::vector<Ledger>& ledgers = ledgers_[client.random().Below(ledgers_.size())];
  if (ledgers.empty() || !txn::IsEnrolled(ledgers.back().session.index)) co_return;
  const Ledger ledger = ledgers.back();
  ledger.ending->has_begun = true;
  http::Request request{.method = "DELETE",
                        .path = StrCat("/sessions/", txn::FormatSessionId(ledger.session))};
  const Answer closed = co_await client.Send(std::move(request));
  client.Count(closed.outcome);
  if (!closed.ok() && closed.status != 410) co_return;
  const std::optional<uint64_t> count = CountIn(co_await client.Query(CountQuery(ledger)), ledger);
  if (!ledger.ending->final_count) ledger.ending->final_count = count;
}

void LedgerWorkload::CheckNotAfterClose(const Ledger& ledger, uint64_t count) {
  if (count <= ledger.ending->final_count.value_or(count)) return;
  Fail(Internal("exactly once: ledger ", ledger.number, " counts ", count, ", but counted ",
                *ledger.ending->final_count, " after its session was closed"));
}

Task<ClientWorkload::Answer> LedgerWorkload::SendUpdate(Client& client, const Ledger& ledger,
                                                        txn::SessionId session, uint64_t sequence) {
  std::string deleted, inserted, found, computed;
  for (int i = 0; i < ledger.subjects; ++i) {
    const std::string before = CounterOf(ledger.number, i, StrCat("?old", i));
    deleted += before;
    inserted += CounterOf(ledger.number, i, StrCat("?new", i));
    StrAppend(&found, "OPTIONAL { ", before, "} ");
    StrAppend(&computed, "BIND(COALESCE(?old", i, ", 0) + 1 AS ?new", i, ") ");
  }
  http::Request request{.method = "POST", .path = "/sparql"};
  request.headers = {{"content-type", "application/sparql-update"},
                     {"quadraft-session", txn::FormatSessionId(session)},
                     {"quadraft-sequence", StrCat(sequence)}};
  request.body =
      StrCat("DELETE { ", deleted, "} INSERT { ", inserted, "} WHERE { ", found, computed, "}");
  Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.outcome);
  const bool refused =
      answer.status >= 400 && answer.status < 500 && answer.status != 409 && answer.status != 429;
  const bool is_open = session == ledger.session && !ledger.ending->has_begun;
  if (refused && (is_open || answer.status != 410)) {
    Fail(Internal("session answers: sequence ", sequence, " of ", txn::FormatSessionId(session),
                  " was refused with ", answer.status, ": ", answer.body));
  }
  co_return answer;
}

Task<void> LedgerWorkload::Increment(Client& client, Ledger& ledger) {
  const Answer answer = co_await SendUpdate(client, ledger, ledger.session, ledger.done + 1);
  if (answer.outcome == Outcome::kUnknown) ledger.in_doubt = true;
  if (!answer.ok()) co_return;
  CheckNotAfterClose(ledger, ++ledger.done);
  ledger.in_doubt = false;
  client.Acknowledged();
}

Task<void> LedgerWorkload::Repeat(Client& client, const Ledger& ledger, uint64_t sequence) {
  const Answer answer = co_await SendUpdate(client, ledger, ledger.session, sequence);
  if (!answer.ok() || answer.repeated) co_return;
  Fail(Internal("exactly once: sequence ", sequence, " of ", txn::FormatSessionId(ledger.session),
                " was done a second time"));
}

// The number is that of a real session or lies beyond the end of the log. If the update is done
// and its answer is lost, the next audit finds the count too high.
Task<void> LedgerWorkload::SendInUnknownSession(Client& client, const Ledger& ledger) {
  const uint64_t beyond = client.random().OneIn(4) ? 0 : 1'000'000;
  const txn::SessionId unknown{LogIndex{ledger.session.index.value() + beyond},
                               ledger.session.key + 1};
  const Answer answer = co_await SendUpdate(client, ledger, unknown, 1);
  if (!answer.ok()) co_return;
  Fail(Internal("exactly once: an update was done in session ", txn::FormatSessionId(unknown),
                ", which was never registered"));
}

std::string LedgerWorkload::CountQuery(const Ledger& ledger) {
  std::string subjects;
  for (int i = 0; i < ledger.subjects; ++i) {
    StrAppend(&subjects, "<urn:ledger:", ledger.number, ":", i, "> ");
  }
  return StrCat("SELECT ?n { VALUES ?s { ", subjects, "} ?s <urn:count> ?n }");
}

std::optional<uint64_t> LedgerWorkload::CountIn(const Answer& answer, const Ledger& ledger) {
  if (!answer.ok()) return std::nullopt;
  const std::vector<std::string> rows = CsvRows(answer.body);
  if (rows.empty()) return 0;
  if (rows != std::vector(static_cast<size_t>(ledger.subjects), rows[0])) {
    Fail(Internal("atomicity: the ", ledger.subjects, " counters of ledger ", ledger.number,
                  " change together and were read as ", answer.body));
    return std::nullopt;
  }
  uint64_t count = 0;
  std::from_chars(rows[0].data(), rows[0].data() + rows[0].size(), count);
  return count;
}

Task<void> LedgerWorkload::Audit(Client& client, Ledger& ledger) {
  const Answer answer = co_await client.Query(CountQuery(ledger));
  client.Count(answer.outcome);
  const std::optional<uint64_t> count = CountIn(answer, ledger);
  if (!count) co_return;
  CheckNotAfterClose(ledger, *count);
  const uint64_t least = ledger.may_be_behind ? 0 : ledger.done;
  if (*count < least || *count > ledger.done + (ledger.in_doubt ? 1 : 0)) {
    Fail(Internal(*count < least ? "acknowledged write lost" : "exactly once", ": ledger ",
                  ledger.number, " counts ", *count, " after ", ledger.done, " updates"));
  }
  if (!ledger.may_be_behind) co_return;
  ledger.done = *count;
  ledger.in_doubt = false;
  if (*count == 0) co_return;
  ledger.may_be_behind = false;
  if (!txn::IsEnrolled(ledger.session.index))
    highest_session_ = std::max(highest_session_, ledger.session.index);
  co_await Repeat(client, ledger, *count);
}

Task<void> LedgerWorkload::FinalReads(Client& client) {
  for (std::vector<Ledger>& ledgers : ledgers_) {
    for (Ledger& ledger : ledgers) co_await Audit(client, ledger);
  }
}

}  // namespace quadraft::sim
