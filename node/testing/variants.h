// Declares a test case for some of the variants of node_tests.bzl only. In the other variants the
// case is not registered, so it neither passes nor counts as skipped.
//
//   TEST_IN(kClassicVariants, NodeTest, WitnessKeepsNoData) { ... }
//   TEST_F_IN(kOneShardVariant, LogCutTest, ArchiveResumesAfterAPause) { ... }
#ifndef QUADRAFT_NODE_TESTING_VARIANTS_H_
#define QUADRAFT_NODE_TESTING_VARIANTS_H_

#include <gtest/gtest.h>

#include <cstdint>

#include "node/testing/test_shards.h"

namespace quadraft {

// A set of variants, with one bit for each.
using TestVariants = uint32_t;
inline constexpr TestVariants kOneShardVariant = 1;
inline constexpr TestVariants kShardedVariant = 2;
inline constexpr TestVariants kElasticVariant = 4;
inline constexpr TestVariants kClassicVariants = kOneShardVariant | kShardedVariant;

// Returns the variant that this process runs.
inline TestVariants CurrentTestVariant() {
  if (node::TestIsElastic()) return kElasticVariant;
  return node::TestShards() > 1 ? kShardedVariant : kOneShardVariant;
}

// Registers `Case` if the current variant is among `variants`, and returns whether it did.
template <typename Fixture, typename Case>
bool RegisterTestIn(TestVariants variants, const char* suite, const char* name, const char* file,
                    int line) {
  if ((variants & CurrentTestVariant()) == 0) return false;
  testing::RegisterTest(suite, name, nullptr, nullptr, file, line,
                        []() -> Fixture* { return new Case; });
  return true;
}

}  // namespace quadraft

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names of types.
#define QR_TEST_IN(variants, Fixture, Suite, Name)                                              \
  class Suite##Name##Case : public Fixture {                                                    \
    void TestBody() override;                                                                   \
  };                                                                                            \
  [[maybe_unused]] const bool k##Suite##Name##IsRegistered =                                    \
      ::quadraft::RegisterTestIn<Fixture, Suite##Name##Case>(variants, #Suite, #Name, __FILE__, \
                                                             __LINE__);                         \
  void Suite##Name##Case::TestBody()
// NOLINTEND(bugprone-macro-parentheses)

// These are TEST and TEST_F with the variants in front.
#define TEST_IN(variants, Suite, Name) QR_TEST_IN(variants, ::testing::Test, Suite, Name)
#define TEST_F_IN(variants, Fixture, Name) QR_TEST_IN(variants, Fixture, Fixture, Name)

#endif  // QUADRAFT_NODE_TESTING_VARIANTS_H_
