#include "sim/applications/past_workload.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "core/rdf/patch.h"
#include "core/rdf/syntax.h"
#include "sim/checkers/shard_history.h"
#include "sparql/protocol/moment.h"

namespace quadraft::sim {
namespace {

constexpr std::string_view kPastGraph = "urn:past:g";
// No run hands out this many timestamps.
constexpr uint64_t kFarAhead = uint64_t{1} << 30;

// Returns the number behind `label`, or zero.
uint64_t PastNumberAfter(std::string_view text, std::string_view label) {
  const size_t at = text.find(label);
  uint64_t number = 0;
  if (at != std::string_view::npos)
    std::from_chars(text.data() + at + label.size(), text.data() + text.size(), number);
  return number;
}

Timestamp TimestampInHeaders(const http::Headers& headers) {
  return Timestamp(PastNumberAfter(http::Find(headers, "quadraft-timestamp"), ""));
}

std::string InPastGraph(bool named, std::string_view triples) {
  return named ? StrCat("GRAPH <", kPastGraph, "> { ", triples, " } ") : StrCat(triples, " . ");
}

StatusOr<std::set<rdf::Quad>> ParseAnswerQuads(std::string_view text, const rdf::Term& graph) {
  std::set<rdf::Quad> quads;
  const auto reader = rdf::NewReader(rdf::Syntax::kNQuads, {.graph = graph});
  reader->OnQuad([&quads](rdf::Quad&& quad) {
    return quads.insert(std::move(quad)).second ? OkStatus() : Internal("a quad comes twice");
  });
  QR_RETURN_IF_ERROR(reader->Feed(text));
  QR_RETURN_IF_ERROR(reader->Finish());
  return quads;
}

std::set<rdf::Quad> QuadsOnlyIn(const std::set<rdf::Quad>& first,
                                const std::set<rdf::Quad>& other) {
  std::set<rdf::Quad> only;
  std::ranges::set_difference(first, other, std::inserter(only, only.end()));
  return only;
}

}  // namespace

struct PastWorkload::Selection {
  txn::ReadPattern pattern;

  // A selection without a graph has no subject either, and is read as an export.
  http::Request Request(const std::string& parameters) const {
    if (!pattern.graph) {
      return {.method = "GET",
              .path = "/store",
              .query = "all&" + parameters,
              .headers = {{"accept", "application/n-quads"}}};
    }
    const std::string triple =
        pattern.subject ? StrCat("<", pattern.subject->value, "> ?p ?o") : "?s ?p ?o";
    return {.method = "POST",
            .path = "/sparql",
            .query = parameters,
            .headers = {{"content-type", "application/sparql-query"},
                        {"accept", "application/n-triples"}},
            .body = StrCat("CONSTRUCT { ", triple, " } { ",
                           InPastGraph(pattern.graph->is_iri(), triple), "}")};
  }

