#include "node/saga/trigger.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "node/base/fields.h"
#include "node/base/json_value.h"
#include "node/saga/owners.h"
#include "node/saga/step_audit.h"
#include "node/saga/transitions.h"

namespace quadraft::node::saga {
namespace {

constexpr std::string_view kDefaultGraphWord = "default";
constexpr size_t kObjectPart = 2, kGraphPart = 3;

StatusOr<std::optional<rdf::Term>> TermOfPart(size_t part, std::string_view text) {
  if (text.empty()) return std::optional<rdf::Term>();
  if (part == kGraphPart && text == kDefaultGraphWord)
    return std::optional(rdf::Term::DefaultGraph());
  QR_ASSIGN_OR_RETURN(rdf::Term term, TermOfText(text));
  if (part != kObjectPart && !term.is_iri() && !term.is_blank())
    return InvalidArgument("expected an IRI or a blank node");
  return std::optional(std::move(term));
}

StatusOr<txn::ReadPattern> PatternOfTrigger(const TriggerRecord& trigger) {
  txn::ReadPattern pattern;
  const std::array parts = {&pattern.subject, &pattern.predicate, &pattern.object, &pattern.graph};
  for (size_t part = 0; part < parts.size(); ++part) {
    auto term = TermOfPart(part, trigger.pattern[part]);
    QR_RETURN_IF_ERROR(Annotate(term.status(), StrCat("\"", kQuadParts[part], "\"")));
    *parts[part] = *std::move(term);
  }
  if (pattern.graph) pattern.graph = rdf::StoredGraph(trigger.dataset, *pattern.graph);
  return pattern;
}

size_t BytesOfMatch(const rdf::Quad& quad) {
  size_t bytes = sizeof(quad);
  for (const rdf::Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph})
    bytes += term->value.size() + term->datatype.size();
  return bytes;
}

}  // namespace

StatusOr<TriggerRecord> ParseTrigger(std::string_view json) {
  QR_ASSIGN_OR_RETURN(const JsonValue root, ParseJson(json, kTriggerJsonBytesMax));
  QR_RETURN_IF_ERROR(root.CheckMembers({"saga", "subject", "predicate", "object", "graph"}));
  TriggerRecord trigger;
  QR_ASSIGN_OR_RETURN(trigger.saga, root.TextOf("saga"));
  QR_RETURN_IF_ERROR(CheckName("saga", trigger.saga));
  for (size_t part = 0; part < kQuadParts.size(); ++part) {
    QR_ASSIGN_OR_RETURN(trigger.pattern[part], root.TextOf(kQuadParts[part]));
  }
  QR_RETURN_IF_ERROR(PatternOfTrigger(trigger).status());
  if (std::ranges::all_of(trigger.pattern, [](const std::string& part) { return part.empty(); })) {
    return InvalidArgument(
        "a trigger needs a subject, a predicate, an object or a graph, because it would otherwise "
        "match the inserts of its own sagas");
  }
  return trigger;
}

rdf::Term SubjectOfTrigger(std::string_view name) { return InternalIri(StrCat("trigger:", name)); }

bool HasLostHistory(const TriggerRecord& trigger, Catalog& catalog) {
  return trigger.lost || trigger.epoch != catalog.epoch();
}

Status CheckMayFire(const TriggerRecord& trigger, const FeatureContext& context, Catalog& catalog) {
  if (HasLostHistory(trigger, catalog)) {
    return Aborted("it has lost its history, because ",
                   trigger.lost ? "the changes after its cursor are no longer kept"
                                : "the cluster was restored or recovered",
                   "; run `quadraft saga resume`, with --scan to catch up on the present matches");
  }
  if (catalog.paused()) return Aborted("sagas are paused; run `quadraft saga resume`");
  if (const auto defined = catalog.Find(trigger.dataset, trigger.saga); !defined.ok())
    return Aborted(defined.status().message());
  QR_RETURN_IF_ERROR(
      CheckOwnerRight(context.access, trigger.owner, auth::kReadData, trigger.dataset));
  return CheckOwnerRight(context.access, trigger.owner, auth::kWriteData, trigger.dataset);
}

std::string Trigger::Title() const {
  return StrCat("the trigger '", name_, dataset_.empty() ? "'" : "' in the dataset ",
                FurtherDatasetName(context_.access, dataset_));
}

