#include "store/read/characteristic_sets.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "store/read/sampled_sets.h"

namespace quadraft::store {

using Feature = CharacteristicSets::Feature;

// Takes rows by subject and predicate, and puts subjects with equal sets together.
class SetCollector {
 public:
  explicit SetCollector(std::optional<TermId> rdf_type) : rdf_type_(rdf_type) {}

  void Add(TermId subject, TermId predicate, TermId object) {
    if (subject != subject_) {
      EndSubject();
      subject_ = subject;
    }
    ++subject_rows_;
    if (features_.empty() || features_.back().predicate != predicate) {
      features_.push_back({predicate});
      counts_.push_back(0);
      any_ = counts_.size() - 1;
    }
    ++counts_[any_];
    if (predicate == rdf_type_) {
      features_.push_back({predicate, object});
      counts_.push_back(1);
    }
  }

  // All rows of the last subject were there.
  void EndSubject() {
    if (!features_.empty()) {
      key_.clear();
      for (const Feature& feature : features_) key_.insert(key_.end(), {feature.predicate.value(), feature.type.value()});
      const auto [it, fresh] = numbers_.try_emplace(key_, static_cast<uint32_t>(subjects_.size()));
      if (fresh) {
        subjects_.push_back(0);
        firsts_.push_back(entries_.size());
        for (const Feature& feature : features_) entries_.push_back({feature, {it->second, 0}});
      }
      ++subjects_[it->second];
      for (size_t i = 0; i < counts_.size(); ++i) entries_[firsts_[it->second] + i].second.rows += counts_[i];
    }
    DropSubject();
  }
  void DropSubject() {
    subject_ = kNoTerm;
    subject_rows_ = 0;
    features_.clear();
    counts_.clear();
  }
  TermId subject() const { return subject_; }
  uint32_t subject_rows() const { return subject_rows_; }

  std::shared_ptr<const CharacteristicSets> Finish() {
    std::sort(entries_.begin(), entries_.end(), [](const Entry& a, const Entry& b) {
      return std::pair(a.first, a.second.set) < std::pair(b.first, b.second.set);
    });
    auto sets = std::make_shared<CharacteristicSets>();
    sets->rdf_type_ = rdf_type_;
    sets->subjects_ = std::move(subjects_);
    sets->members_.reserve(entries_.size());
    for (const auto& [feature, member] : entries_) {
      if (sets->features_.empty() || sets->features_.back() != feature) {
        sets->features_.push_back(feature);
        sets->starts_.push_back(static_cast<uint32_t>(sets->members_.size()));
      }
      sets->members_.push_back(member);
    }
    sets->starts_.push_back(static_cast<uint32_t>(sets->members_.size()));
    return sets;
  }

 private:
  using Entry = std::pair<Feature, CharacteristicSets::Member>;

  const std::optional<TermId> rdf_type_;
  TermId subject_ = kNoTerm;
  uint32_t subject_rows_ = 0;
  std::vector<Feature> features_;  // Of the subject, ascending, and how many rows it has of each.
  std::vector<uint32_t> counts_;
  size_t any_ = 0;  // Where the predicate at hand is, without a class.
  std::vector<uint64_t> key_;
  absl::flat_hash_map<std::vector<uint64_t>, uint32_t> numbers_;  // Of sets; never iterated.
  std::vector<uint32_t> subjects_;
  std::vector<size_t> firsts_;  // Where a set's entries begin.
  std::vector<Entry> entries_;
};

namespace {

// The subjects of one tag in the first `buckets`; takes what it reads off *rows_left.
Status ReadSubjects(const ReadView& view, TermId graph, IdTag tag, uint64_t buckets, uint64_t* rows_left, SetCollector* sets) {
  const TermId first = MakeTermId(tag, 0);
  const TermId end = TermId(first.value() + (buckets << (kIdValueBits - kBucketBits)));
  const auto scan = view.Scan({Permutation::kGspo, {graph}});
  QR_RETURN_IF_ERROR(scan->SeekTo({first}));
  ColumnBatch batch;
  while (*rows_left > 0) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    for (size_t i = 0; i < rows && batch.columns[0][i] < end; ++i) sets->Add(batch.columns[0][i], batch.columns[1][i], batch.columns[2][i]);
    if (rows == 0 || batch.columns[0].back() >= end) {
      sets->EndSubject();
      return OkStatus();
    }
    *rows_left -= std::min<uint64_t>(*rows_left, rows);
    if (sets->subject_rows() > kSetSubjectRowsMax) {
      QR_RETURN_IF_ERROR(scan->SeekTo({TermId(sets->subject().value() + 1)}));
      sets->DropSubject();
    }
  }
  sets->DropSubject();  // Perhaps not all of it was seen.
  return OkStatus();
}

}  // namespace

StatusOr<std::shared_ptr<const CharacteristicSets>> CharacteristicSets::Collect(const ReadView& view, TermId graph) {
  return SampleSets(view, graph, kSetSampleRows);
}

StatusOr<std::shared_ptr<const CharacteristicSets>> SampleSets(const ReadView& view, TermId graph, uint64_t sample_rows) {
  QR_ASSIGN_OR_RETURN(const uint64_t rows, view.EstimateRows({Permutation::kGspo, {graph}}));
  QR_ASSIGN_OR_RETURN(const auto rdf_type, view.Find(rdf::Term::Iri(std::string(rdf::kRdfType))));
  const uint64_t buckets = rows <= sample_rows ? kBucketCount : std::max<uint64_t>(1, kBucketCount * sample_rows / rows);
  uint64_t rows_left = 2 * sample_rows;
  SetCollector sets(rdf_type);
  for (const IdTag tag : {IdTag::kIri, IdTag::kBlank}) QR_RETURN_IF_ERROR(ReadSubjects(view, graph, tag, buckets, &rows_left, &sets));
  return sets.Finish();
}

std::span<const CharacteristicSets::Member> CharacteristicSets::Having(const Feature& feature) const {
  const auto it = std::lower_bound(features_.begin(), features_.end(), feature);
  if (it == features_.end() || *it != feature) return {};
  const size_t at = static_cast<size_t>(it - features_.begin());
  return std::span(members_).subspan(starts_[at], starts_[at + 1] - starts_[at]);
}

}  // namespace quadraft::store
