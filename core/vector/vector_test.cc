#include "core/vector/vector.h"

#include "core/vector/code.h"
#include "core/vector/dot_products.h"
#include "core/vector/vector_testing.h"
#include "gtest/gtest.h"

namespace quadraft::vectors {
namespace {

std::vector<float> Parsed(std::string_view text) {
  std::vector<float> components;
  EXPECT_EQ(ParseVector(text, &components), OkStatus()) << text;
  return components;
}

std::string FaultOf(std::string_view text) {
  std::vector<float> components;
  const Status status = ParseVector(text, &components);
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
  const std::string message = Message(status);
  const size_t begin = message.find("character ");
  return message.substr(begin, message.find(';') - begin);
}

TEST(VectorTest, ParsesDecimalNumbers) {
  EXPECT_EQ(Parsed("[0.12,-0.5,0.33]"), (std::vector{0.12F, -0.5F, 0.33F}));
  EXPECT_EQ(Parsed(" [ +1 ,\n.5,\t5., -2E+2, 007 ]\r\n"), (std::vector<float>{1, .5, 5, -200, 7}));
  EXPECT_EQ(Parsed("[3.4028235e38, 1e-45]"), (std::vector{3.4028235e38F, 1e-45F}));
}

// Half of the numbers lie beside the middle of two floats, where rounding twice would go wrong.
TEST(VectorTest, RoundsEachNumberAsTheStandardLibraryDoes) {
  Random random(3);
  for (int i = 0; i < 100'000; ++i) {
    const auto mantissa = static_cast<float>(random.Between(-(1 << 24), 1 << 24));
    const float low = std::ldexp(mantissa, static_cast<int>(random.Between(-30, -20)));
    const double value = i % 2 == 0 ? low : (double{low} + std::nextafter(low, 100.0F)) / 2;
    std::array<char, 64> digits{};
    char* const end = std::to_chars(digits.begin(), digits.end(), value, std::chars_format::fixed,
                                    static_cast<int>(random.Below(27)))
                          .ptr;
    const std::string number = std::string(digits.data(), end) + (i % 11 == 0 ? "E-2" : "");
    float expected = 0;
    std::from_chars(number.data(), number.data() + number.size(), expected);
    const float parsed = Parsed(StrCat("[", number, ",123456789012,1234567890123]")).at(0);
    ASSERT_EQ(std::bit_cast<uint32_t>(parsed), std::bit_cast<uint32_t>(expected)) << number;
  }
}

TEST(VectorTest, RoundsTinyNumbersToZero) {
  EXPECT_EQ(Parsed("[1e-60, -1e-99999999999999999999, 1000e-70, 0e999]"), std::vector<float>(4));
  EXPECT_EQ(Parsed(StrCat("[0.", std::string(80, '0'), "1e10]")), std::vector<float>(1));
}

TEST(VectorTest, NamesThePositionOfAFault) {
  EXPECT_EQ(FaultOf(""), "character 1: expected '['");
  EXPECT_EQ(FaultOf("[1 2]"), "character 4: expected ',' or ']'");
  EXPECT_EQ(FaultOf("[0x10]"), "character 3: expected ',' or ']'");
  EXPECT_EQ(FaultOf("[1e]"), "character 3: expected ',' or ']'");
  EXPECT_EQ(FaultOf("[1] x"), "character 5: expected nothing after ']'");
  for (const std::string_view text : {"[]", "[NaN]", "[-inf]", "[+-1]", "[.]", "[,1]", "["})
    EXPECT_EQ(FaultOf(text), "character 2: expected a finite decimal number") << text;
  for (const std::string& number : {StrCat("-4e38"), StrCat("1", std::string(60, '0'), "e-5")}) {
    EXPECT_EQ(FaultOf(StrCat("[1, ", number, "]")),
              "character 5: the number is beyond 3.4e38, the largest float");
  }
}

TEST(VectorTest, BoundsTheLength) {
  EXPECT_EQ(Parsed(TextOfVector(std::vector<float>(4096))).size(), 4096U);
  EXPECT_EQ(FaultOf(TextOfVector(std::vector<float>(4097))),
            "character 8194: it has more than 4096 components");
  EXPECT_EQ(FaultOf(StrCat("[1", std::string(kVectorTextBytesMax, ' '), "]")),
            "character 1048577: it has more than 1048576 bytes");
}

// From left to right, each 1 would be lost beside 2^60. In its own lane it survives.
TEST(VectorTest, SumsInEightLanes) {
  std::vector<float> a(9), ones(9, 1);
  a[0] = 0x1p60F;
  a[1] = a[2] = 1;
  a[8] = -0x1p60F;
  EXPECT_EQ(Score(search::Metric::kDot, a, ones), 2);
}

TEST(VectorTest, ScoresOfExtremeVectorsAreFinite) {
  const std::vector<float> huge(4096, 3e38F), opposite(4096, -3e38F), tiny(4096, 1e-45F);
  EXPECT_NEAR(Score(search::Metric::kEuclidean, huge, opposite) / huge[0], 128, 1e-10);
  EXPECT_NEAR(Score(search::Metric::kCosine, huge, tiny), 1, 1e-12);
  EXPECT_EQ(Score(search::Metric::kCosine, tiny, tiny), 1);
}

TEST(DotProductsTest, BothFormsAreExactForEveryShape) {
  Random random(1);
  for (const size_t length : {1, 15, 16, 17, 63, 64, 100, 384, 4096}) {
    std::vector<int16_t> wide(length);
    for (int16_t& component : wide) component = static_cast<int16_t>(random.Between(-4095, 4095));
    std::vector<std::string> rows(random.Between(9, 14), std::string(length, '\0'));
    std::vector<const char*> pointers;
    std::vector<int32_t> expected(rows.size()), fast(rows.size()), portable(rows.size());
    for (size_t row = 0; row < rows.size(); ++row) {
      for (size_t i = 0; i < length; ++i) {
        const auto component = static_cast<int32_t>(random.Between(-128, 127));
        rows[row][i] = static_cast<char>(component);
        expected[row] += component * wide[i];
      }
      pointers.push_back(rows[row].data());
    }
    DotProducts(wide, pointers, fast.data());
    PortableDotProducts(wide, pointers, portable.data());
    EXPECT_EQ(fast, expected) << length;
    EXPECT_EQ(portable, expected) << length;
  }
}

void ExpectMeritsWithinBounds(std::span<const float> wanted, std::span<const float> stored) {
  std::string payload;
  AppendPayload(stored, &payload);
  const char* const code = CodeOf(payload.data());
  const WideCode wide = WideCodeOf(wanted);
  int32_t product = 0;
  DotProducts(wide.components, {&code, 1}, &product);
  for (const search::Metric metric : kAllMetrics) {
    const double score = Score(metric, wanted, stored);
    if (std::isnan(score)) continue;
    const MeritRange range = EstimateMerit(metric, wide.header, HeaderOfCode(code), product);
    ASSERT_LE(MeritOf(metric, score), range.estimate + range.margin) << TextOfVector(stored);
    ASSERT_GE(MeritOf(metric, score), range.estimate - range.margin) << TextOfVector(stored);
  }
}

// In two dimensions the rounding error often points straight at the wanted vector, so the bound is
// reached.
TEST(CodeTest, TrueMeritsLieWithinTheBounds) {
  constexpr std::array kScales = {0.0F, 1e-44F, 1e-20F, 1.0F, 1.0F, 1e20F, 1.6e38F};
  Random random(2);
  for (const size_t length : {1, 2, 3, 40}) {
    for (const float spread : {0.0F, 1e-6F, 1e-2F, 1.0F}) {
      ClusteredVectors vectors(random.Next(), length, 3, spread);
      for (int i = 0; i < 3000; ++i) {
        const std::vector<float> wanted = vectors.Next(kScales[random.Below(kScales.size())]);
        ASSERT_NO_FATAL_FAILURE(
            ExpectMeritsWithinBounds(wanted, vectors.Next(kScales[random.Below(kScales.size())])));
      }
    }
  }
}

TEST(CodeTest, BoundsHoldForTheLargestSumAndTheLargestError) {
  const std::vector<float> ones(4096, 1);
  std::vector<float> lost(4096, 0.499F);
  lost[0] = 127;
  ExpectMeritsWithinBounds(ones, ones);
  ExpectMeritsWithinBounds(ones, lost);
  ExpectMeritsWithinBounds(lost, ones);
  ExpectMeritsWithinBounds(lost, lost);
}

}  // namespace
}  // namespace quadraft::vectors
