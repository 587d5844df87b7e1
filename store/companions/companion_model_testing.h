// Does to a store at random all that can happen to its companions, and compares its searches with
// brute force.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_MODEL_TESTING_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_MODEL_TESTING_H_

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "store/companions/companion_testing.h"
#include "store/index/union_view.h"

namespace quadraft::store {

class CompanionModel {
 public:
  // Returns the first violation. Every fourth seed begins with the bucketed layout.
  static Status Run(uint64_t seed, int steps) {
    CompanionModel model(seed);
    for (int step = 0; step < steps; ++step)
      QR_RETURN_IF_ERROR(Annotate(model.Step(), StrCat("seed ", seed, ", step ", step)));
    return Annotate(model.Finish(), StrCat("seed ", seed, ", at the end"));
  }

 private:
  static constexpr uint64_t kSubjects = 40, kAmpleBytes = uint64_t{1} << 40;
  static constexpr size_t kShardsMax = 3;

  struct Shard {
    GroupId group;
    BucketRange buckets;
    // Views are right from this timestamp on.
    uint64_t valid_from = 0;
    TestLog log;
  };

  explicit CompanionModel(uint64_t seed)
      : random_(seed, "companion-model"),
        machine_(seed % 4 == 3 ? Layout::kBucketed : Layout::kDense,
                 seed % 2 == 1 ? UINT32_MAX : 3) {
    shards_.push_back({GroupId(next_group_++), kAllBuckets, 0, {}});
    StateOf(shards_.front());
    ChooseIndexers();
  }

  Status Step() {
    const size_t i = random_.Below(shards_.size());
    const uint64_t dice = random_.Below(100);
    if (dice < 34) return Write(shards_[i]);
    if (dice < 35) return ClearGraphs(shards_[i]);
    if (dice < 41) return Cut(i);
    if (dice < 43) return RemoveRetiredGroups();
    if (dice < 48) return Crash();
    if (dice < 50) return FailSomeCalls();
    if (dice < 53) return Maintain();
    if (dice < 55) return SendSnapshotOf(shards_[i]);
    if (dice < 56) return Settle();
    if (dice < 59) {
      ChooseIndexers();
    } else if (dice < 63) {
      machine_.SetFreeBytes(random_.OneIn(3) ? random_.Below(3 * kReserveBytesMax) : kAmpleBytes);
    } else if (dice < 65) {
      machine_.RunFor(milliseconds(random_.Below(1500)));
    } else if (dice < 85) {
      machine_.RunEvents(random_.Below(300));
    }
    return dice % 2 == 0 ? Search() : OkStatus();
  }

  Status Finish() {
    QR_RETURN_IF_ERROR(Settle());
    QR_RETURN_IF_ERROR(Search());
    if (random_.OneIn(2)) {
      chosen_.clear();
    } else {
      shards_.clear();
    }
    QR_RETURN_IF_ERROR(Settle());
    return machine_.Stored(kCompanionHeadKind).empty() ? OkStatus() : Internal("a head is left");
  }

  GraphState& StateOf(const Shard& shard) { return machine_.Of(shard.group); }
  uint64_t now() const { return versions_.size() - 1; }

  void GiveRoom() {
    machine_.SetFreeBytes(kAmpleBytes);
    while (machine_.kv->waits_for_space() && machine_.env.RunOne()) {
    }
  }

  void ChooseIndexers() {
    chosen_.clear();
    for (const auto& indexer : all_) {
      if (random_.OneIn(2)) chosen_.push_back(indexer);
    }
    machine_.Index(chosen_);
  }

  // A word that begins with "u" is in one literal only.
  Quad Draw() {
    Quad quad = RandomQuad(random_, kSubjects);
    if (random_.OneIn(4)) return quad;
    std::string text = random_.OneIn(2) ? StrCat("u", next_word_++) : "";
    for (uint64_t words = random_.Below(random_.OneIn(8) ? 40 : 6); words > 0; --words)
      text += StrCat(" w", random_.Below(1 + random_.Below(30)));
    quad.object = Term::Literal(text);
    if (random_.OneIn(20)) quad.graph = rdf::InternalGraph("saga");
    return quad;
  }

  Status Propose(Shard& shard, std::string payload) {
    shard.log.Add(std::move(payload));
    return ApplyInTurn(StateOf(shard), shard.log.entries.back());
  }

