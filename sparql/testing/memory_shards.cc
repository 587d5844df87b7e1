#include "sparql/testing/memory_shards.h"

#include <algorithm>
#include <set>

#include "sparql/gather/id_patterns.h"
#include "sparql/gather/shard_link.h"
#include "sparql/testing/memory_view.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sparql {
namespace {

using SubjectsAndPredicates = std::set<std::pair<TermId, TermId>>;

// Drops the rows that belong to other shards.
class OwnRowsScan : public store::QuadScan {
 public:
  OwnRowsScan(const store::ReadView& all, const store::ScanSpec& spec,
              const SubjectsAndPredicates* own)
      : all_(all.Scan(spec)), spec_(spec), own_(own) {}

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, all_->Next(batch));
      size_t kept = 0;
      for (size_t row = 0; row < rows; ++row) {
        IdQuad quad = PatternOfScan(spec_);
        for (size_t i = spec_.prefix.size(); i < quad.size(); ++i)
          quad[PositionOfColumn(spec_.permutation, i)] =
              batch->columns[i - spec_.prefix.size()][row];
        if (!own_->contains({quad[kSubjectAt], quad[kPredicateAt]})) continue;
        for (auto& column : batch->columns) column[kept] = column[row];
        ++kept;
      }
      for (auto& column : batch->columns) column.resize(kept);
      if (rows == 0 || kept > 0) return kept;
    }
  }
  Status SeekTo(const std::vector<TermId>& key) override { return all_->SeekTo(key); }

 private:
  const std::unique_ptr<store::QuadScan> all_;
  const store::ScanSpec spec_;
  const SubjectsAndPredicates* const own_;
};

rdf::Term Salted(rdf::Term term, const std::string& salt) {
  if (term.is_iri() || term.is_blank()) term.value += salt;
  return term;
}

std::shared_ptr<const MemoryView> SaltedView(std::vector<rdf::Quad> quads,
                                             const std::string& salt) {
  for (rdf::Quad& quad : quads) {
    for (rdf::Term* const term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
      *term = Salted(std::move(*term), salt);
    }
  }
  return MemoryView::Of(std::move(quads));
}

// One shard's part of a view. The view's names end in a salt, which gives them other ids.
class ReplicaView : public store::RowScanView {
 public:
  // `all` has the quads of `parts` shards, and `own` are those of this one.
  ReplicaView(std::shared_ptr<const MemoryView> all, size_t parts, std::string salt,
              const std::vector<rdf::Quad>& own)
      : RowScanView(std::move(all)), parts_(parts), salt_(std::move(salt)) {
    const auto id_of = [this](const rdf::Term& term) {
      return base()->Find(Salted(term, salt_))->value_or(TermId());
    };
    for (const rdf::Quad& quad : own) own_.emplace(id_of(quad.subject), id_of(quad.predicate));
  }

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return parts_ == 1 ? base()->Scan(spec) : std::make_unique<OwnRowsScan>(*base(), spec, &own_);
  }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    QR_ASSIGN_OR_RETURN(const uint64_t rows, base()->EstimateRows(spec));
    return PatternOfScan(spec)[kSubjectAt] != store::kNoTerm ? rows : rows / parts_;
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return base()->Find(Salted(term, salt_));
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    QR_ASSIGN_OR_RETURN(rdf::Term term, base()->Lookup(id));
    if (term.is_iri() || term.is_blank()) term.value.resize(term.value.size() - salt_.size());
    return term;
  }
  // The defaults of these two call Lookup, which removes the salt.
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    return ReadView::LookupAll(ids, out);  // NOLINT(bugprone-parent-virtual-call)
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    return ReadView::BucketOfSubject(id);  // NOLINT(bugprone-parent-virtual-call)
  }
  // The base would not recognize a salted rdf:type.
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId) const override {
    return std::shared_ptr<const store::CharacteristicSets>();
  }

 private:
  const size_t parts_;
  const std::string salt_;
  SubjectsAndPredicates own_;
};

}  // namespace

MemoryShards::MemoryShards(const std::vector<rdf::Quad>& quads, const ShardLayout& layout)
    : layout_(layout), random_(layout.seed, "shards"), shards_(layout.shards) {
  std::vector<std::vector<rdf::Quad>> parts(layout.shards);
  std::vector<rdf::Quad> local;
  for (const rdf::Quad& quad : quads) {
    const size_t shard =
        MemoryShards::ShardOfBucket(layout.partitioner.BucketOf(quad.subject, quad.predicate));
    parts[shard].push_back(quad);
    shards_[shard].version.Add(rdf::QuadFingerprint(quad));
    if (shard < layout.local) local.push_back(quad);
  }
  const auto shared = MemoryView::Of(std::move(local));
  for (size_t i = 0; i < layout.shards; ++i) {
    if (i < layout.local) {
      shards_[i].local = std::make_shared<ReplicaView>(shared, layout.local, "", parts[i]);
      continue;
    }
    for (int replica = 0; replica < (layout.fails_one_in == 0 ? 1 : 2); ++replica) {
      const std::string salt = StrCat("#", i, ".", replica);
      shards_[i].replicas.push_back(
          std::make_shared<ReplicaView>(SaltedView(parts[i], salt), 1, salt, parts[i]));
    }
  }
}

void MemoryShards::Ask(size_t number, std::string question, Done done) {
  Shard& shard = shards_[number];
  QR_CHECK(shard.local == nullptr && !shard.asked) << "shard " << number << " must not be asked";
  if (broken_ && broken_->ok()) return;
  if (shard.reader != nullptr && Fails() && failovers_ < failovers_max_) {
    std::reverse(shard.replicas.begin(), shard.replicas.end());
    shard.reader = nullptr;
    ++failovers_;
  }
  if (shard.reader == nullptr) {
    shard.reader = std::make_unique<ShardReader>(shard.replicas[0], random_.Next(),
                                                 layout_.rows_per_answer, shard.version);
  }
  if (Fails()) shard.reader->Answer(question).IgnoreError();
  StatusOr<std::string> page = broken_ ? *broken_ : shard.reader->Answer(question);
  shard.asked = true;
  executor_.RunAfter(microseconds(random_.Between(100, 900)),
                     [&shard, page = std::move(page), done = std::move(done)]() mutable {
                       shard.asked = false;
                       done(std::move(page));
                     });
}

GatherOptions MemoryShards::Options(QueryLimits limits) {
  return {.executor = &executor_,
          .shards = shared_from_this(),
          .limits = std::move(limits),
          .report = [this](const GatherCounts& more) {
            counts_.quads += more.quads;
            counts_.bytes += more.bytes;
            counts_.rounds += more.rounds;
            counts_.rows += more.rows;
            counts_.sent_bytes += more.sent_bytes;
            counts_.units += more.units;
            counts_.restarts += more.restarts;
          }};
}

StatusOr<std::string> MemoryShards::Answer(Query query, GatherOptions options, ResultFormat format,
                                           std::optional<ExplainForm> explain) {
  failovers_max_ = failovers_ + kRestartsMax;
  QR_ASSIGN_OR_RETURN(
      const auto running,
      StartGathered(std::move(query), std::make_shared<Gatherer>(std::move(options)), format,
                    explain));
  std::string text;
  do {
    QR_RETURN_IF_ERROR(Await(running->Fill()));
    QR_ASSIGN_OR_RETURN(const std::string piece, running->NextPiece(16u << 10));
    text += piece;
  } while (!running->done());
  return text;
}

}  // namespace quadraft::sparql
