#include "sim/sites/site_life.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/bytes.h"
#include "core/merge/dot.h"
#include "core/rdf/internal_graph.h"

namespace quadraft::sim::sites {
namespace {

uint64_t LeadingNumber(std::string_view text, int base) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
  return number;
}

// A repeated update inserts no quad, but it does insert a dot.
std::optional<size_t> UpdateIn(const History::Entry& entry) {
  for (const rdf::Quad& quad : entry.internal_inserted) {
    if (quad.predicate.value == kNumberPredicate) return LeadingNumber(quad.object.value, 10);
  }
  return std::nullopt;
}

bool IsInErasureList(const rdf::Quad& quad) { return quad.graph == rdf::InternalGraph("erasures"); }

int64_t CountOrdinary(const std::vector<rdf::Quad>& quads) {
  return std::ranges::count_if(
      quads, [](const rdf::Quad& quad) { return quad.predicate.value == "urn:n"; });
}

// This restates the format of node/merge/site_store.h and core/merge/version_vector.h.
StatusOr<StoredVector> VectorIn(const rdf::Term& literal) {
  std::string bytes;
  bool whole = absl::Base64Unescape(literal.value, &bytes);
  std::string_view rest = bytes;
  uint64_t unused = 0, leaf = 0, count = 0, site = 0;
  whole = whole && GetVarint(&rest, &unused);
  StoredVector vector;
  while (whole && !rest.empty()) {
    whole = GetVarint(&rest, &leaf) && GetVarint(&rest, &count);
    for (VectorEntries& entries = vector[static_cast<uint32_t>(leaf)]; whole && count > 0;
         --count) {
      whole = GetFixed(&rest, &site) && GetVarint(&rest, &entries[site]) &&
              GetVarint(&rest, &unused) && GetFixed(&rest, &unused);
    }
  }
  if (whole && vector.contains(0)) return vector;
  return Internal("convergence: a stored vector is malformed");
}

}  // namespace

void SiteLife::Begin(const World& world) {
  begun = world.now();
  first_quads = history->WholeDataAt(history->commit()).Quads();
  history->Watch([this, &world](LogIndex version) {
    commits[version] = world.now();
    const History::Entry& entry = history->at(version);
    if (UpdateIn(entry) || std::ranges::any_of(entry.internal_inserted, IsInErasureList)) ++updates;
  });
}

Status CheckUpdates(const SiteLives& lives, const std::vector<Update>& updates) {
  std::set<size_t> committed;
  for (const auto& life : lives) {
    int64_t ordinary = CountOrdinary(life->first_quads);
    for (const auto& [version, time] : life->commits) {
      const History::Entry& entry = life->history->at(version);
      ordinary += CountOrdinary(entry.inserted) - CountOrdinary(entry.erased);
      if (!entry.marks.empty() && ordinary != 0)
        return Internal("mergeable updates: DROP ALL leaves ordinary quads: ", life->label);
      const std::optional<size_t> number = UpdateIn(entry);
      if (!number) continue;
      if (!committed.insert(*number).second)
        return Internal("mergeable updates: one is done twice: update ", *number);
      if (updates.at(*number).kind == Update::Kind::kMixed)
        return Internal("mergeable updates: one also writes an ordinary graph: update ", *number);
      if (updates[*number].outcome == Update::Outcome::kRefused)
        return Internal("mergeable updates: a refused one is done: update ", *number);
    }
  }
  for (size_t number = 0; number < updates.size(); ++number) {
    const Update& update = updates[number];
    if (update.outcome == Update::Outcome::kDone && !update.edits.empty() &&
        !committed.contains(number))
      return Internal("mergeable updates: an acknowledged one is not done: update ", number);
  }
  return OkStatus();
}

// Replays the transactions of one life.
class GraphCopies::Reader {
 public:
  Reader(const SiteLife& life, const std::string& graph, GraphCopies* out)
      : life_(life),
        graph_(graph),
        dots_(merge::DotFamilyOf(graph)),
        own_graph_(rdf::InternalGraph(StrCat("merge/", merge::GraphIdOf(graph))).value),
        out_(*out) {}