  Status Write(Shard& shard) {
    std::vector<Quad> drawn(random_.Below(30));
    for (Quad& quad : drawn) quad = Draw();
    txn::WriteSet writes{.inserts = ListOfQuads(QuadsOfBuckets(drawn, shard.buckets))};
    QuadSet next = versions_.back();
    for (const Quad& quad : QuadsOfBuckets(next, shard.buckets)) {
      if (!random_.OneIn(12)) continue;
      writes.deletes.push_back(quad);
      next.erase(quad);
    }
    next.insert(writes.inserts.begin(), writes.inserts.end());
    versions_.push_back(std::move(next));
    return Propose(shard, WritesAt(now(), writes));
  }

  Status ClearGraphs(Shard& shard) {
    QuadSet next = versions_.back();
    for (const Quad& quad : UserQuadsOf(QuadsOfBuckets(next, shard.buckets))) next.erase(quad);
    versions_.push_back(std::move(next));
    return Propose(shard, ClearAt(now(), kDropAll));
  }

  // Splits a shard, or merges it with the next one. Complete indexes must stay complete.
  Status Cut(size_t i) {
    const bool merges = i + 1 < shards_.size() && random_.OneIn(2);
    if (!merges && shards_.size() == kShardsMax) return OkStatus();
    const auto begin = shards_.begin() + static_cast<ptrdiff_t>(i), end = begin + (merges ? 2 : 1);
    const BucketRange all{begin->buckets.begin, (end - 1)->buckets.end};
    const uint32_t middle = (all.begin + all.end) / 2;
    GiveRoom();
    std::vector<CutSource> sources;
    for (auto shard = begin; shard != end; ++shard) {
      QR_RETURN_IF_ERROR(
          Propose(*shard, machine_.FreezeOf(shard->group, next_group_, merges ? 0 : middle)));
      QR_RETURN_IF_ERROR(StateOf(*shard).MakeDurable(shard->log.last()));
      sources.push_back({&StateOf(*shard), shard->buckets});
    }
    const bool settled = random_.OneIn(3);
    if (settled) QR_RETURN_IF_ERROR(Settle());
    std::vector<CutTarget> targets = {
        {GroupId(next_group_++), {all.begin, merges ? all.end : middle}}};
    if (!merges) targets.push_back({GroupId(next_group_++), {middle, all.end}});
    QR_RETURN_IF_ERROR(machine_.Cut(sources, targets));
    const uint64_t valid_from = std::max(begin->valid_from, (end - 1)->valid_from);
    auto at = shards_.erase(begin, end);
    for (const CutTarget& target : targets) {
      at = shards_.insert(at, {target.group, target.buckets, valid_from, {}});
      (at++)->log.Add("");
    }
    if (!settled) return OkStatus();
    QR_RETURN_IF_ERROR(RemoveRetiredGroups());
    machine_.RunFor(kShareRewriteDelay / 2);
    for (const auto& indexer : chosen_) {
      const CompanionProgress progress = machine_.keeper().ProgressOf(indexer->fingerprint());
      if (progress.rows_covered != progress.rows) return Internal("a cut has lost a companion");
    }
    return Search();
  }

  Status RemoveRetiredGroups() {
    std::vector<GroupId> retired;
    for (const auto& [group, state] : machine_.others) {
      if (std::ranges::find(shards_, group, &Shard::group) == shards_.end())
        retired.push_back(group);
    }
    for (const GroupId group : retired) QR_RETURN_IF_ERROR(machine_.Remove(group));
    return OkStatus();
  }

  // The node may take a while to name its indexers.
  Status Recover() {
    for (Shard& shard : shards_) QR_RETURN_IF_ERROR(shard.log.ApplyTo(StateOf(shard)).status());
    if (random_.OneIn(2)) machine_.RunEvents(random_.Below(300));
    QR_RETURN_IF_ERROR(Search());
    machine_.Index(chosen_);
    return OkStatus();
  }

  Status CutPower() {
    old_view_.reset();
    machine_.SetFreeBytes(kAmpleBytes);
    machine_.Crash(random_);
    return Recover();
  }

  Status Crash() {
    machine_.RunEvents(random_.Below(100));
    if (random_.OneIn(2)) machine_.kv->Sync().IgnoreError();
    return CutPower();
  }

  // A search may fail while the disk does, but it must not be wrong.
  Status FailSomeCalls() {
    MemoryDisk& disk = machine_.env.memory_disk();
    random_.OneIn(2) ? disk.FailOnly(1 + random_.Below(30)) : disk.FailFrom(1 + random_.Below(30));
    machine_.RunEvents(random_.Below(300));
    if (const Status searched = Search(); absl::IsInternal(searched)) return searched;
    return CutPower();
  }

