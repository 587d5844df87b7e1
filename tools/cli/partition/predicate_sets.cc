#include "tools/cli/partition/predicate_sets.h"

#include <numeric>
#include <string_view>
#include <utility>

#include "core/base/hash.h"

namespace quadraft::cli {
namespace {

constexpr double kSharedSubjectsMin = 0.5;

// A union-find structure.
class DisjointSets {
 public:
  explicit DisjointSets(size_t size) : parents_(size) {
    std::iota(parents_.begin(), parents_.end(), 0);
  }
  uint32_t Find(uint32_t member) {
    while (parents_[member] != member) member = parents_[member] = parents_[parents_[member]];
    return member;
  }
  void Unite(uint32_t one, uint32_t other) {
    const uint32_t root = Find(one);
    parents_[root] = Find(other);
  }

 private:
  std::vector<uint32_t> parents_;
};

// `subjects` has the numbers of each subject's predicates, which are below `count`.
void UniteByOccurrence(const std::vector<std::vector<uint32_t>>& subjects, size_t count,
                       DisjointSets* families) {
  std::vector<std::vector<uint32_t>> subjects_of(count);
  for (uint32_t subject = 0; subject < subjects.size(); ++subject) {
    for (const uint32_t predicate : subjects[subject]) subjects_of[predicate].push_back(subject);
  }
  for (uint32_t predicate = 0; predicate < count; ++predicate) {
    std::map<uint32_t, size_t> shared;
    for (const uint32_t subject : subjects_of[predicate]) {
      for (const uint32_t other : subjects[subject]) ++shared[other];
    }
    shared.erase(predicate);
    std::pair<double, uint32_t> closest = {0, predicate};
    for (const auto& [other, both] : shared) {
      const size_t either = subjects_of[predicate].size() + subjects_of[other].size() - both;
      const double jaccard = static_cast<double>(both) / static_cast<double>(either);
      if (jaccard >= kSharedSubjectsMin) families->Unite(predicate, other);
      if (jaccard > closest.first) closest = {jaccard, other};
    }
    families->Unite(predicate, closest.second);
  }
}

}  // namespace

void PredicateSets::Add(const rdf::Quad& quad) {
  const uint64_t hash = Fingerprint64(rdf::EncodeTerm(quad.subject));
  if (subjects_.size() == kSubjectsMax && hash > subjects_.rbegin()->first) return;
  std::set<std::string>& predicates = subjects_[hash];
  if (predicates.size() < kPredicatesOfSubjectMax)
    predicates.insert(rdf::EncodeTerm(quad.predicate));
  if (subjects_.size() > kSubjectsMax) subjects_.erase(std::prev(subjects_.end()));
}

std::vector<std::vector<std::string>> PredicateSets::Families(const Workload& workload) const {
  std::map<std::string_view, uint32_t> numbers;
  const auto number_of = [&numbers](std::string_view predicate) {
    return numbers.emplace(predicate, static_cast<uint32_t>(numbers.size())).first->second;
  };
  std::vector<std::vector<uint32_t>> subjects;
  for (const auto& [hash, predicates] : subjects_) {
    subjects.emplace_back();
    for (const std::string& predicate : predicates) subjects.back().push_back(number_of(predicate));
  }
  std::vector<std::pair<uint32_t, uint32_t>> stars;
  for (const auto& [pair, uses] : workload.stars) {
    const uint32_t first = number_of(pair.first);
    stars.emplace_back(first, number_of(pair.second));
  }
  DisjointSets sets(numbers.size());
  for (const auto& [one, other] : stars) sets.Unite(one, other);
  UniteByOccurrence(subjects, numbers.size(), &sets);
  std::vector<std::vector<std::string>> families(numbers.size());
  for (const auto& [predicate, number] : numbers)
    families[sets.Find(number)].emplace_back(predicate);
  std::erase_if(families, [](const auto& family) { return family.empty(); });
  return families;
}

}  // namespace quadraft::cli
