#include "node/merge/survey.h"

#include <gtest/gtest.h>

#include <map>
#include <numeric>
#include <string>
#include <vector>

namespace quadraft::node::merging {
namespace {

constexpr uint64_t kSurveyedSubjects = 3000;

// Each subject has two dots that do not come together, and those of every third are of two sites.
std::vector<Toggle> SurveyedDots(const rdf::Term& family) {
  std::vector<Toggle> dots;
  for (uint64_t i = 0; i < 2 * kSurveyedSubjects; ++i) {
    const rdf::Term subject = rdf::Term::Iri(StrCat("urn:s", i % kSurveyedSubjects));
    const merge::SiteName site = i >= kSurveyedSubjects && i % 3 == 0 ? 2 : 1;
    dots.push_back({Timestamp{1}, true,
                    merge::QuadOf({subject, subject, subject, site, Timestamp(i + 1)}, family)});
  }
  return dots;
}

TEST(SurveyTest, WithoutADiskSeveralScansListEverySubjectOnce) {
  const rdf::Term family = merge::DotFamilyOf("urn:quadraft:merge:g");
  const std::vector<Toggle> dots = SurveyedDots(family);
  std::map<std::string, uint64_t> listed;
  uint64_t scans = 0, mixed = 0;
  Hash128 sum, root;
  for (uint32_t first = 0; first < merge::kLeaves; ++scans) {
    Survey survey(family, {.memory_bytes = 64u << 10}, first);
    survey.Add(dots);
    survey.Finish();
    root = survey.tree().root();
    std::vector<uint32_t> leaves(merge::kLeaves - first);
    std::iota(leaves.begin(), leaves.end(), first);
    const StatusOr<Survey::Page> page = survey.Take(leaves);
    ASSERT_EQ(page.status(), OkStatus());
    ASSERT_GT(page->leaves, 0u);
    first += page->leaves;
    EXPECT_FALSE(survey.CanList(first - 1));
    for (const SubjectSum& subject : page->subjects) {
      EXPECT_TRUE(listed.emplace(subject.subject, subject.dots).second);
      EXPECT_EQ(subject.dots, 2u);
      mixed += subject.only_site == 0 ? 1 : 0;
      sum.Add(subject.sum);
    }
  }
  EXPECT_GT(scans, 2u);
  EXPECT_EQ(listed.size(), kSurveyedSubjects);
  EXPECT_EQ(mixed, kSurveyedSubjects / 3);
  EXPECT_EQ(sum, root);
}

}  // namespace
}  // namespace quadraft::node::merging