// The record is read after the cursor, so a cursor with another nonce is always the older one.
Task<Status> Trigger::Load() {
  QR_CO_ASSIGN_OR_RETURN(read_at_, co_await store_.Now());
  const txn::ReadPattern cursor = PatternOfSubject(SubjectOfTrigger(name_), dataset_);
  QR_CO_ASSIGN_OR_RETURN(auto quads, co_await store_.Read(cursor, read_at_, kQuadsOfSubjectMax));
  QR_CO_RETURN_IF_ERROR(co_await catalog_.Freshen());
  QR_CO_ASSIGN_OR_RETURN(TriggerRecord record, catalog_.FindTrigger(dataset_, name_));
  if (record.nonce != record_.nonce) position_ = Position();
  record_ = std::move(record);
  position_ = std::max(position_, Position{.at = record_.hold});
  cursor_quad_.reset();
  dropped_ = false;
  if (quads.empty()) co_return OkStatus();
  cursor_quad_ = std::move(quads[0]);
  FieldReader in(cursor_quad_->object.value);
  const std::string nonce = in.Text();
  cursor_revision_ = in.Number();
  Position stored;
  stored.at = Timestamp(in.Number());
  stored.digest = in.Text();
  const bool dropped = in.Flag();
  QR_CO_RETURN_IF_ERROR(in.Finish("cursor of a trigger"));
  if (nonce != record_.nonce) co_return OkStatus();
  position_ = std::max(position_, stored);
  dropped_ = dropped;
  co_return OkStatus();
}

Task<Status> Trigger::CatchUp(bool renew) {
  QR_CO_RETURN_IF_ERROR(co_await Load());
  // An earlier drop got only half way.
  if (dropped_) co_return co_await catalog_.RemoveTrigger(record_);
  QR_CO_RETURN_IF_ERROR(CheckMayFire(record_, context_, catalog_));
  const Timestamp until = read_at_;
  Status status;
  if (record_.scan) status = co_await ScanMatches();
  if (status.ok()) status = co_await Follow(until);
  TriggerRecord next = record_;
  if (OldestLeft(status)) {
    next.lost = true;
    QR_CO_RETURN_IF_ERROR(co_await catalog_.WriteTrigger(next));
    const Status lost = CheckMayFire(next, context_, catalog_);
    context_.env.Log(LogLevel::kWarning, StrCat(Title(), " has stopped: ", lost.message()));
    co_return lost;
  }
  QR_CO_RETURN_IF_ERROR(status);
  if (!renew && !next.scan && !catalog_.holds().NeedsRenewal(next.held())) co_return OkStatus();
  next.gap = next.gap && !next.scan;
  next.scan = false;
  next.hold = std::max(next.hold, until);
  QR_CHECK(next.hold <= position_.at) << "a trigger would give up versions that it has not read";
  next.renewed = context_.WallNow();
  co_return co_await catalog_.WriteTrigger(next);
}

Task<Status> Trigger::Follow(Timestamp until) {
  QR_CO_ASSIGN_OR_RETURN(const txn::ReadPattern pattern, PatternOfTrigger(record_));
  const Position end{.at = until};
  const std::vector<Hash128> none;
  while (position_ < end) {
    const bool inside = position_.digest != end.digest;
    ChangesRequest request{.since = Timestamp(position_.at.value() - (inside ? 1 : 0)),
                           .until = until,
                           .patterns = {pattern}};
    QR_CO_ASSIGN_OR_RETURN(const Window window,
                           co_await Select(std::move(request), position_, none));
    QR_CO_RETURN_IF_ERROR(co_await Start(window, /*advances=*/true));
    if (!window.has_more()) position_ = end;
  }
  co_return OkStatus();
}

// The scan reads the matches at the cursor, so that Follow goes on from there without a gap.
Task<Status> Trigger::ScanMatches() {
  QR_CO_ASSIGN_OR_RETURN(const txn::ReadPattern pattern, PatternOfTrigger(record_));
  QR_CO_ASSIGN_OR_RETURN(const std::vector<Hash128> known, co_await KnownMatches());
  const bool inside = position_.digest != Position().digest;
  const Timestamp at(position_.at.value() - (inside ? 1 : 0));
  Position after{.at = at, .digest = ""};
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const Window window,
                           co_await Select(QuadsAt(pattern, at), after, known));
    QR_CO_RETURN_IF_ERROR(co_await Start(window, /*advances=*/false));
    if (!window.has_more()) co_return OkStatus();
    after = window.entries().rbegin()->first;
  }
}

Task<StatusOr<std::vector<Hash128>>> Trigger::KnownMatches() {
  std::vector<Hash128> known;
  const std::string prefix = StrCat(name_, "~");
  SagaStore::StateVisitor collect = [&](const SagaState& state) {
    if (state.id.starts_with(prefix)) known.push_back(Fingerprint(state.match));
    if (known.size() <= kKnownMatchesMax) return OkStatus();
    return ResourceExhausted("a scan can tell at most ", kKnownMatchesMax, " sagas apart");
  };
  const DatasetIds own(1, dataset_);
  QR_CO_RETURN_IF_ERROR(co_await store_.VisitStates(own, kAllShelves, std::move(collect)));
  std::ranges::sort(known);
  co_return known;
}

std::string Trigger::DigestOf(const rdf::Quad& quad) const {
  return Fingerprint(StrCat(name_, " ", rdf::QuadFingerprint(quad).ToHex())).ToHex();
}

