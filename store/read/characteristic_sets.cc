#include "store/read/characteristic_sets.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "store/read/sampled_sets.h"
#include "store/read/subject_sample.h"

namespace quadraft::store {

using Feature = CharacteristicSets::Feature;

// Takes rows by subject and predicate, and puts subjects with equal sets together.
class SetCollector {
 public:
  using Row = std::array<TermId, 4>;  // Subject, predicate and object.

  explicit SetCollector(std::optional<TermId> rdf_type) : rdf_type_(rdf_type) {}

  // Adds all rows of one subject, which stands for `weight` subjects of the graph.
  void AddSubject(std::span<const Row> rows, double weight) {
    FindFeatures(rows);
    key_.clear();
    for (const Feature& feature : features_) key_.insert(key_.end(), {feature.predicate.value(), feature.type.value()});
    const auto [it, fresh] = numbers_.try_emplace(key_, static_cast<uint32_t>(subjects_.size()));
    if (fresh) {
      subjects_.push_back(0);
      firsts_.push_back(entries_.size());
      for (const Feature& feature : features_) entries_.push_back({feature, it->second, 0});
    }
    subjects_[it->second] += weight;
    for (size_t i = 0; i < counts_.size(); ++i) entries_[firsts_[it->second] + i].rows += weight * counts_[i];
    ++subjects_read_;
    all_subjects_ += weight;
  }

  std::shared_ptr<const CharacteristicSets> Finish() {
    std::sort(entries_.begin(), entries_.end(), [](const Entry& a, const Entry& b) {
      return std::pair(a.feature, a.set) < std::pair(b.feature, b.set);
    });
    const auto rounded = [](double count) { return static_cast<uint32_t>(std::max(1.0, std::round(count))); };
    auto sets = std::make_shared<CharacteristicSets>();
    sets->rdf_type_ = rdf_type_;
    for (const double subjects : subjects_) sets->subjects_.push_back(rounded(subjects * subjects_read_ / all_subjects_));
    sets->members_.reserve(entries_.size());
    for (const auto& [feature, set, rows] : entries_) {
      if (sets->features_.empty() || sets->features_.back() != feature) {
        sets->features_.push_back(feature);
        sets->starts_.push_back(static_cast<uint32_t>(sets->members_.size()));
      }
      sets->members_.push_back({set, rounded(rows / subjects_[set] * sets->subjects_[set])});
    }
    sets->starts_.push_back(static_cast<uint32_t>(sets->members_.size()));
    return sets;
  }

 private:
  struct Entry {
    Feature feature;
    uint32_t set;
    double rows;
  };

  void FindFeatures(std::span<const Row> rows) {
    features_.clear();
    counts_.clear();
    size_t any = 0;  // Where the predicate at hand is, without a class.
    for (const Row& row : rows) {
      const TermId predicate = row[1];
      if (features_.empty() || features_.back().predicate != predicate) {
        any = features_.size();
        features_.push_back({predicate});
        counts_.push_back(0);
      }
      ++counts_[any];
      if (predicate == rdf_type_) {
        features_.push_back({predicate, row[2]});
        counts_.push_back(1);
      }
    }
  }

  const std::optional<TermId> rdf_type_;
  std::vector<Feature> features_;  // Of the subject, ascending, and how many rows it has of each.
  std::vector<uint32_t> counts_;
  std::vector<uint64_t> key_;
  absl::flat_hash_map<std::vector<uint64_t>, uint32_t> numbers_;  // Of sets; never iterated.
  std::vector<double> subjects_;  // The weighted number of subjects, by set.
  std::vector<size_t> firsts_;    // Where a set's entries begin.
  std::vector<Entry> entries_;
  double subjects_read_ = 0, all_subjects_ = 0;
};

StatusOr<std::shared_ptr<const CharacteristicSets>> CharacteristicSets::Collect(const ReadView& view, TermId graph) {
  return SampleSets(view, graph, kSetSampleRows);
}

StatusOr<std::shared_ptr<const CharacteristicSets>> SampleSets(const ReadView& view, TermId graph, uint64_t sample_rows) {
  QR_ASSIGN_OR_RETURN(const auto rdf_type, view.Find(rdf::Term::Iri(std::string(rdf::kRdfType))));
  // One row more shows that a subject has too many.
  QR_ASSIGN_OR_RETURN(const std::vector<SubjectWindow> windows,
                      SampleSubjects(view, {Permutation::kGspo, {graph}}, {sample_rows, kSetSubjectRowsMax + 1}));
  SetCollector sets(rdf_type);
  for (const auto& [rows, weight] : windows) {
    for (auto at = rows.begin(); at != rows.end();) {
      const auto next = std::find_if(at, rows.end(), [at](const SetCollector::Row& row) { return row[0] != (*at)[0]; });
      if (next - at <= kSetSubjectRowsMax) sets.AddSubject({at, next}, weight);
      at = next;
    }
  }
  return sets.Finish();
}

std::span<const CharacteristicSets::Member> CharacteristicSets::Having(const Feature& feature) const {
  const auto it = std::lower_bound(features_.begin(), features_.end(), feature);
  if (it == features_.end() || *it != feature) return {};
  const size_t at = static_cast<size_t>(it - features_.begin());
  return std::span(members_).subspan(starts_[at], starts_[at + 1] - starts_[at]);
}

}  // namespace quadraft::store