  Status Maintain() {
    old_view_.reset();
    GiveRoom();
    if (machine_.state->layout() == Layout::kBucketed) {
      if (!random_.OneIn(2)) return OkStatus();
      QR_RETURN_IF_ERROR(machine_.Convert());
      return Recover();
    }
    if (random_.OneIn(3)) {
      machine_.CollectTerms();
      return OkStatus();
    }
    QR_RETURN_IF_ERROR(RemoveRetiredGroups());
    QR_RETURN_IF_ERROR(machine_.Erase());
    std::set<std::string> words = machine_.StoredWords();
    for (const Quad& quad : UserQuadsOf(versions_.back()))
      words.erase(quad.object.value.substr(0, quad.object.value.find(' ')));
    const auto left = words.lower_bound("u");
    if (left != words.end() && left->starts_with('u')) return Internal(*left, " is not erased");
    return Search();
  }

  Status SendSnapshotOf(const Shard& shard) {
    if (shard.log.entries.empty()) return OkStatus();
    CompanionMachine other;
    GraphState& receiver = other.Of(shard.group);
    const bool indexes_early = random_.OneIn(2);
    if (indexes_early) other.Index({all_.front()});
    size_t sent = 0;
    for (bool installed = false; !installed; other.RunEvents(random_.Below(50))) {
      QR_ASSIGN_OR_RETURN(installed, SendSnapshot(StateOf(shard), receiver, &sent,
                                                  sent == 0 ? 1 + random_.Below(2000) : SIZE_MAX));
    }
    if (!indexes_early) {
      if (!other.Stored(kCompanionHeadKind).empty()) return Internal("a companion has travelled");
      other.Index({all_.front()});
    }
    QR_RETURN_IF_ERROR(other.Settle({all_.front()}));
    return CompareWithBruteForce(*receiver.LatestView(), *all_.front(),
                                 QuadsOfBuckets(versions_.back(), shard.buckets));
  }

  Status Settle() {
    old_view_.reset();
    GiveRoom();
    machine_.Index(chosen_);
    QR_RETURN_IF_ERROR(RemoveRetiredGroups());
    return machine_.Settle(chosen_);
  }

  // Searches all shards now, one of them in the past, and a view that was taken earlier.
  Status Search() {
    const WordIndexer& indexer = *all_[random_.Below(all_.size())];
    std::vector<UnionView::Part> parts;
    parts.reserve(shards_.size());
    for (const Shard& shard : shards_)
      parts.push_back({StateOf(shard).LatestView(), shard.buckets.begin});
    const auto view = std::make_shared<UnionView>(std::move(parts), Timestamp(now()));
    QR_RETURN_IF_ERROR(CompareWithBruteForce(*view, indexer, versions_.back()));
    if (old_view_ != nullptr) {
      QR_RETURN_IF_ERROR(
          CompareWithBruteForce(*old_view_, indexer, versions_[old_view_->timestamp().value()]));
    }
    if (random_.OneIn(4)) old_view_ = random_.OneIn(2) ? view : nullptr;
    const Shard& shard = shards_[random_.Below(shards_.size())];
    const uint64_t at = shard.valid_from + random_.Below(now() - shard.valid_from + 1);
    const auto past = StateOf(shard).ViewAt(Timestamp(at));
    if (!past.ok()) return OkStatus();
    const std::string word = StrCat("w", random_.Below(30));
    search::KeyRange range =
        random_.OneIn(2) ? search::KeyRange::Only(word) : search::KeyRange::WithPrefix(word);
    if (indexer.regroups()) range = {};
    return CompareWithBruteForce(**past, indexer, QuadsOfBuckets(versions_[at], shard.buckets),
                                 range);
  }

  const std::vector<std::shared_ptr<const WordIndexer>> all_ = {
      std::make_shared<WordIndexer>(std::vector<std::string>()),
      std::make_shared<WordIndexer>(std::vector{PredicateIri(0), PredicateIri(2), PredicateIri(9)}),
      std::make_shared<WordIndexer>(std::vector{PredicateIri(1)}, "new-"),
      std::make_shared<GroupingIndexer>()};
  Random random_;
  CompanionMachine machine_;
  Indexers chosen_;
  // The quads of all shards together, by timestamp.
  std::vector<QuadSet> versions_ = {{}};
  // They are in the order of their ranges.
  std::vector<Shard> shards_;
  std::shared_ptr<const ReadView> old_view_;
  uint64_t next_group_ = 3, next_word_ = 0;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_MODEL_TESTING_H_