  Status Read(const std::vector<Update>& updates) {
    state_.committed = life_.begun.value_or(Duration(0));
    if (life_.descent != Descent::kEmpty) QR_RETURN_IF_ERROR(ReadFirstQuads());
    for (const auto& [version, time] : life_.commits) {
      const History::Entry& entry = life_.history->at(version);
      state_.timestamp = ShardHistory::TimestampOf(version).value();
      state_.committed = time;
      state_.edits.clear();
      state_.erasure_arrived.reset();
      if (const std::optional<size_t> number = UpdateIn(entry)) {
        state_.sent = updates[*number].sent;
        std::ranges::copy_if(updates[*number].edits, std::back_inserter(state_.edits),
                             [this](const Edit& edit) { return edit.graph == graph_; });
      }
      QR_RETURN_IF_ERROR(ReadTransaction(entry));
    }
    return OkStatus();
  }

 private:
  // What one transaction has changed of this graph.
  struct Changes {
    bool added = false, removed = false, merged = false, created = false, erased = false;
    // The erasure list of a site that did not begin empty has a new entry.
    bool listed = false;
  };

  Status ReadFirstQuads() {
    const std::optional<CopyPosition> origin = out_.At(life_.origin);
    if (!origin) return OkStatus();
    const std::set<uint64_t> earlier_names = out_.names_;
    for (const rdf::Quad& quad : life_.first_quads) QR_RETURN_IF_ERROR(Change(quad, true));
    BeginCopy();
    CopyHistory &copy = out_.copies_.back(), &parent = out_.copies_[origin->copy];
    copy.descent = life_.descent;
    copy.origin = origin;
    if (copy.descent == Descent::kTwin) parent.twinned = life_.origin.time;
    // A restored site may have drawn its new name already.
    name_ = parent.name;
    for (const auto& [name, vector] : vectors_) {
      if (!earlier_names.contains(name)) name_ = name;
    }
    renamed_ = name_ != parent.name;
    AddState();
    return OkStatus();
  }

  Status ReadTransaction(const History::Entry& entry) {
    changes_ = {};
    for (const auto* const quads : {&entry.erased, &entry.internal_erased}) {
      for (const rdf::Quad& quad : *quads) QR_RETURN_IF_ERROR(Change(quad, false));
    }
    for (const auto* const quads : {&entry.inserted, &entry.internal_inserted}) {
      for (const rdf::Quad& quad : *quads) QR_RETURN_IF_ERROR(Change(quad, true));
    }
    // After a restore or a recovery, a site repeats the erasures that were not finished.
    changes_.erased |= changes_.listed && changes_.removed;
    if (has_copy_ && changes_.erased) state_.edits = {{Edit::Kind::kErase, graph_}};
    const bool written = changes_.added || changes_.merged || !state_.edits.empty();
    if (changes_.created) BeginCopy();
    // An update that deletes nothing may commit while the site has no copy.
    if (!has_copy_ && (changes_.added || changes_.merged)) {
      return Internal("convergence: a site has removed its copy and goes on: ", life_.label,
                      " writes <", graph_, "> at timestamp ", state_.timestamp);
    }
    if (has_copy_ && changes_.removed && !written) {
      out_.owners_.back().end = state_;
      has_copy_ = false;
    }
    if (has_copy_ && (written || changes_.created)) AddState();
    return OkStatus();
  }

  void BeginCopy() {
    if (has_copy_) out_.owners_.back().end = state_;
    out_.copies_.push_back({.label = life_.label, .wall_start_us = life_.wall_start_us});
    out_.owners_.push_back({&life_});
    has_copy_ = true;
  }

  void AddState() {
    const auto vector = vectors_.find(name_);
    state_.vector = vector == vectors_.end() ? CopyState().vector : vector->second;
    out_.copies_.back().name = name_;
    out_.copies_.back().states.push_back(state_);
  }

  template <typename T>
  void Toggle(const T& element, bool added, std::set<T>* set) {
    (added ? changes_.added : changes_.removed) = true;
    if (added) set->insert(element);
    if (!added) set->erase(element);
  }