  std::string DiffFilter() const {
    std::string filter = pattern.subject ? "&subj=" + pattern.subject->value : "";
    if (pattern.graph)
      filter += pattern.graph->is_iri() ? StrCat("&graph=", kPastGraph) : "&default";
    return filter;
  }
};

PastWorkload::PastWorkload(WorkloadContext context, const PastOptions& options)
    : ClientWorkload(std::move(context), "past", options.clients), options_(options) {}

void PastWorkload::OnNewCluster(History* committed, Loss loss) {
  ClientWorkload::OnNewCluster(committed, loss);
  known_.clear();
  marks_.clear();
  first_.reset();
}

std::string PastWorkload::Summary() const {
  return StrCat(ClientWorkload::Summary(), ", compared ", compared_, ", gone ", gone_, ", marks ",
                marks_.size());
}

Task<void> PastWorkload::Operate(Client& client) {
  const uint64_t kind = known_.empty() ? 0 : client.random().Below(20);
  if (kind < 8) {
    co_await Write(client);
  } else if (kind < 11) {
    co_await ReadAt(client);
  } else if (kind < 13) {
    co_await ReadAtTime(client);
  } else if (kind < 16) {
    co_await ReadAfter(client);
  } else if (kind < 19) {
    co_await Diff(client);
  } else if (client.random().OneIn(2)) {
    co_await Undo(client);
  } else {
    co_await ReadFuture(client);
  }
}

Task<void> PastWorkload::FinalReads(Client& client) {
  for (int round = 0; round < 4 && !known_.empty(); ++round) {
    co_await ReadAt(client);
    co_await ReadAtTime(client);
    co_await Diff(client);
  }
}

std::string PastWorkload::DrawSubject(Random& random) const {
  return StrCat("urn:past:s", random.Below(static_cast<uint64_t>(options_.subjects)));
}

PastWorkload::Selection PastWorkload::DrawSelection(Random& random) const {
  Selection selection;
  if (random.OneIn(3)) return selection;
  selection.pattern.graph = random.OneIn(2) ? rdf::Term::Iri(kPastGraph) : rdf::Term();
  if (random.OneIn(2)) selection.pattern.subject = rdf::Term::Iri(DrawSubject(random));
  return selection;
}

// Half of the draws are among the latest updates, which replicas may still lack.
Timestamp PastWorkload::DrawKnown(Random& random) const {
  const size_t among = random.OneIn(2) ? known_.size() : std::min<size_t>(known_.size(), 4);
  const Timestamp at = known_[known_.size() - 1 - random.Below(among)];
  return random.OneIn(3) ? at.Previous() : at;
}

void PastWorkload::NoteAcknowledged(Client& client, const Answer& answer) {
  client.Count(answer.outcome);
  if (!answer.ok()) return;
  client.Acknowledged();
  // An update that changed nothing may name no timestamp.
  const Timestamp at(PastNumberAfter(answer.body, "\"log_index\": "));
  const bool changed = PastNumberAfter(answer.body, "\"inserted\": ") > 0;
  if (at == Timestamp() || !changed || answer.repeated) return;
  known_.push_back(at);
  if (!first_) first_ = at;
}

// A subject's values come back, so that a diff has to net them.
Task<void> PastWorkload::Write(Client& client) {
  Random& random = client.random();
  std::string text;
  if (random.OneIn(25)) text = random.OneIn(2) ? "DROP ALL; " : "CLEAR DEFAULT; ";
  std::string inserted;
  for (int64_t left = random.Between(1, 3); left > 0; --left) {
    const std::string start = StrCat("<", DrawSubject(random), "> <urn:past:p> ");
    const bool named = random.OneIn(2);
    // Updates of several hot subjects may share a transaction, which the history allows only if
    // they read.
    const bool must_read = text.empty() && !inserted.empty();
    if (!random.OneIn(3) || must_read)
      StrAppend(&text, "DELETE WHERE { ", InPastGraph(named, start + "?o"), "}; ");
    const int64_t value = random.OneIn(2) ? -random.Between(1, 2) : next_value_++;
    inserted += InPastGraph(named, StrCat(start, value));
  }
  StrAppend(&text, "INSERT DATA { ", inserted, "}");
  const Answer answer = co_await client.Update(std::move(text));
  NoteAcknowledged(client, answer);
}

Task<void> PastWorkload::Undo(Client& client) {
  http::Request patch{.method = "PATCH", .path = "/store"};
  patch.headers.emplace_back("content-type", rdf::kPatchMediaType);
  patch.body = co_await Diff(client);
  if (patch.body.empty()) co_return;
  const Answer answer = co_await client.Send(std::move(patch));
  if (answer.status == 400 || answer.status == 415)
    co_return Fail(Internal("past: a diff is refused as a patch: ", answer.body));
  NoteAcknowledged(client, answer);
  if (!answer.ok()) co_return;
  const std::string contradiction =
      committed().Contradiction(PastNumberAfter(answer.body, "\"log_index\": "),
                                PastNumberAfter(answer.body, "\"inserted\": "),
                                PastNumberAfter(answer.body, "\"deleted\": "));
  if (!contradiction.empty()) Fail(Internal(contradiction, "; a patch was told ", answer.body));
}

bool PastWorkload::IsAnswered(const Answer& answer, std::string_view request) {
  const bool by_time = request.find('Z') != std::string_view::npos;
  // A time may be before the first mark, or ahead of the node's clock.
  const bool unmarked = answer.body.find("no record of the time") != std::string::npos ||
                        answer.body.find("is in the future") != std::string::npos;
  const bool unfinalized =
      answer.status == 412 && answer.body.find("finalize") != std::string::npos;
  if (answer.ok() || (by_time && unmarked) || unfinalized) return answer.ok();
  if (answer.status == 410) {
    ++gone_;
    const uint64_t wanted = PastNumberAfter(answer.body, "the data of timestamp ");
    if (!options_.keeps_all && PastNumberAfter(answer.body, "that is left is ") > wanted)
      return false;
  } else if (answer.status / 100 != 4 || answer.status == 409 || answer.status == 429) {
    return false;
  }
  Fail(Internal("past: ", request, " is refused with ", answer.body));
  return false;
}

PastWorkload::Quads PastWorkload::QuadsAt(Timestamp at, const txn::ReadPattern& pattern) const {
  const auto* const of_shards = dynamic_cast<const ShardHistory*>(&committed());
  const oracle::Dataset data =
      of_shards != nullptr ? of_shards->DataAsOf(at) : committed().DataAt(LogIndex(at.value()));
  Quads quads;
  for (rdf::Quad& quad : data.Quads()) {
    if (pattern.Matches(quad)) quads.insert(std::move(quad));
  }
  return quads;
}

void PastWorkload::Expect(const Quads& actual, const Quads& expected, std::string_view what) {
  ++compared_;
  if (actual == expected) return;
  std::string difference;
  for (const rdf::Quad& quad : QuadsOnlyIn(expected, actual))
    rdf::AppendNQuad(&difference.append("it lacks "), quad);
  for (const rdf::Quad& quad : QuadsOnlyIn(actual, expected))
    rdf::AppendNQuad(&difference.append("it wrongly has "), quad);
  Fail(Internal("past: ", what, " differs from the history: ", difference));
}

Task<std::optional<Timestamp>> PastWorkload::Read(Client& client, std::string parameters,
                                                  std::string* mark) {
  const Selection selection = DrawSelection(client.random());
  http::Request request = selection.Request(parameters);
  const std::string what = StrCat(request.path, "?", request.query, " ", request.body);
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.ok() ? Outcome::kOk : Outcome::kFail);
  if (!IsAnswered(answer, what)) co_return std::nullopt;
  const Timestamp at = TimestampInHeaders(answer.headers);
  if (mark != nullptr) *mark = http::Find(answer.headers, "quadraft-mark");
  const auto quads = ParseAnswerQuads(answer.body, selection.pattern.graph.value_or(rdf::Term()));
  if (!quads.ok()) {
    Fail(Internal("past: the answer to ", what, " is malformed: ", Message(quads.status())));
  } else if (Knows(at)) {
    Expect(*quads, QuadsAt(at, selection.pattern), StrCat("the answer at ", at, " to ", what));
  }
  co_return at;
}

