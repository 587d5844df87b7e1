#include "sparql/testing/memory_shards.h"

#include <algorithm>
#include <set>

#include "sparql/distributed/join_protocol.h"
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
  // `all` has the quads of `parts` shards, and `own` are those of this one. With `by_column`,
  // queries are planned and estimated as for a real store, although all scans read whole rows.
  ReplicaView(std::shared_ptr<const MemoryView> all, size_t parts, std::string salt,
              const std::vector<rdf::Quad>& own, bool by_column = false)
      : RowScanView(std::move(all)), parts_(parts), salt_(std::move(salt)), by_column_(by_column) {
    const auto id_of = [this](const rdf::Term& term) {
      return base()->Find(Salted(term, salt_))->value_or(TermId());
    };
    for (const rdf::Quad& quad : own) own_.emplace(id_of(quad.subject), id_of(quad.predicate));
  }

  void CountFindsIn(uint64_t* finds) { finds_ = finds; }

  bool has_column_scans() const override { return by_column_; }
  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return parts_ == 1 ? base()->Scan(spec) : std::make_unique<OwnRowsScan>(*base(), spec, &own_);
  }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    QR_ASSIGN_OR_RETURN(const uint64_t rows, base()->EstimateRows(spec));
    return PatternOfScan(spec)[kSubjectAt] != store::kNoTerm ? rows : rows / parts_;
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    if (finds_ != nullptr) ++*finds_;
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
  const bool by_column_;
  SubjectsAndPredicates own_;
  uint64_t* finds_ = nullptr;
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
    if (layout.nodes > 0) shards_[i].quads = parts[i];
    if (i < layout.local) {
      shards_[i].local = std::make_shared<ReplicaView>(shared, layout.local, "", parts[i],
                                                       layout.estimates_values);
      continue;
    }
    for (int replica = 0; replica < (layout.fails_one_in == 0 ? 1 : 2); ++replica) {
      const std::string salt = StrCat("#", i, ".", replica);
      shards_[i].replicas.push_back(
          std::make_shared<ReplicaView>(SaltedView(parts[i], salt), 1, salt, parts[i],
                                        layout.nodes > 0 || layout.estimates_values));
    }
  }
}

void MemoryShards::Ask(size_t number, std::string question, Done done) {
  Shard& shard = shards_[number];
  QR_CHECK(shard.local == nullptr && !shard.asked) << "shard " << number << " must not be asked";
  ++questions_;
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

// Successive joins group the shards differently.
std::vector<uint64_t> MemoryShards::ChooseNodes(const std::vector<size_t>& shards, bool evenly) {
  std::vector<uint64_t> nodes(shards.size());
  for (size_t i = 0; i < shards.size() && layout_.nodes > 0; ++i) {
    const size_t shard = shards[i];
    nodes[i] = 2 + (evenly && joins_ % 2 == 1 ? shard * layout_.nodes / shards_.size()
                                              : shard % layout_.nodes);
    if (!evenly && shard < layout_.local) nodes[i] = 1;
  }
  return nodes;
}

std::shared_ptr<const store::ReadView> MemoryShards::UnionOfLocalViews(
    const std::vector<size_t>& shards) {
  return Open({.shards = shards}).view;
}

MemoryShards::OpenSite& MemoryShards::Open(const Site& site) {
  OpenSite& open = sites_[site.shards];
  if (open.view != nullptr) return open;
  std::vector<rdf::Quad> quads;
  std::optional<Hash128> version = Hash128();
  for (const size_t shard : site.shards) {
    quads.insert(quads.end(), shards_[shard].quads.begin(), shards_[shard].quads.end());
    version = AddVersion(version, shards_[shard].version);
  }
  const std::string salt = StrCat("#", sites_.size());
  const auto view =
      std::make_shared<ReplicaView>(SaltedView(quads, salt), 1, salt, quads, /*by_column=*/true);
  view->CountFindsIn(&site_finds_);
  open.view = view;
  open.reader =
      std::make_unique<ShardReader>(open.view, random_.Next(), layout_.rows_per_answer, version);
  open.dictionary = {{.incarnation = sites_.size(), .next_sequence = store::kMadeUpIdBit},
                     std::make_shared<TermTranslations>()};
  return open;
}

void MemoryShards::AskSite(const Site& site, const std::string& question, Done done) {
  if (!broken_ || !broken_->ok()) tasks_.Spawn(ServeSite(site, question, std::move(done)));
}

Task<void> MemoryShards::ServeSite(Site site, std::string question, Done done) {
  // A join has many more questions than a fragment, and most joins should finish.
  const bool fails = ++questions_ == failing_question_ || (fails_joins_ && site.join != 0) ||
                     (Fails() && (site.join == 0 || Fails()));
  co_await Sleep(executor_, microseconds(random_.Between(100, 900)));
  OpenJoin& join = joins_by_node_[site.node];
  if (fails) join = {};
  if (fails || broken_ || (IsPagesRequest(question) && join.number != site.join))
    co_return done(Unavailable("the site has failed"));
  if (site.join == 0) co_return done(Open(site).reader->Answer(question));
  if (join.number != site.join) {
    auto fetch = [this, number = site.join](uint64_t node, const std::string& request,
                                            Done fetched) {
      AskSite({.node = node, .join = number}, request, std::move(fetched));
    };
    join = {site.join, std::make_shared<JoinSite>(&executor_, Open(site).view, layout_.partitioner,
                                                  site.node, fetch, Open(site).dictionary)};
  }
  if (IsPagesRequest(question)) asked_texts_ += DecodePagesRequest(question).value().ids.size();
  const std::shared_ptr<JoinSite> server = join.site;
  StatusOr<std::string> answer;
  for (int times = Fails() ? 2 : 1; times > 0; --times) {
    auto task = IsPagesRequest(question) ? server->ReadPages(question)
                                         : server->RunStep(question, site_limits_);
    answer = co_await std::move(task);
  }
  done(std::move(answer));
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
            counts_.joins += more.joins;
            counts_.failed_joins += more.failed_joins;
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
