#include "sim/protection/erase_workload.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "re2/re2.h"

namespace quadraft::sim {
namespace {

constexpr Duration kEraseRetryPause = milliseconds(100);

std::string PersonIri(int person) { return StrCat("urn:person:", person); }

std::string NoteUpdate(size_t number, int person, uint64_t form) {
  const std::string who = StrCat("<", PersonIri(person), "> ");
  const std::string other = StrCat("<urn:other:", number, "> ");
  const std::string first = StrCat("<urn:note:", number, ":first> ");
  const std::string second = StrCat("<urn:note:", number, ":second> ");
  const std::string forms[] = {
      StrCat(who, first, "1 . ", other, second, who),
      StrCat(who, first, "[ ", second, "1 ]"),
      StrCat(who, first, "1 . ", other, second, "<<( ", who, "<urn:age> 1 )>>"),
      StrCat(other, first, "<<( <urn:a> <urn:knows> ", who, ")>> . <urn:a> ", second, "<<( ", who,
             "<urn:age> 1 )>>"),
      StrCat("GRAPH ", who, "{ ", other, first, "1 . <urn:a> ", second, "1 }"),
  };
  return StrCat("INSERT DATA { ", other, "<urn:note:", number, ":kept> 1 . ",
                forms[form % std::size(forms)], " }");
}

uint64_t NumberInAnswer(const std::string& body, const char* member) {
  const auto json = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  return json.is_object() ? json.value(member, uint64_t{0}) : 0;
}

}  // namespace

EraseWorkload::EraseWorkload(WorkloadContext context, const EraseOptions& options)
    : ClientWorkload(std::move(context), "erase", options.clients), options_(options) {}

Task<void> EraseWorkload::Operate(Client& client) {
  const auto person = static_cast<int>(client.random().Between(1, options_.persons));
  const uint64_t choice = client.random().Below(12);
  if (choice < 7) co_return co_await AddNote(client, person);
  if (choice < 9) co_return co_await Erase(client, person);
  if (choice < 10) co_return co_await Export(client, person);
  co_await ReadAll(client);
}

void EraseWorkload::End(const Answer& answer, Write* write) {
  write->outcome = answer.outcome;
  if (!answer.ok()) return;
  write->ended = ++tick_;
  write->timestamp = NumberInAnswer(answer.body, "log_index");
  if (write->timestamp == 0) Fail(Internal("erase: an answer has no timestamp: ", answer.body));
}

Task<void> EraseWorkload::AddNote(Client& client, int person) {
  const size_t number = notes_.size();
  notes_.push_back({.person = person, .began = ++tick_});
  const Answer answer = co_await client.Update(NoteUpdate(number, person, client.random().Next()));
  client.Count(answer.outcome);
  End(answer, &notes_[number]);
  if (answer.ok()) client.Acknowledged();
}

Task<ClientWorkload::Answer> EraseWorkload::Request(Client& client, std::string method,
                                                    std::string path, std::string form) {
  http::Request request;
  request.method = std::move(method);
  request.path = std::move(path);
  request.body = std::move(form);
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.outcome);
  if (answer.status >= 400 && answer.status < 500 && answer.status != 409 && answer.status != 429)
    Fail(Internal("a node refused a valid request with ", answer.status, ": ", answer.body));
  co_return answer;
}

Task<void> EraseWorkload::Erase(Client& client, int person) {
  const size_t number = erasures_.size();
  erasures_.push_back({.person = person, .began = ++tick_});
  std::string form = StrCat(client.random().OneIn(3) ? "graph=" : "subject=", PersonIri(person));
  Answer answer = co_await Request(client, "POST", "/erasures", std::move(form));
  // An erasure also gets 409 if its first transaction has committed and a further one has not.
  if (answer.status == 409) answer.outcome = Outcome::kUnknown;
  End(answer, &erasures_[number]);
  if (answer.ok() && !entries_.insert(NumberInAnswer(answer.body, "number")).second)
    Fail(Internal("erase: two erasures have the same number: ", answer.body));
}

