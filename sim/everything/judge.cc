#include "sim/everything/judge.h"

#include <algorithm>

#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "sim/checkers/shard_history.h"

namespace quadraft::sim::everything {
namespace {

// The search for the order of a version's updates evaluates at most this many.
constexpr int kEvaluationsMax = 5000;

bool Names(const rdf::Quad& quad, const std::string& iri) {
  return quad.subject.value == iri || quad.object.value == iri ||
         rdf::OwnGraphName(quad.graph).value == iri;
}

// Returns a violation that only `after` has, in a dataset that still exists, or an empty text.
std::string NewViolation(const Metadata& metadata, const oracle::Dataset& before,
                         const oracle::Dataset& after) {
  for (const auto& [name, dataset] : metadata.datasets) {
    for (const std::string& violation : ViolationsIn(after, dataset.id)) {
      if (!ViolationsIn(before, dataset.id).contains(violation))
        return StrCat("in ", name, ", ", violation);
    }
  }
  return "";
}

std::vector<uint64_t> MarksOf(const History::Entry& entry) {
  std::vector<uint64_t> marks = entry.marks;
  for (const rdf::Quad& quad : entry.inserted) {
    if (quad.predicate.value == kInsertedMark) marks.push_back(std::stoull(quad.object.value));
  }
  return marks;
}

oracle::Dataset AfterAll(const Write& write, const Standpoint& standpoint, oracle::Dataset state) {
  for (const Update& update : write.updates)
    state = standpoint.After(update.text, std::move(state));
  return state;
}

}  // namespace

bool Write::IsAllowed(const Standpoint& standpoint) const {
  return std::ranges::all_of(
      updates, [&](const Update& one) { return standpoint.May(auth::kInsert, one.graph); });
}

std::string Write::Describe() const {
  std::string text =
      StrCat("write ", id, " in ", start.caller.dataset, " by '", start.caller.token, "':");
  for (const auto& [query, answer] : reads) StrAppend(&text, " ", query.sent, " ;");
  for (const Update& update : updates) StrAppend(&text, " ", update.text.sent, " ;");
  for (const auto& [query, answer] : late_reads) StrAppend(&text, " ", query.sent, " ;");
  return text;
}

// One version while it is judged.
struct Judge::Step {
  LogIndex version;
  const History::Entry& entry;
  size_t last_metadata = 0;
  oracle::Dataset after;
  bool is_followed = false;
  int evaluations = 0;
  // This says why the last order that was tried does not fit.
  std::string why = "rights: its caller was never allowed to write it";
};

Judge::Judge(History& history, const MetadataLog& metadata, std::function<void(const Status&)> fail)
    : history_(history), metadata_(metadata) {
  history.Watch([this, fail = std::move(fail)](LogIndex version) { fail(OnVersion(version)); });
}

Timestamp Judge::TimestampOf(LogIndex version) const {
  const bool stamped = dynamic_cast<const ShardHistory*>(&history_) != nullptr;
  return stamped ? ShardHistory::TimestampOf(version) : Timestamp(version.value());
}

oracle::Dataset Judge::StoredAt(Timestamp at) const {
  oracle::Dataset stored = history_.data();
  for (auto it = versions_.rbegin(); it != versions_.rend() && TimestampOf(it->first) > at; ++it)
    history_.Undo(it->first, &stored);
  return stored;
}

size_t Judge::MetadataBefore(Timestamp at) const {
  size_t position = 0;
  for (const Write& write : writes_) {
    if (write.version && TimestampOf(*write.version) <= at)
      position = std::max(position, write.start.metadata);
  }
  return position;
}

// A write may take a timestamp before the oracle has allocated it, so the next one proves nothing.
size_t Judge::MetadataAfter(Timestamp at) const {
  for (const auto& [version, position] : versions_) {
    if (TimestampOf(version) > at.Next()) return position;
  }
  return metadata_.newest();
}

bool Judge::CommittedErasure::Covers(const rdf::Quad& stored) const {
  const std::string id = entry.dataset ? entry.dataset->id : "";
  return Names(stored, wish.iri) &&
         (wish.dataset.empty() || rdf::DatasetOfGraph(stored.graph) == id);
}

privacy::ErasureList Judge::ErasureList() const {
  privacy::ErasureList list;
  for (const auto& [version, erasure] : erasures_) list.push_back(erasure.entry);
  return list;
}

bool Judge::IsErasedAfter(Timestamp at, const rdf::Quad& stored, const std::string& dataset) const {
  return std::ranges::any_of(erasures_, [&](const auto& one) {
    const ErasureWish& wish = one.second.wish;
    return TimestampOf(one.first) > at &&
           (one.second.Covers(stored) || (wish.dataset == dataset && Names(stored, wish.iri)));
  });
}

Status Judge::NoteErasure(LogIndex version, std::string_view line) {
  QR_ASSIGN_OR_RETURN(const privacy::Erasure entry, privacy::DecodeErasure(line));
  if (entry.number != erasures_.size() + 1)
    return Internal("erase: the number ", entry.number, " follows ", erasures_.size());
  const std::string dataset = entry.dataset                                 ? entry.dataset->name
                              : entry.kind == privacy::ErasureKind::kExpiry ? "ds"
                                                                            : "";
  for (const auto& [wish, forced] : wishes_) {
    if (wish.dataset != dataset ||
        privacy::KeyedHashOfTerm(entry.key, rdf::Term::Iri(wish.iri)) != entry.terms.front())
      continue;
    erasures_[version] = {wish, entry};
    return OkStatus();
  }
  return Internal("erase: no client has asked for the erasure ", entry.number);
}

Write& Judge::Add(Outset start, std::vector<Update> updates) {
  return writes_.emplace_back(Write{writes_.size(), std::move(start), std::move(updates)});
}

Status Judge::OnVersion(LogIndex version) {
  const History::Entry& entry = history_.at(version);
  for (const rdf::Quad& quad : entry.internal_inserted) {
    QR_RETURN_IF_ERROR(metadata_.kinds().CheckDeclared(quad.graph));
    if (quad.graph == rdf::InternalGraph("erasures") && quad.predicate.value.ends_with("entry"))
      QR_RETURN_IF_ERROR(NoteErasure(version, quad.object.value));
  }
  if (entry.marks.empty() && entry.inserted.empty() && entry.erased.empty()) return OkStatus();
  versions_[version] = metadata_.newest();
  shared_versions_ += entry.marks.size() > 1;
  expired_graphs_ += entry.marks.empty() && IsExpiry(entry);
  for (const rdf::Quad& quad : entry.inserted) {
    const bool is_watched = rdf::DatasetOfGraph(quad.graph) == trigger_dataset_;
    if (quad.predicate.value == kSagaTotal && !is_watched)
      return Internal("saga: a step has written to another dataset");
    triggering_inserts_ += quad.predicate.value == kCount && is_watched;
    saga_steps_ += quad.predicate.value == kSagaTotal;
  }
  if (saga_steps_ > triggering_inserts_)
    return Internal("saga: there are more steps than inserts that the trigger matches");
  for (const uint64_t mark : MarksOf(entry)) {
    Write& write = writes_.at(mark);
    if (write.version) return Internal("done twice: ", write.Describe());
    if (write.refused) return Internal("refused write happened: ", write.Describe());
    if (TimestampOf(version) < write.start.acknowledged)
      return Internal("strict serializability: this precedes an earlier write: ", write.Describe());
    if (TimestampOf(version) <= metadata_.at(write.start.metadata).above)
      return Internal("increments: a restore would have older metadata than ", write.Describe());
    const auto allows = [&write](const Metadata& one) {
      return write.IsAllowed(Standpoint(one, write.start.caller));
    };
    if (!metadata_.Any({write.commit_metadata, metadata_.newest()}, allows))
      return Internal("rights: its caller was not allowed to commit ", write.Describe());
    write.version = version;
  }
  return OkStatus();
}

Status Judge::Acknowledge(const Write& write, Timestamp at) {
  acknowledged_ = std::max(acknowledged_, at);
  if (write.version && TimestampOf(*write.version) == at) return OkStatus();
  return Internal("acknowledged write lost: no version at ", at, " has ", write.Describe());
}

Status Judge::Refuse(Write& write, bool by_shapes) {
  write.refused = true;
  if (by_shapes) write.violated_by = {history_.commit(), metadata_.newest()};
  return write.version ? Internal("refused write happened: ", write.Describe()) : OkStatus();
}

Status Judge::CheckRead(const Outset& start,
                        const std::function<std::string(const Standpoint&)>& contradiction) const {
  std::string why;
  const auto explains = [&](const Metadata& metadata) {
    const Standpoint standpoint(metadata, start.caller);
    why = standpoint.IsAdmitted() ? contradiction(standpoint) : "the caller had no access";
    return why.empty();
  };
  if (metadata_.Any({start.metadata, metadata_.newest()}, explains)) return OkStatus();
  return Internal("in ", start.caller.dataset, " for '", start.caller.token,
                  "', under the metadata ", start.metadata, " to ", metadata_.newest(), ": ", why);
}

Status Judge::CheckAnswer(const Outset& start, const Text& query, Timestamp at,
                          const oracle::Answer& answer) const {
  const oracle::Dataset stored = StoredAt(at);
  const Status right = CheckRead(
      start, [&](const Standpoint& one) { return one.Contradiction(query, stored, answer); });
  return right.ok()
             ? right
             : Internal("answers: at ", at, " ", right.message(), "; the query was ", query.sent);
}

Status Judge::CheckDenial(const Outset& start, const Write* write) const {
  const auto denies = [&](const Metadata& metadata) {
    const Standpoint standpoint(metadata, start.caller);
    return !standpoint.IsAdmitted() || (write != nullptr && !write->IsAllowed(standpoint));
  };
  if (metadata_.Any({start.metadata, metadata_.newest()}, denies)) return OkStatus();
  return Internal("rights: '", start.caller.token, "' was denied what it was allowed in ",
                  start.caller.dataset, " throughout the request");
}

Status Judge::CheckErased(const ErasureWish& wish, Timestamp at, bool may_omit_dataset) const {
  const auto done = std::ranges::find_if(erasures_, [&](const auto& one) {
    const ErasureWish& listed = one.second.wish;
    return TimestampOf(one.first) == at && listed.iri == wish.iri &&
           (listed.dataset == wish.dataset || (listed.dataset.empty() && may_omit_dataset));
  });
  if (done == erasures_.end()) return Internal("erase: the list has no entry at ", at);
  // A later update may have the same timestamp, and may name the IRI again.
  oracle::Dataset stored = StoredAt(at);
  for (const auto& [version, metadata] : versions_) {
    if (TimestampOf(version) != at) continue;
    for (const rdf::Quad& quad : history_.at(version).inserted) stored.Erase(quad);
  }
  if (std::ranges::none_of(stored.Quads(),
                           [&](const auto& quad) { return done->second.Covers(quad); }))
    return OkStatus();
  return Internal("effects: a quad names ", wish.iri, " after its erasure at ", at);
}

bool Judge::Explains(Step& step, const std::vector<const Write*>& members,
                     const oracle::Dataset& state, size_t changes) const {
  const auto no = [&step](const auto&... why) {
    step.why = StrCat(why...);
    return false;
  };
  if (members.empty()) {
    if (state != step.after)
      return no("effects: beyond its updates, it does ", DescribeChange(state, step.after));
    if (!step.is_followed || changes == step.entry.inserted.size() + step.entry.erased.size())
      return true;
    step.evaluations = kEvaluationsMax;
    return no("shared commits: one of its updates undoes another");
  }
  return std::ranges::any_of(members, [&](const Write* write) {
    return metadata_.Any(
        {write->start.metadata, step.last_metadata}, [&](const Metadata& metadata) {
          const Standpoint standpoint(metadata, write->start.caller);
          if (!write->IsAllowed(standpoint) || ++step.evaluations > kEvaluationsMax) return false;
          for (const auto& [query, answer] : write->reads) {
            const std::string wrong = standpoint.Contradiction(query, state, answer);
            if (!wrong.empty())
              return no("strict serializability: a read no longer holds: ", wrong);
          }
          const oracle::Dataset next = AfterAll(*write, standpoint, state);
          for (const auto& [query, answer] : write->late_reads) {
            const std::string wrong = standpoint.Contradiction(query, next, answer);
            if (!wrong.empty())
              return no("answers: a read after its own updates is wrong: ", wrong);
          }
          const std::pair<uint64_t, uint64_t> counts(Without(next, state).size(),
                                                     Without(state, next).size());
          if (counts != write->counts.value_or(counts))
            return no("acknowledged write: ", write->id, " was told other counts than those of ",
                      DescribeChange(state, next));
          const std::string violation = NewViolation(metadata_.at(step.last_metadata), state, next);
          if (!violation.empty()) return no("conformance: ", violation);
          std::vector<const Write*> rest = members;
          std::erase(rest, write);
          return Explains(step, rest, next, changes + counts.first + counts.second);
        });
  });
}

Status Judge::CheckUpdates(Step& step, const oracle::Dataset& before) const {
  std::vector<const Write*> members;
  Span all{step.last_metadata, step.last_metadata};
  for (const uint64_t mark : MarksOf(step.entry))
    all.first = std::min(all.first, members.emplace_back(&writes_[mark])->start.metadata);
  step.is_followed = !metadata_.Any(all, [](const Metadata& one) { return !one.follows_changes; });
  if (Explains(step, members, before, 0)) return OkStatus();
  for (const Write* write : members) StrAppend(&step.why, "; ", write->Describe());
  return Internal(step.why);
}

bool Judge::IsExpiry(const History::Entry& entry) const {
  return entry.inserted.empty() && std::ranges::all_of(entry.erased, [this](const rdf::Quad& quad) {
           return expiring_.contains({rdf::OwnGraphName(quad.graph).value,
                                      metadata_.NameOf(rdf::DatasetOfGraph(quad.graph))});
         });
}

Status Judge::CheckBackgroundWork(const Step& step, const oracle::Dataset& before) const {
  const History::Entry& entry = step.entry;
  const Metadata& metadata = metadata_.at(step.last_metadata);
  const auto is_total = [](const rdf::Quad& quad) { return quad.predicate.value == kSagaTotal; };
  if (entry.inserted.size() == 1 && is_total(entry.inserted.front()) &&
      std::ranges::all_of(entry.erased, is_total) &&
      step.after.graph(entry.inserted.front().graph).size() == 1)
    return OkStatus();
  const auto is_copy = [](const rdf::Quad& quad) { return quad.predicate.value == kCopy; };
  if ((entry.inserted.empty() || entry.erased.empty()) &&
      std::ranges::all_of(entry.inserted, is_copy) && std::ranges::all_of(entry.erased, is_copy))
    return OkStatus();
  const auto is_dropped = [&](const rdf::Quad& quad) {
    return !metadata.HasDatasetWithId(rdf::DatasetOfGraph(quad.graph));
  };
  bool wanted = IsExpiry(entry) || std::ranges::all_of(entry.erased, is_dropped), forced = false;
  if (const auto erasure = erasures_.find(step.version); erasure != erasures_.end()) {
    wanted = std::ranges::all_of(entry.erased,
                                 [&](const auto& quad) { return erasure->second.Covers(quad); });
    forced = wishes_.at(erasure->second.wish);
  }
  if (!wanted || !entry.inserted.empty()) return Internal("effects: no client has asked for it");
  const std::string violation = forced ? "" : NewViolation(metadata, before, step.after);
  return violation.empty() ? OkStatus() : Internal("conformance: ", violation);
}

bool Judge::WouldViolate(const Write& write, size_t last_metadata,
                         const oracle::Dataset& state) const {
  return metadata_.Any({write.start.metadata, last_metadata}, [&](const Metadata& metadata) {
    const Standpoint standpoint(metadata, write.start.caller);
    return write.IsAllowed(standpoint) &&
           !ViolationsIn(AfterAll(write, standpoint, state), standpoint.dataset_id()).empty();
  });
}

Status Judge::CheckVersions() const {
  for (size_t number = 0; number < copies_.size(); ++number) QR_RETURN_IF_ERROR(CheckCopy(number));
  std::vector<const Write*> refusals;
  for (const Write& write : writes_) {
    if (write.violated_by) refusals.push_back(&write);
  }
  oracle::Dataset state;
  for (const auto& known : versions_) {
    const LogIndex version = known.first;
    Step step{version, history_.at(version), known.second, state};
    for (const rdf::Quad& quad : step.entry.erased) step.after.Erase(quad);
    for (const rdf::Quad& quad : step.entry.inserted) step.after.Insert(quad);
    const Status right =
        MarksOf(step.entry).empty() ? CheckBackgroundWork(step, state) : CheckUpdates(step, state);
    if (!right.ok())
      return Internal(right.message(), "; the version at ", TimestampOf(version), " does ",
                      DescribeChange(state, step.after));
    state = std::move(step.after);
    std::erase_if(refusals, [&](const Write* write) {
      const auto [last_version, last_metadata] =
          write->violated_by.value_or(std::pair<LogIndex, size_t>());
      return TimestampOf(version) >= write->start.acknowledged && version <= last_version &&
             WouldViolate(*write, last_metadata, state);
    });
  }
  if (refusals.empty()) return OkStatus();
  return Internal("conformance: the shapes have refused what conforms: ",
                  refusals.front()->Describe());
}

}  // namespace quadraft::sim::everything
