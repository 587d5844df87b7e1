#include "node/merge/survey.h"

#include <map>
#include <utility>

#include "core/base/bytes.h"

namespace quadraft::node::merging {
namespace {

// The sort key of a record is its leaf, followed by its ordinal.
constexpr int kSurveyOrdinalBits = 44;
constexpr uint64_t SurveyKey(uint32_t leaf) { return uint64_t{leaf} << kSurveyOrdinalBits; }

std::string EncodeSubjectSum(const SubjectSum& sum) {
  std::string bytes;
  PutFixed(&bytes, sum.sum);
  PutFixed(&bytes, sum.only_site);
  PutVarint(&bytes, sum.dots);
  PutVarint(&bytes, sum.bytes);
  return bytes + sum.subject;
}

StatusOr<SubjectSum> DecodeSubjectSum(std::string_view bytes) {
  SubjectSum sum;
  if (!GetFixed(&bytes, &sum.sum) || !GetFixed(&bytes, &sum.only_site) ||
      !GetVarint(&bytes, &sum.dots) || !GetVarint(&bytes, &sum.bytes))
    return DataLoss("a sorted record of a mergeable graph is damaged");
  sum.subject = bytes;
  return sum;
}

}  // namespace

void SubjectSum::Add(const rdf::Quad& dot, merge::SiteName site) {
  SubjectSum one{.subject = {}, .sum = rdf::QuadFingerprint(dot), .dots = 1, .only_site = site};
  for (const rdf::Term* term : {&dot.subject, &dot.predicate, &dot.object, &dot.graph})
    one.bytes += term->value.size() + term->datatype.size() + term->language.size();
  Add(one);
}

void SubjectSum::Add(const SubjectSum& other) {
  only_site = dots == 0 || only_site == other.only_site ? other.only_site : 0;
  sum.Add(other.sum);
  dots += other.dots;
  bytes += other.bytes;
}

Survey::Survey(rdf::Term family, const store::SnapshotSortOptions& options, uint32_t first_leaf)
    : family_(std::move(family)),
      first_leaf_(first_leaf),
      next_leaf_(first_leaf),
      sorter_(options, SurveyKey(first_leaf), SurveyKey(merge::kLeaves)) {}

void Survey::Add(const std::vector<Toggle>& dots) {
  for (const Toggle& toggle : dots) {
    const rdf::Quad& dot = toggle.quad;
    if (dot.subject != subject_) {
      Flush();
      subject_ = dot.subject;
    }
    open_.Add(dot, merge::SiteOfDot(dot.graph, family_));
  }
  dots_ += dots.size();
}

void Survey::Flush() {
  if (open_.dots == 0) return;
  open_.subject = rdf::EncodeTerm(subject_);
  const uint32_t leaf = merge::LeafOfEncoded(open_.subject);
  tree_.Add(leaf, open_.sum);
  const uint64_t key = SurveyKey(leaf) | records_++;
  if (sorter_.Takes(key)) sorter_.Add(key, EncodeSubjectSum(open_));
  while (sorter_.full()) sorter_.MakeRoom();
  open_ = SubjectSum();
}

void Survey::Finish() {
  Flush();
  sorter_.Finish();
  next_ = sorter_.Next();
}

StatusOr<bool> Survey::TakeLeaf(uint32_t leaf, std::vector<SubjectSum>* subjects) {
  std::map<std::string, SubjectSum> found;
  for (; next_ && next_->key < SurveyKey(leaf + 1); next_ = sorter_.Next()) {
    if (next_->key < SurveyKey(leaf)) continue;
    QR_ASSIGN_OR_RETURN(const SubjectSum part, DecodeSubjectSum(next_->bytes));
    found[part.subject].Add(part);
  }
  if (sorter_.end() < SurveyKey(leaf + 1)) return false;
  for (auto& [subject, sum] : found) subjects->emplace_back(std::move(sum)).subject = subject;
  return true;
}

StatusOr<Survey::Page> Survey::Take(std::span<const uint32_t> leaves) {
  Page page;
  size_t bytes = 0;
  for (const uint32_t leaf : leaves) {
    const size_t before = page.subjects.size();
    QR_ASSIGN_OR_RETURN(const bool complete, TakeLeaf(leaf, &page.subjects));
    next_leaf_ = complete ? leaf + 1 : merge::kLeaves;
    if (!complete && leaf == first_leaf_)
      return ResourceExhausted("this node has no room to sort the subjects of a mergeable graph");
    if (!complete) break;
    ++page.leaves;
    for (size_t i = before; i < page.subjects.size(); ++i) bytes += page.subjects[i].subject.size();
    if (page.subjects.size() >= kPageSubjects || bytes >= kPageBytes) break;
  }
  return page;
}

}  // namespace quadraft::node::merging