Task<bool> EraseWorkload::ReadAll(Client& client) {
  const uint64_t began = ++tick_;
  const Answer answer =
      co_await client.Query("SELECT DISTINCT ?p { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }");
  client.Count(answer.outcome);
  if (answer.ok()) CheckRead(answer.body, {.began = began});
  co_return answer.ok();
}

Task<void> EraseWorkload::Export(Client& client, int person) {
  const uint64_t began = ++tick_;
  const Answer answer =
      co_await Request(client, "POST", "/export", StrCat("subject=", PersonIri(person)));
  if (answer.ok()) CheckRead(answer.body, {.began = began, .person = person});
}

void EraseWorkload::CheckRead(std::string_view body, Seen seen) {
  static const auto& predicate = *new RE2(R"(urn:note:(\d+):(\w+))");
  re2::StringPiece rest(body.data(), body.size());
  size_t number = 0;
  std::string part;
  while (RE2::FindAndConsume(&rest, predicate, &number, &part)) {
    if (number >= notes_.size() || notes_[number].outcome == Outcome::kFail)
      return Fail(Internal("refused write happened: note ", number, " was read"));
    if (seen.person && (part == "kept" || notes_[number].person != seen.person))
      return Fail(Internal("erase: an export has a quad of note ", number, " about another"));
    if (part == "kept") {
      seen.kept.insert(number);
    } else {
      ++seen.personal[number];
    }
  }
  for (number = 0; number < notes_.size(); ++number) {
    if (seen.person && notes_[number].person != seen.person) continue;
    if (const Status checked = CheckNote(number, seen); !checked.ok()) return Fail(checked);
  }
}

Status EraseWorkload::CheckNote(size_t number, const Seen& seen) const {
  const Write& note = notes_[number];
  const int personal = seen.personal.contains(number) ? seen.personal.at(number) : 0;
  const bool exists = personal > 0 || seen.kept.contains(number) || note.ended < seen.began;
  if (!exists) return OkStatus();
  if (!seen.person && !seen.kept.contains(number))
    return Internal("erase: note ", number, " lacks the quad that names no person");

  bool must_be_gone = false, may_be_gone = false, may_be_partly_gone = false;
  for (const Write& erasure : erasures_) {
    if (erasure.person != note.person || erasure.outcome == Outcome::kFail) continue;
    const bool ordered = note.timestamp != 0 && erasure.timestamp != 0;
    if (ordered ? erasure.timestamp < note.timestamp : erasure.ended < note.began) continue;
    may_be_gone = true;
    must_be_gone |= ordered && note.timestamp < erasure.timestamp && erasure.ended < seen.began;
    // An erasure removes the triple terms of a concurrent note in a further transaction.
    may_be_partly_gone |= erasure.ended > seen.began && erasure.began < note.ended;
  }
  if (personal > 0 && must_be_gone)
    return Internal("erase: note ", number, " is still there after the erasure of its person");
  if (personal < 2 && !may_be_gone)
    return Internal("erase: note ", number, " has lost quads without a later erasure");
  if (personal == 1 && !may_be_partly_gone)
    return Internal("erase: an erasure has deleted only a part of note ", number);
  return OkStatus();
}

Task<void> EraseWorkload::FinalReads(Client& client) {
  while (true) {
    const bool read = co_await ReadAll(client);
    const Answer list = co_await Request(client, "GET", "/erasures", "");
    if (read && list.ok()) {
      checked_ = true;
      // The entries are numbered from 1 without gaps.
      if (!entries_.empty() && NumberInAnswer(list.body, "count") < *entries_.rbegin())
        Fail(Internal("erase: the list lacks an acknowledged erasure: ", list.body));
      co_return;
    }
    co_await Sleep(client.env().executor(), kEraseRetryPause);
  }
}

Status EraseWorkload::CheckHistory() const {
  return checked_ ? OkStatus() : Internal("the final state could not be read");
}

std::string EraseWorkload::Summary() const {
  return StrCat(ClientWorkload::Summary(), ", notes ",
                std::ranges::count(notes_, Outcome::kOk, &Write::outcome), ", erasures ",
                entries_.size());
}

}  // namespace quadraft::sim
