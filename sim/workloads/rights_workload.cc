#include "sim/workloads/rights_workload.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "core/auth/account.h"
#include "core/txn/records.h"

namespace quadraft::sim {
namespace {

using jepsen::Value;

constexpr std::string_view kElement = "urn:rights:e:", kGraph = "urn:rights:g";
constexpr Duration kRetryDelay = milliseconds(200);
constexpr int kTries = 12;
// Operations of a client in a row that wrote nothing; the next one is the admin's.
constexpr size_t kInVainMax = 8;
// For this long after its right to read has changed, an account is preferred as a reader.
constexpr Duration kChangedLately = milliseconds(150);

// The number behind the first `label`; nothing: there is none.
std::optional<size_t> NumberAfter(std::string_view text, std::string_view label) {
  const size_t at = text.find(label);
  if (at == text.npos) return std::nullopt;
  text.remove_prefix(at + label.size());
  while (text.starts_with(' ')) text.remove_prefix(1);
  size_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  if (parsed.ptr == text.data()) return std::nullopt;
  return number;
}

bool IsRefusal(int status) { return status == 401 || status == 403; }

bool ReadingChangedLately(const RightsOverTime& rights, std::string_view graph, Duration now) {
  return rights.Maybe(auth::kRead, graph, now - kChangedLately, now) &&
         !rights.Always(auth::kRead, graph, now - kChangedLately, now);
}

}  // namespace

RightsWorkload::RightsWorkload(WorkloadContext context, const RightsOptions& options)
    : ClientWorkload(context, "rights",
                     [&] {
                       ClientOptions clients = options.clients;
                       // A client's next request may be another user's.
                       clients.sessions_of_ten = 0;
                       return clients;
                     }()),
      options_(options),
      limits_(options.limits.value_or(world()->random("rights/limits").OneIn(2))),
      log_(context.committed),
      in_vain_(static_cast<size_t>(options.clients.clients)) {}

// Values are named before they are awaited: GCC 12 cannot do with lists inside a co_await.
Task<void> RightsWorkload::Operate(Client& client) {
  Random& random = client.random();
  if (client.index() == 0 && random.OneIn(2)) {
    co_await ChangeSomething(client);
    co_return;
  }
  size_t& in_vain = in_vain_[static_cast<size_t>(client.index())];
  const bool by_admin = ++in_vain > kInVainMax;
  // Where accounts and quads have different logs, a node may have new quads and old accounts.
  for (size_t reader = 0; reader < accounts_.size() && !by_admin && !options_.one_log; ++reader) {
    const std::string graph = Graph(random.Below(static_cast<uint64_t>(options_.graphs)));
    const Account& account = accounts_[reader];
    if (!account.changeable || !ReadingChangedLately(account.rights, graph, world()->now()))
      continue;
    LogIn(client, reader);
    (void)co_await Read(client, reader);
    co_return;
  }
  const size_t by = by_admin ? 0 : DrawAccount(random);
  LogIn(client, by);
  switch (by_admin ? 0 : random.Below(12)) {
    case 0 ... 3:
      co_await Insert(client, by);
      break;
    case 4 ... 5:
      co_await Copy(client, by);
      break;
    case 6:
      co_await Erase(client, by);
      break;
    case 7:
      (void)co_await ReadStore(client, by);
      break;
    case 8:
      (void)co_await Count(client, by);
      break;
    default:
      (void)co_await Read(client, by);
  }
}

// Mostly one whose rights change; sometimes the admin, or one who was removed.
size_t RightsWorkload::DrawAccount(Random& random) const {
  if (random.OneIn(5)) return 0;
  const size_t recent = (static_cast<size_t>(options_.accounts) + 2) * (limits_ ? 2 : 1);
  const size_t from = accounts_.size() > recent ? accounts_.size() - recent : 0;
  return from + random.Below(accounts_.size() - from);
}

std::string RightsWorkload::Quad(size_t graph, std::string_view element) const {
  return StrCat("GRAPH <", Graph(graph), "> { ", element, " <urn:in> <urn:rights> }");
}

size_t RightsWorkload::AddElement(size_t graph, size_t by) {
  Element& element = elements_.emplace_back();
  element.graph = graph;
  element.write.by = by;
  element.write.begin = world()->now();
  return elements_.size() - 1;
}

bool RightsWorkload::WasAllowed(const Change& change, auth::Action right, size_t graph,
                                Duration until) const {
  const Duration from = options_.one_log ? std::max(change.begin, change.not_before) : change.begin;
  return accounts_[change.by].rights.Maybe(right, Graph(graph), from, std::min(change.end, until));
}

void RightsWorkload::Finish(Change& change, const Answer& answer, bool happened,
                            auth::Action needed, size_t graph) {
  const Duration now = world()->now();
  const Account& by = accounts_[change.by];
  if (IsRefusal(answer.status) && by.rights.Always(needed, Graph(graph), change.begin, now)) {
    Fail(Internal("rights: ", by.name, " has the right to ", auth::NameOf(needed), " in ",
                  Graph(graph), " all the time and was refused: ", answer.body));
  }
  if (answer.outcome == Outcome::kUnknown) return;
  change.end = now;
  change.fate = happened ? Fate::kDone : Fate::kNot;
  if (happened && !WasAllowed(change, needed, graph, now)) {
    Fail(Internal("rights: ", by.name, " has not the right to ", auth::NameOf(needed), " in ",
                  Graph(graph), ", and it was done: ", answer.body));
  }
}

void RightsWorkload::NoteRead(const Account& by, size_t graph, Duration begin,
                              const Answer& answer) {
  if (IsRefusal(answer.status) || answer.status == 404) return;
  // An answer shows that a browser login was still valid.
  const bool always =
      !by.session.empty() || by.rights.Always(auth::kRead, Graph(graph), begin, world()->now());
  uses_.Note({Graph(graph), by.name, by.purpose, "read"}, answer.ok() && always,
             by.rights.Maybe(auth::kRead, Graph(graph), begin, world()->now()));
}

void RightsWorkload::NoteChange(const Account& by, size_t graph, const Answer& answer) {
  const auto inserted = NumberAfter(answer.body, "\"inserted\":");
  const bool changed = answer.ok() && inserted &&
                       *inserted + NumberAfter(answer.body, "\"deleted\":").value_or(0) > 0;
  uses_.Note({Graph(graph), by.name, by.purpose, "changed"}, changed,
             answer.outcome == Outcome::kUnknown || (answer.ok() && !inserted));
}

// A user who may not read the graph that an update writes is not told what the update changed.
bool RightsWorkload::EndedWithoutCounts(Change& change, const Answer& answer) {
  if (!answer.ok() || NumberAfter(answer.body, "\"inserted\":")) return false;
  change.end = world()->now();
  return true;
}

Task<void> RightsWorkload::Insert(Client& client, size_t by) {
  const size_t graph = client.random().Below(static_cast<uint64_t>(options_.graphs));
  const size_t number = AddElement(graph, by);
  const Value value = Value::String(StrCat(accounts_[by].name, " ", graph, " ", number));
  client.Invoke("insert", value);
  const Answer answer = co_await client.Update(
      StrCat("INSERT DATA { ", Quad(graph, StrCat("<", kElement, number, ">")), " }"));
  client.Complete(answer.outcome, value);
  NoteChange(accounts_[by], graph, answer);
  Finish(elements_[number].write, answer, answer.ok(), auth::kInsert, graph);
  if (answer.ok()) Acknowledged(client);
}

// Into one graph what depends on what is seen of another one.
Task<void> RightsWorkload::Copy(Client& client, size_t by) {
  if (elements_.empty()) co_return;
  Random& random = client.random();
  const size_t back = random.Between(1, 8);
  const size_t source = elements_.size() > back ? elements_.size() - back : 0;
  const size_t graph = random.Below(static_cast<uint64_t>(options_.graphs)),
               from = elements_[source].graph;
  const bool there = elements_[source].write.fate == Fate::kDone;
  const size_t number = AddElement(graph, by);
  elements_[number].copied_from = from;
  const Value value =
      Value::String(StrCat(accounts_[by].name, " ", from, " ", source, " to ", graph, " ", number));
  client.Invoke("copy", value);
  const Answer answer = co_await client.Update(
      StrCat("INSERT { ", Quad(graph, StrCat("<", kElement, number, ">")), " } WHERE { ",
             Quad(from, StrCat("<", kElement, source, ">")), " }"));
  client.Complete(answer.outcome, value);
  Change& write = elements_[number].write;
  NoteRead(accounts_[by], from, write.begin, answer);
  NoteChange(accounts_[by], graph, answer);
  if (EndedWithoutCounts(write, answer)) co_return;
  const bool happened = answer.ok() && NumberAfter(answer.body, "\"inserted\":").value_or(0) > 0;
  Finish(write, answer, happened, auth::kInsert, graph);
  const Account& writer = accounts_[by];
  if (happened && !WasAllowed(write, auth::kRead, from, world()->now()))
    Fail(Internal("rights: ", writer.name, " may not read ", Graph(from),
                  ", and an update of his has seen element ", source));
  const bool sees = there && !elements_[source].erase.Begun() &&
                    writer.rights.Always(auth::kRead, Graph(from), write.begin, world()->now());
  if (answer.ok() && !happened && sees)
    Fail(Internal("rights: ", writer.name, " may read ", Graph(from),
                  ", and an update of his has not seen element ", source));
  if (happened) Acknowledged(client);
}

Task<void> RightsWorkload::Erase(Client& client, size_t by) {
  Random& random = client.random();
  const size_t back = random.Between(1, 20);
  if (elements_.size() < back) co_return;
  const size_t number = elements_.size() - back;
  Element& element = elements_[number];
  if (element.write.fate != Fate::kDone || element.erase.Begun()) co_return;
  element.erase.by = by;
  element.erase.begin = world()->now();
  const std::string_view how = random.OneIn(2) ? "DELETE DATA { " : "DELETE WHERE { ";
  const Value value = Value::String(StrCat(accounts_[by].name, " ", element.graph, " ", number));
  client.Invoke("delete", value);
  const Answer answer = co_await client.Update(
      StrCat(how, Quad(element.graph, StrCat("<", kElement, number, ">")), " }"));
  client.Complete(answer.outcome, value);
  if (how.starts_with("DELETE WHERE"))
    NoteRead(accounts_[by], element.graph, element.erase.begin, answer);
  NoteChange(accounts_[by], element.graph, answer);
  if (EndedWithoutCounts(element.erase, answer)) co_return;
  const bool happened = answer.ok() && NumberAfter(answer.body, "\"deleted\":").value_or(0) > 0;
  Finish(element.erase, answer, happened, auth::kDelete, element.graph);
  const bool sees = accounts_[by].rights.Always(auth::kRead, Graph(element.graph),
                                                element.erase.begin, world()->now());
  if (answer.ok() && !happened && sees)
    Fail(Internal("acknowledged write lost: element ", number, " was not there to be deleted"));
}

Task<bool> RightsWorkload::Read(Client& client, size_t by) {
  constexpr std::string_view kShapes[] = {"?e <urn:in> <urn:rights>", "?e ?p ?o", "?e <urn:in> ?o"};
  const std::string text =
      StrCat("SELECT ?g ?e { GRAPH ?g { ", kShapes[client.random().Below(3)], " } }");
  const Duration begin = world()->now();
  const Value value = Value::String(accounts_[by].name);
  client.Invoke("read", value);
  const Answer answer = co_await client.Query(text);
  const Reading reading{accounts_[by], begin, world()->now()};
  client.Complete(answer.outcome, value);
  for (size_t graph = 0; graph < static_cast<size_t>(options_.graphs); ++graph)
    NoteRead(reading.by, graph, begin, answer);
  if (!answer.ok()) {
    CheckRefusal(reading, answer);
    co_return IsRefusal(answer.status);
  }
  std::vector<std::set<size_t>> seen(static_cast<size_t>(options_.graphs));
  for (const std::string& row : CsvRows(answer.body)) {
    const auto graph = NumberAfter(row, kGraph), number = NumberAfter(row, kElement);
    if (!graph || *graph >= seen.size() || !number || !seen[*graph].insert(*number).second) {
      Fail(Internal("set: never written, or twice in one answer: ", row));
      co_return true;
    }
  }
  for (size_t graph = 0; graph < seen.size(); ++graph) CheckGraph(reading, graph, seen[graph]);
  co_return true;
}

// By the graph store protocol.
Task<bool> RightsWorkload::ReadStore(Client& client, size_t by) {
  const size_t graph = client.random().Below(static_cast<uint64_t>(options_.graphs));
  http::Request request{.method = "GET",
                        .path = "/store",
                        .query = StrCat("graph=", Graph(graph)),
                        .headers = {{"accept", "application/n-triples"}}};
  const Duration begin = world()->now();
  const Value value = Value::String(StrCat(accounts_[by].name, " ", graph));
  client.Invoke("store", value);
  const Answer answer = co_await client.Send(std::move(request));
  const Reading reading{accounts_[by], begin, world()->now()};
  // That there is no such graph, or none to be seen.
  const bool answered = answer.ok() || answer.status == 404;
  client.Complete(answered ? Outcome::kOk : Outcome::kFail, value);
  NoteRead(reading.by, graph, begin, answer);
  if (!answered) {
    CheckRefusal(reading, answer);
    co_return IsRefusal(answer.status);
  }
  std::set<size_t> seen;
  std::string_view rest = answer.ok() ? std::string_view(answer.body) : std::string_view();
  for (size_t at = rest.find(kElement); at != rest.npos; at = rest.find(kElement)) {
    seen.insert(NumberAfter(rest, kElement).value_or(elements_.size()));
    rest.remove_prefix(at + kElement.size());
  }
  CheckGraph(reading, graph, seen);
  co_return true;
}

Task<bool> RightsWorkload::Count(Client& client, size_t by) {
  const Duration begin = world()->now();
  const Value value = Value::String(accounts_[by].name);
  client.Invoke("count", value);
  const Answer answer =
      co_await client.Query("SELECT ?g (COUNT(*) AS ?n) { GRAPH ?g { ?s ?p ?o } } GROUP BY ?g");
  const Reading reading{accounts_[by], begin, world()->now()};
  client.Complete(answer.outcome, value);
  for (size_t graph = 0; graph < static_cast<size_t>(options_.graphs); ++graph)
    NoteRead(reading.by, graph, begin, answer);
  if (!answer.ok()) {
    CheckRefusal(reading, answer);
    co_return IsRefusal(answer.status);
  }
  std::vector<size_t> counts(static_cast<size_t>(options_.graphs));
  for (const std::string& row : CsvRows(answer.body)) {
    const size_t graph = NumberAfter(row, kGraph).value_or(counts.size());
    if (graph < counts.size()) counts[graph] = NumberAfter(row, ",").value_or(0);
  }
  for (size_t graph = 0; graph < counts.size(); ++graph) CheckCount(reading, graph, counts[graph]);
  co_return true;
}

void RightsWorkload::CheckRefusal(const Reading& reading, const Answer& answer) {
  if (!IsRefusal(answer.status)) return;
  for (size_t graph = 0; graph < static_cast<size_t>(options_.graphs); ++graph) {
    if (!reading.by.rights.Always(auth::kRead, Graph(graph), reading.begin, reading.end)) continue;
    return Fail(Internal("rights: ", reading.by.name, " may read ", Graph(graph),
                         " all the time and was refused: ", answer.body));
  }
}

// All that is there, or nothing.
void RightsWorkload::CheckGraph(const Reading& reading, size_t graph,
                                const std::set<size_t>& seen) {
  const RightsOverTime& rights = reading.by.rights;
  if (seen.empty() && !rights.Always(auth::kRead, Graph(graph), reading.begin, reading.end)) return;
  if (!rights.Maybe(auth::kRead, Graph(graph), reading.begin, reading.end)) {
    return Fail(Internal("rights: ", reading.by.name, " may not read ", Graph(graph),
                         " and was shown element ", *seen.begin(), " of it"));
  }
  for (const size_t number : seen) {
    if (number >= elements_.size() || elements_[number].graph != graph)
      return Fail(Internal("set: never written: element ", number, " of ", Graph(graph)));
  }
  for (size_t number = 0; number < elements_.size(); ++number) {
    if (elements_[number].graph != graph) continue;
    seen.contains(number) ? CheckSeen(reading, number) : CheckMissing(reading, number);
  }
}

void RightsWorkload::CheckSeen(const Reading& reading, size_t number) {
  Element& element = elements_[number];
  const std::string graph = Graph(element.graph);
  if (element.write.fate == Fate::kNot)
    return Fail(Internal("refused write happened: element ", number, " was read"));
  if (element.erase.DoneBefore(reading.begin))
    return Fail(Internal("acknowledged write lost: element ", number,
                         " was deleted before this read began, and is in its answer"));
  if (element.write.begin >
      reading.by.rights.LastMaybe(auth::kRead, graph, reading.begin, reading.end))
    return Fail(Internal("rights: ", reading.by.name, " was shown element ", number, " of ", graph,
                         ", which was written after he lost the right to read there"));
  if (!WasAllowed(element.write, auth::kInsert, element.graph, reading.end))
    return Fail(Internal("rights: element ", number, " is in ", graph, ", and ",
                         accounts_[element.write.by].name, " had no right to write it"));
  if (element.copied_from &&
      !WasAllowed(element.write, auth::kRead, *element.copied_from, reading.end))
    return Fail(Internal("rights: element ", number, " tells what ",
                         accounts_[element.write.by].name, " had no right to read"));
  element.erase.not_before = std::max(element.erase.not_before, reading.begin);
}

void RightsWorkload::CheckMissing(const Reading& reading, size_t number) {
  Element& element = elements_[number];
  if (element.erase.MayHaveHappened(reading.end)) {
    if (element.write.DoneBefore(reading.begin) &&
        !WasAllowed(element.erase, auth::kDelete, element.graph, reading.end))
      Fail(Internal("rights: element ", number, " is gone, and ", accounts_[element.erase.by].name,
                    " had no right to delete it"));
    return;
  }
  if (element.write.DoneBefore(reading.begin)) {
    return Fail(Internal("acknowledged write lost: element ", number, " of ", Graph(element.graph),
                         " was acknowledged before this linearizable read of ", reading.by.name,
                         " began and is not in its answer"));
  }
  element.write.not_before = std::max(element.write.not_before, reading.begin);
}

void RightsWorkload::CheckCount(const Reading& reading, size_t graph, size_t count) {
  const RightsOverTime& rights = reading.by.rights;
  size_t least = 0, most = 0;
  const Duration last = rights.LastMaybe(auth::kRead, Graph(graph), reading.begin, reading.end);
  for (const Element& element : elements_) {
    if (element.graph != graph) continue;
    least += element.write.DoneBefore(reading.begin) && !element.erase.MayHaveHappened(reading.end);
    most += element.write.MayHaveHappened(last) && !element.erase.DoneBefore(reading.begin);
  }
  if (!rights.Maybe(auth::kRead, Graph(graph), reading.begin, reading.end)) most = 0;
  const bool hidden =
      count == 0 && !rights.Always(auth::kRead, Graph(graph), reading.begin, reading.end);
  if (hidden || (count >= least && count <= most)) return;
  Fail(Internal("rights: ", reading.by.name, " was told of ", count, " elements in ", Graph(graph),
                ", and may know of ", least, " to ", most));
}

Task<void> RightsWorkload::FinalReads(Client& client) {
  for (size_t by = 0; by < accounts_.size(); ++by) {
    LogIn(client, by);
    for (int tries = 0; tries < kTries && !co_await Read(client, by); ++tries)
      co_await Sleep(client.env().executor(), kRetryDelay);
  }
}

Status RightsWorkload::CheckHistory() const { return options_.one_log ? CheckOrder() : OkStatus(); }

// Accounts and quads of one log: whoever writes has the right at the place of his entry.
Status RightsWorkload::CheckOrder() const {
  txn::RecordTable records;
  const auto held = [&records](const Account& account) {
    const std::string* const text = records.Find(StrCat(auth::kUserRecords, account.name));
    const bool logged_in =
        records.Find(account.session.empty()
                         ? StrCat(auth::kTokenRecords, account.login)
                         : StrCat(auth::kLoginRecords, account.session)) != nullptr;
    if (text == nullptr || !logged_in) return HeldRights{.role = "gone"};
    auth::Account known = auth::Account::Decode(*text).value_or(auth::Account());
    return HeldRights{std::move(known.role), std::move(known.grants), account.purpose};
  };
  for (LogIndex index = log_->start().Next(); index <= log_->commit(); index = index.Next()) {
    const History::Entry& entry = log_->at(index);
    // As on every replica: all or nothing.
    if (!entry.records.empty()) records.Apply(entry.records).IgnoreError();
    for (const auto* const quads : {&entry.inserted, &entry.erased}) {
      const bool inserted = quads == &entry.inserted;
      for (const rdf::Quad& quad : *quads) {
        const auto number = NumberAfter(quad.subject.value, kElement);
        if (!number || *number >= elements_.size())
          return Internal("set: never written: entry ", index);
        const Element& element = elements_[*number];
        const Account& by = accounts_[inserted ? element.write.by : element.erase.by];
        const auth::Action needed = inserted ? auth::kInsert : auth::kDelete;
        if (held(by).May(needed, quad.graph.value)) continue;
        return Internal("entry ", index, " changes element ", *number, " for ", by.name,
                        ", who may not ", auth::NameOf(needed), " in ", quad.graph.value,
                        " at that place in the log");
      }
    }
  }
  return OkStatus();
}

}  // namespace quadraft::sim