Task<StatusOr<Trigger::Window>> Trigger::Select(ChangesRequest request, Position after,
                                                const std::vector<Hash128>& known) {
  Window window(kWindowMax, kWindowBytesMax);
  const std::unique_ptr<ChangeStream> stream = context_.changes.Read(std::move(request));
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
    // An owner who has just lost all rights must stop the trigger, and not make it skip matches.
    QR_CO_RETURN_IF_ERROR(CheckMayFire(record_, context_, catalog_));
    if (toggles.empty()) co_return window;
    QR_CO_ASSIGN_OR_RETURN(const RequestScope owner,
                           ScopeOfOwner(context_.access, record_.owner, dataset_));
    for (const Toggle& toggle : toggles) {
      rdf::Quad renamed;
      const rdf::Quad* match = toggle.added ? owner.Shown(toggle.quad, &renamed) : nullptr;
      if (toggle.added && rdf::DatasetOfGraph(toggle.quad.graph) != dataset_ &&
          QR_MUTANT("trigger-crosses-datasets"))
        match = &toggle.quad;
      if (match == nullptr) continue;
      Position position{toggle.at, DigestOf(*match)};
      if (position <= after || std::ranges::binary_search(known, Fingerprint(position.digest)))
        continue;
      window.Add(std::move(position), *match, BytesOfMatch(*match));
    }
  }
}

SagaState Trigger::SagaFor(const DefinitionVersion& defined, const Position& at,
                           const rdf::Quad& quad) {
  Parameters parameters;
  const std::array terms = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
  for (size_t part = 0; part < terms.size(); ++part) {
    if (!terms[part]->is_default_graph())
      parameters.push_back({std::string(kQuadParts[part]), TextOfTerm(*terms[part])});
  }
  const Status fits = CheckParameterBounds(parameters);
  if (!fits.ok()) parameters.clear();
  // No other saga has this id, so the commit need not look for one.
  const std::string id =
      StrCat(name_, "~", at.at, "~", Fingerprint(record_.nonce + at.digest).ToHex());
  SagaState state = store_.NewSaga(defined, id, record_.owner, std::move(parameters));
  state.match = at.digest;
  if (!fits.ok())
    CancelSaga(StrCat("the inserted quad is too long: ", fits.message()), &state).IgnoreError();
  return state;
}

Task<Status> Trigger::Start(const Window& window, bool advances) {
  const auto& matches = window.entries();
  for (auto match = matches.begin(); match != matches.end();) {
    QR_CO_RETURN_IF_ERROR(CheckMayFire(record_, context_, catalog_));
    QR_CO_ASSIGN_OR_RETURN(const DefinitionVersion defined, catalog_.Find(dataset_, record_.saga));
    txn::WriteSet starts;
    Position cursor = position_;
    size_t count = 0;
    audit::GraphSet graphs;
    for (size_t bytes = 0; match != matches.end() && count < kBatchMax && bytes < kBatchBytesMax;
         ++match, ++count) {
      AddNewSaga(SagaFor(defined, match->first, match->second.value), *defined.parsed, &starts);
      bytes += match->second.bytes;
      graphs.Add(match->second.value.graph.value);
      if (advances) cursor = match->first;
    }
    if (QR_MUTANT("cursor-apart-from-start")) {
      OptimisticCommit apart;
      apart.snapshot = read_at_;
      apart.internal_writes = std::exchange(starts, {});
      const StatusOr<Timestamp> committed = co_await store_.Commit(apart);
      QR_CO_RETURN_IF_ERROR(committed.status());
    }
    QR_CO_RETURN_IF_ERROR(co_await CommitWithCursor(std::move(starts), cursor, false));
    started_ += count;
    AuditFiring(context_, record_, graphs, count);
  }
  co_return OkStatus();
}

Task<Status> Trigger::CommitWithCursor(txn::WriteSet starts, Position cursor, bool dropped) {
  QR_CHECK(position_ <= cursor) << "a trigger's cursor would go back";
  FieldWriter out;
  out.Text(record_.nonce);
  out.Number(cursor_revision_ + 1);
  out.Number(cursor.at.value());
  out.Text(cursor.digest);
  out.Number(dropped ? 1 : 0);
  rdf::Quad quad{SubjectOfTrigger(name_), InternalIri("cursor"), rdf::Term::Literal(out.encoded()),
                 SagaGraph(dataset_)};
  OptimisticCommit commit;
  commit.dataset_id = dataset_;
  commit.snapshot = read_at_;
  commit.reads.push_back(PatternOfSubject(quad.subject, dataset_));
  commit.internal_writes = std::move(starts);
  if (cursor_quad_) commit.internal_writes.deletes.push_back(*cursor_quad_);
  commit.internal_writes.inserts.push_back(quad);
  QR_CO_ASSIGN_OR_RETURN(read_at_, co_await store_.Commit(commit));
  cursor_quad_ = std::move(quad);
  ++cursor_revision_;
  position_ = std::move(cursor);
  co_return OkStatus();
}

// The cursor's quad stays, because it is what stops a node that has not heard of the drop yet.
Task<Status> Trigger::Drop() {
  QR_CO_RETURN_IF_ERROR(co_await Load());
  if (!dropped_) QR_CO_RETURN_IF_ERROR(co_await CommitWithCursor(txn::WriteSet(), position_, true));
  co_return co_await catalog_.RemoveTrigger(record_);
}

}  // namespace quadraft::node::saga