Task<void> PastWorkload::ReadAt(Client& client) {
  constexpr std::string_view kConsistencies[] = {"", "", "&consistency=local",
                                                 "&max-staleness=2000"};
  const Timestamp wanted = DrawKnown(client.random());
  std::string parameters = StrCat("at=", wanted, kConsistencies[client.random().Below(4)]);
  const std::optional<Timestamp> at = co_await Read(client, std::move(parameters));
  if (at && *at != wanted) Fail(Internal("past: a read at ", wanted, " names the timestamp ", *at));
}

Task<void> PastWorkload::ReadAtTime(Client& client) {
  const int64_t ago_us = client.random().Between(0, 4'000'000);
  const std::string time =
      sparql::FormatMomentTime({client.env().clock().WallNow().unix_us - ago_us});
  std::string mark;
  const std::optional<Timestamp> at = co_await Read(client, "at=" + time, &mark);
  if (!at) co_return;
  if (mark.empty() || mark > time)
    co_return Fail(Internal("past: a read at ", time, " names the mark '", mark, "'"));
  const auto seen = marks_.emplace(mark, *at).first;
  const auto next = std::next(seen);
  if (seen->second != *at || (seen != marks_.begin() && std::prev(seen)->second >= *at) ||
      (next != marks_.end() && next->second <= *at)) {
    Fail(Internal("past: the mark of ", mark, " with timestamp ", *at, " is out of order"));
  }
}

