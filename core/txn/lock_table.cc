#include "core/txn/lock_table.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/txn/lock_hash.h"

namespace quadraft::txn {
namespace {

constexpr int kGraph = 3;  // Its position in a quad.
constexpr uint8_t kAllConstant = 15;

class TermHasher {
 public:
  uint64_t operator()(const rdf::Term& term) {
    bytes_.clear();
    rdf::AppendTerm(&bytes_, term);
    return LockHashOf(bytes_);
  }

 private:
  std::string bytes_;
};

uint64_t DefaultGraphHash() {
  static const uint64_t hash = TermHasher()(rdf::Term::DefaultGraph());
  return hash;
}

// The key of a pattern, or of what a quad has where such a pattern has constants.
uint64_t Key(uint8_t shape, const Footprint::Terms& terms) {
  uint64_t key = shape + 1 + (IsInternalLockHash(terms[kGraph]) ? kAllConstant + 1 : 0);
  for (int i = 0; i < 4; ++i) {
    if ((shape >> i & 1) == 0) continue;
    key = (key ^ terms[i]) * 0x9e3779b97f4a7c15;
    key ^= key >> 32;
  }
  return key;
}

bool Touches(const Footprint::Clear& clear, const Footprint::Pattern& pattern) {
  return (pattern.constants >> kGraph & 1) == 0 || clear.Empties(pattern.terms[kGraph]);
}

bool Touches(const BulkWrites& bulk, const Footprint& reader) {
  return std::any_of(reader.reads.begin(), reader.reads.end(), [&](const Footprint::Pattern& read) {
    return bulk.MayMatch(read.constants, read.terms);
  });
}

bool WritesAny(const BulkWrites& bulk, const std::vector<Footprint::Terms>& quads) {
  return std::any_of(quads.begin(), quads.end(),
                     [&](const Footprint::Terms& quad) { return bulk.Has(quad); });
}

// Compares everything but the two lists `writes`, which the index does.
bool ShareABulkQuad(const Footprint& a, const Footprint& b) {
  if (a.bulk != nullptr && WritesAny(*a.bulk, b.writes)) return true;
  if (b.bulk == nullptr) return false;
  return WritesAny(*b.bulk, a.writes) || (a.bulk != nullptr && a.bulk->SharesAQuadWith(*b.bulk));
}

bool Touches(const Footprint::Clear& clear, const Footprint& writer) {
  if (writer.bulk != nullptr) {
    for (const uint64_t graph : writer.bulk->graphs()) {
      if (clear.Empties(graph)) return true;
    }
  }
  return std::any_of(writer.writes.begin(), writer.writes.end(),
                     [&](const Footprint::Terms& quad) { return clear.Empties(quad[kGraph]); });
}

// Both empty one graph at least.
bool Overlap(const Footprint::Clear& a, const Footprint::Clear& b) {
  if (a.target == GraphClear::Target::kGraph) return b.Empties(a.graph);
  return b.target != GraphClear::Target::kGraph || a.Empties(b.graph);
}

}  // namespace

bool Footprint::Clear::Empties(uint64_t name) const {
  if (IsInternalLockHash(name)) return false;
  if (target == GraphClear::Target::kAll) return true;
  return target == GraphClear::Target::kNamed ? name != DefaultGraphHash() : name == graph;
}

void Footprint::AddWrites(const WriteSet& set) {
  TermHasher hash;
  writes.reserve(writes.size() + set.deletes.size() + set.inserts.size());
  for (const auto* quads : {&set.deletes, &set.inserts}) {
    for (const rdf::Quad& quad : *quads)
      writes.push_back(
          {hash(quad.subject), hash(quad.predicate), hash(quad.object), hash(quad.graph)});
  }
}

void Footprint::AddReads(const std::vector<ReadPattern>& patterns) {
  TermHasher hash;
  for (const ReadPattern& pattern : patterns) {
    Pattern& read = reads.emplace_back();
    const std::optional<rdf::Term>* const positions[] = {&pattern.subject, &pattern.predicate,
                                                         &pattern.object, &pattern.graph};
    for (int i = 0; i < 4; ++i) {
      if (!*positions[i]) continue;
      read.constants |= 1 << i;
      read.terms[i] = hash(**positions[i]);
    }
  }
}

void Footprint::AddReadOfEverything() {
  reads.emplace_back();
  reads.emplace_back().terms[kGraph] = kInternalLockBit;
}

void Footprint::SetClear(const GraphClear& emptied) {
  clear = Clear{.target = emptied.target};
  if (emptied.target == GraphClear::Target::kGraph) clear->graph = TermHasher()(emptied.graph);
}

Status Footprint::AddEncodedWrites(std::string_view encoded) {
  if (IsClear(encoded)) {
    std::string_view rest;
    QR_ASSIGN_OR_RETURN(const GraphClear emptied, DecodeClear(encoded, &rest));
    SetClear(emptied);
    encoded = rest;
    if (encoded.empty()) return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const WriteSetParts parts, ParseWriteSet(encoded));
  std::vector<uint64_t> terms;
  terms.reserve(parts.terms.size());
  for (const std::string_view term : parts.terms) terms.push_back(LockHashOf(term));
  writes.reserve(writes.size() + parts.deletes.size() + parts.inserts.size());
  for (const auto* quads : {&parts.deletes, &parts.inserts}) {
    for (const WriteSetParts::Numbers& quad : *quads)
      writes.push_back({terms[quad[0]], terms[quad[1]], terms[quad[2]], terms[quad[3]]});
  }
  return OkStatus();
}

void LockTable::Add(Index* index, uint64_t key, Holder holder) {
  Holders& holders = (*index)[key];
  if (holders.empty() || holders.back() != holder) holders.push_back(holder);
}

void LockTable::Remove(Index* index, uint64_t key, Holder holder) {
  const auto found = index->find(key);
  if (found == index->end()) return;
  Holders& holders = found->second;
  holders.erase(std::remove(holders.begin(), holders.end(), holder), holders.end());
  if (holders.empty()) index->erase(found);
}

void LockTable::Take(const Index& index, uint64_t key, Counts counts,
                     std::optional<Holder>* lowest) {
  const auto found = index.find(key);
  if (found == index.end()) return;
  for (const Holder holder : found->second) {
    if ((!*lowest || holder < **lowest) && counts(holder)) *lowest = holder;
  }
}

void LockTable::TakeFirst(const std::set<Holder>& holders,
                          absl::FunctionRef<bool(const Footprint&)> touches, Counts counts,
                          std::optional<Holder>* lowest) const {
  for (const Holder holder : holders) {
    if (*lowest && holder >= **lowest) return;
    if (counts(holder) && touches(*held_.at(holder))) *lowest = holder;
  }
}

void LockTable::Hold(Holder holder, std::shared_ptr<const Footprint> footprint) {
  const auto [it, fresh] = held_.emplace(holder, std::move(footprint));
  QR_CHECK(fresh) << "holder " << holder << " holds locks already";
  const Footprint& held = *it->second;
  for (uint8_t shape = 0; shape < kShapes; ++shape) {
    if (!indexed_[shape]) continue;
    for (const Footprint::Terms& quad : held.writes) Add(&writes_, Key(shape, quad), holder);
  }
  for (const Footprint::Pattern& pattern : held.reads) {
    Add(&reads_, Key(pattern.constants, pattern.terms), holder);
    ++patterns_[pattern.constants];
  }
  if (!held.writes.empty() || held.bulk != nullptr) writers_.insert(holder);
  if (held.bulk != nullptr) bulk_writers_.insert(holder);
  if (held.clear) clearing_.insert(holder);
}

void LockTable::Release(Holder holder) {
  const auto found = held_.find(holder);
  if (found == held_.end()) return;
  const Footprint& held = *found->second;
  for (const Footprint::Pattern& pattern : held.reads) {
    Remove(&reads_, Key(pattern.constants, pattern.terms), holder);
    --patterns_[pattern.constants];
  }
  const bool last = held_.size() == 1;
  for (uint8_t shape = 0; shape < kShapes && !last; ++shape) {
    if (!indexed_[shape]) continue;
    for (const Footprint::Terms& quad : held.writes) Remove(&writes_, Key(shape, quad), holder);
  }
  if (last) {  // The next ones are stored under what is asked for then.
    writes_.clear();
    indexed_.fill(false);
  }
  writers_.erase(holder);
  bulk_writers_.erase(holder);
  clearing_.erase(holder);
  held_.erase(found);
}

void LockTable::IndexWrites(uint8_t shape) const {
  if (std::exchange(indexed_[shape], true)) return;
  for (const Holder holder : writers_) {
    for (const Footprint::Terms& quad : held_.at(holder)->writes)
      Add(&writes_, Key(shape, quad), holder);
  }
}

std::optional<LockTable::Holder> LockTable::FindWriter(const Footprint& reader,
                                                       Counts counts) const {
  std::optional<Holder> lowest;
  if (held_.empty()) return lowest;
  for (const Footprint::Pattern& pattern : reader.reads) {
    IndexWrites(pattern.constants);
    Take(writes_, Key(pattern.constants, pattern.terms), counts, &lowest);
    for (const Holder holder : clearing_) {
      if ((!lowest || holder < *lowest) && Touches(*held_.at(holder)->clear, pattern) &&
          counts(holder))
        lowest = holder;
    }
  }
  const auto touches = [&](const Footprint& held) { return Touches(*held.bulk, reader); };
  TakeFirst(bulk_writers_, touches, counts, &lowest);
  return lowest;
}

std::optional<LockTable::Holder> LockTable::FindReader(const Footprint& writer,
                                                       Counts counts) const {
  std::optional<Holder> lowest;
  for (uint8_t shape = 0; shape < kShapes; ++shape) {
    if (patterns_[shape] == 0) continue;
    for (const Footprint::Terms& quad : writer.writes)
      Take(reads_, Key(shape, quad), counts, &lowest);
  }
  if (!writer.clear && (writer.bulk == nullptr || reads_.empty())) return lowest;
  const auto emptied = [&](const Footprint::Pattern& pattern) {
    return writer.clear && Touches(*writer.clear, pattern);
  };
  // Large write sets and emptied graphs are rare enough to be compared with every holder.
  for (const auto& [holder, held] : held_) {
    if (lowest && holder >= *lowest) break;
    const bool touches = std::any_of(held->reads.begin(), held->reads.end(), emptied) ||
                         (writer.bulk != nullptr && Touches(*writer.bulk, *held));
    if (touches && counts(holder)) lowest = holder;
  }
  return lowest;
}

std::optional<LockTable::Holder> LockTable::FindRival(const Footprint& writer,
                                                      Counts counts) const {
  std::optional<Holder> lowest;
  if (held_.empty()) return lowest;
  if (!writer.writes.empty()) IndexWrites(kAllConstant);
  for (const Footprint::Terms& quad : writer.writes)
    Take(writes_, Key(kAllConstant, quad), counts, &lowest);
  for (const Holder holder : clearing_) {
    const Footprint::Clear& clear = *held_.at(holder)->clear;
    const bool touches = Touches(clear, writer) || (writer.clear && Overlap(clear, *writer.clear));
    if ((!lowest || holder < *lowest) && touches && counts(holder)) lowest = holder;
  }
  const auto shares = [&](const Footprint& held) { return ShareABulkQuad(writer, held); };
  TakeFirst(writer.bulk == nullptr ? bulk_writers_ : writers_, shares, counts, &lowest);
  if (!writer.clear) return lowest;
  const auto emptied = [&](const Footprint& held) { return Touches(*writer.clear, held); };
  TakeFirst(writers_, emptied, counts, &lowest);
  return lowest;
}

std::optional<LockTable::Holder> LockTable::FindConflict(const Footprint& other,
                                                         Counts counts) const {
  std::optional<Holder> lowest;
  for (const std::optional<Holder>& found :
       {FindWriter(other, counts), FindReader(other, counts), FindRival(other, counts)}) {
    if (found && (!lowest || *found < *lowest)) lowest = found;
  }
  return lowest;
}

}  // namespace quadraft::txn