  Status Change(const rdf::Quad& quad, bool added) {
    if (quad.graph.value == graph_) {
      QR_ASSIGN_OR_RETURN(const Fact fact, FactOf(quad));
      Toggle(fact, added, &state_.shown);
    } else if (rdf::IsInFamily(quad.graph, dots_)) {
      QR_ASSIGN_OR_RETURN(const Fact fact, FactOf(quad));
      QR_ASSIGN_OR_RETURN(const merge::Dot dot, merge::DotOf(quad, dots_));
      Toggle({fact, dot.site, dot.at.value(), dot.wall_us}, added, &state_.dots);
      // Two nodes may each propose a name for a restored site, and its writes show which one won.
      if (added && !state_.edits.empty()) name_ = dot.site;
    } else if (quad.subject.value == own_graph_) {
      // This is the quad of creation.
      (added ? changes_.created : changes_.removed) = true;
      if (added) name_ = LeadingNumber(quad.object.value, 16);
    } else if (added && quad.graph.value == own_graph_ && quad.subject.value.ends_with("/vector")) {
      return ReadVector(quad);
    } else if (added && quad.predicate.value == own_graph_ + "/erasures/pending") {
      arrivals_[quad.subject.value] = state_.timestamp;
    } else if (added && quad.predicate.value == own_graph_ + "/erasures/performed") {
      state_.erasures.insert(quad.subject.value);
      if (auto arrival = arrivals_.extract(quad.subject.value))
        state_.erasure_arrived = std::max(arrival.mapped(), state_.erasure_arrived.value_or(0));
      changes_.erased = true;
    } else if (added && IsInErasureList(quad)) {
      changes_.listed = life_.descent != Descent::kEmpty;
    }
    return OkStatus();
  }

  Status ReadVector(const rdf::Quad& quad) {
    const std::string_view subject = quad.subject.value;
    const uint64_t name = LeadingNumber(subject.substr(subject.find('/') + 1), 16);
    const bool proposed = name != name_ && !vectors_.contains(name);
    out_.names_.insert(name);
    QR_ASSIGN_OR_RETURN(vectors_[name], VectorIn(quad.object));
    // A second node may store its proposal long after the site has begun to use the first name.
    if (proposed && std::exchange(renamed_, true)) return OkStatus();
    name_ = name;
    changes_.merged = true;
    return OkStatus();
  }

  const SiteLife& life_;
  const std::string& graph_;
  const rdf::Term dots_;
  // This names the graph with the vector and the tags, and is the subject of the quad of creation.
  const std::string own_graph_;
  GraphCopies& out_;
  CopyState state_;
  uint64_t name_ = 0;
  // A node has proposed a new name for this restored site.
  bool renamed_ = false;
  // This has the last vector that each name has stored.
  std::map<uint64_t, StoredVector> vectors_;
  // This has the timestamp at which each pending erasure was stored.
  std::map<std::string, uint64_t> arrivals_;
  bool has_copy_ = false;
  Changes changes_;
};

StatusOr<GraphCopies> GraphCopies::Read(const SiteLives& lives, const std::vector<Update>& updates,
                                        const std::string& graph) {
  GraphCopies copies;
  for (const auto& life : lives) {
    if (life->begun) QR_RETURN_IF_ERROR(Reader(*life, graph, &copies).Read(updates));
  }
  return copies;
}

std::optional<CopyPosition> GraphCopies::At(const LifeMoment& moment) const {
  const auto is_before = [&moment](const CopyState& state) {
    return state.timestamp <= moment.timestamp && state.committed <= moment.time;
  };
  std::optional<CopyPosition> last;
  for (size_t copy = 0; copy < copies_.size(); ++copy) {
    if (owners_[copy].life != moment.life) continue;
    for (size_t state = 0; state < copies_[copy].states.size(); ++state) {
      if (is_before(copies_[copy].states[state])) last = {copy, state};
    }
    const std::optional<CopyState>& end = owners_[copy].end;
    if (end && is_before(*end)) last.reset();
  }
  return last;
}

}  // namespace quadraft::sim::sites