Task<void> PastWorkload::ReadAfter(Client& client) {
  constexpr std::string_view kConsistencies[] = {"consistency=local", "max-staleness=50",
                                                 "max-staleness=1500", "max-staleness=60000"};
  const Timestamp after = std::max(DrawKnown(client.random()), Timestamp(1));
  std::string parameters = StrCat(kConsistencies[client.random().Below(4)], "&after=", after);
  const std::optional<Timestamp> at = co_await Read(client, std::move(parameters));
  if (at && *at < after) Fail(Internal("past: a read after ", after, " has the timestamp ", *at));
}

Task<void> PastWorkload::ReadFuture(Client& client) {
  const uint64_t ahead = known_.back().value() + kFarAhead;
  http::Request request = DrawSelection(client.random()).Request(StrCat("at=", ahead));
  const Answer answer = co_await client.Send(std::move(request));
  if (answer.ok()) Fail(Internal("past: a read of the future timestamp ", ahead, " is answered"));
}

Task<std::string> PastWorkload::Diff(Client& client) {
  Random& random = client.random();
  const Selection selection = DrawSelection(random);
  std::string ends[] = {StrCat(DrawKnown(random)), StrCat(DrawKnown(random))};
  if (random.OneIn(2)) ends[random.Below(2)] = "now";
  const Timestamp acknowledged = known_.back();
  http::Request request{.method = "GET", .path = "/diff"};
  request.query = StrCat("from=", ends[0], "&to=", ends[1], selection.DiffFilter());
  const std::string what = "/diff?" + request.query;
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.ok() ? Outcome::kOk : Outcome::kFail);
  if (!IsAnswered(answer, what)) co_return std::string();
  const Timestamp at[] = {Timestamp(PastNumberAfter(answer.body, "H from \"")),
                          Timestamp(PastNumberAfter(answer.body, "H to \""))};
  const auto rows = rdf::ParsePatch(answer.body);
  bool good = rows.ok();
  for (size_t i = 0; i < 2; ++i)
    good &= ends[i] == "now" ? at[i] >= acknowledged : ends[i] == StrCat(at[i]);
  Quads added, deleted;
  for (const rdf::PatchRow& row : rows.value_or(std::vector<rdf::PatchRow>())) {
    if (row.kind == rdf::PatchRow::Kind::kAdd) good &= added.insert(row.quad).second;
    if (row.kind == rdf::PatchRow::Kind::kDelete) good &= deleted.insert(row.quad).second;
  }
  if (!good) Fail(Internal("past: ", what, " has wrong ends or rows: ", answer.body));
  if (Knows(at[0]) && Knows(at[1])) {
    const Quads from = QuadsAt(at[0], selection.pattern), to = QuadsAt(at[1], selection.pattern);
    Expect(added, QuadsOnlyIn(to, from), "what is added by " + what);
    Expect(deleted, QuadsOnlyIn(from, to), "what is deleted by " + what);
  }
  co_return answer.body;
}

}  // namespace quadraft::sim
