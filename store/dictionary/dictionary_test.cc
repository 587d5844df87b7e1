#include "store/dictionary/dictionary_writer.h"
#include "store/dictionary/packed_terms.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "store/dictionary/term_block.h"
#include "store/dictionary/term_cache.h"
#include "store/dictionary/term_marks.h"
#include "store/dictionary/term_search.h"
#include "store/kv/keys.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

using rdf::Term;

// Four fingerprints for all terms: nearly everything clashes.
Hash128 Clashing(std::string_view bytes) { return {7, Fingerprint64(bytes) % 4}; }

struct DictionaryTest : testing::TestWithParam<std::tuple<bool, Layout>> {
  static bool clashing() { return std::get<bool>(GetParam()); }
  static bool dense() { return std::get<Layout>(GetParam()) == Layout::kDense; }
  void SetUp() override { Open(); }
  void Open() {
    writer.reset();
    dictionary.reset();
    kv.reset();
    kv = std::move(*KvStore::Open(env, "state", KvOptions::Small()));
    auto opened = DictionaryWriter::Of(
        *kv, {.cache_terms = 16, .fingerprint = clashing() ? &Clashing : &Fingerprint, .dense_if_empty = dense()});
    ASSERT_TRUE(opened.ok()) << ToString(opened.status());
    writer = *opened;
    dictionary = writer->dictionary();
  }
  TermId Put(const Term& term) {
    const TermId id = *writer->IdOf(term);
    EXPECT_EQ(*writer->IdOf(term), id);
    return id;
  }
  void Flush() { ASSERT_TRUE(writer->Flush().ok()); }
  MemoryEnv env;
  std::unique_ptr<KvStore> kv;
  std::shared_ptr<DictionaryWriter> writer;
  std::shared_ptr<const Dictionary> dictionary;
};

TEST_P(DictionaryTest, IdsAreOneToOneAlsoAfterReopening) {
  std::map<TermId, Term> all;
  Random random(3, "terms");
  for (int i = 0; i < 500; ++i) {
    std::string text = StrCat("http://example/", random.Below(200));
    if (random.OneIn(3)) text.append(2000, 'x');
    Term term = Term::Iri(text);
    if (random.OneIn(3)) term = Term::Literal(text);
    if (random.OneIn(3)) term = Term::Literal(text, "http://example/type");
    if (random.OneIn(4)) term = Term::Literal(text, {}, "en");
    if (random.OneIn(4)) term = Term::Blank(StrCat("b", random.Below(200)));
    if (random.OneIn(6) && !term.is_literal()) term = Term::Triple(term, Term::Iri("p:"), Term::Blank(text));
    if (random.OneIn(8))
      term = Term::Literal(StrCat("0", random.Below(50)), rdf::kXsdInteger);  // Not canonical.
    const TermId id = Put(term);
    const auto [it, fresh] = all.try_emplace(id, term);
    EXPECT_EQ(it->second, term);
    EXPECT_EQ(*dictionary->Lookup(id), term);
    if (random.OneIn(40)) Flush();
    if (random.OneIn(100)) Flush(), Open();
    if (random.OneIn(3)) env.RunOne();  // Runs of fingerprints are merged meanwhile.
  }
  Flush();
  std::set<Term> distinct;
  for (const auto& [id, term] : all) {
    EXPECT_TRUE(distinct.insert(term).second) << "two ids for " << term.value;
    EXPECT_EQ(*dictionary->Lookup(id), term);
    EXPECT_EQ(*dictionary->Find(term), id);
  }
  EXPECT_GT(all.size(), 150u);
  const auto checked = writer->Check();
  ASSERT_TRUE(checked.ok()) << ToString(checked.status());
  EXPECT_EQ(*checked, all.size());
}

// With clashing fingerprints, the rows of one key fill several blocks of the index.
TEST_P(DictionaryTest, FindsTermsInAllBlocksOfTheIndex) {
  const auto term = [](size_t number) { return Term::Iri(StrCat("http://example/", number)); };
  std::vector<TermId> ids;
  while (ids.size() < (clashing() ? 1100 : 20'000)) ids.push_back(Put(term(ids.size())));
  Flush();
  for (size_t i = 0; i < ids.size(); i += clashing() ? 17 : 1) {
    ASSERT_EQ(*dictionary->Find(term(i)), ids[i]);
    ASSERT_EQ(*dictionary->Find(term(ids.size() + i)), std::nullopt);
  }
}

// The terms lie in the runs or in memory, are hidden by a sweep, or are unknown, and some come twice.
TEST_P(DictionaryTest, FindAllAgreesWithFind) {
  constexpr size_t kStored = 200, kRecent = 50, kUnknown = 50;
  const auto term = [](size_t number) { return Term::Iri(StrCat("http://example/", number)); };
  TermMarks used(kStored);
  for (size_t i = 0; i < kStored + kRecent; ++i) {
    const TermId id = Put(term(i));
    if (i % 3 > 0) used.Mark(SequenceOf(id));
    if (i + 1 == kStored) Flush();
  }
  Random random(1, "sought");
  for (const size_t count : {0, 1, 10, 400}) {
    std::vector<std::string> encoded(count);
    for (std::string& bytes : encoded) bytes = rdf::EncodeTerm(term(random.Below(kStored + kRecent + kUnknown)));
    for (const TermMarks* const marks : std::initializer_list<const TermMarks*>{nullptr, &used}) {
      std::vector<TermId> ids(count, TermId(1));
      ASSERT_EQ(dictionary->FindAll(std::vector<std::string_view>(encoded.begin(), encoded.end()), marks, ids), OkStatus());
      for (size_t i = 0; i < count; ++i)
        EXPECT_EQ(ids[i], dictionary->Find(*rdf::DecodeTerm(encoded[i]), marks)->value_or(kNoTerm)) << encoded[i];
    }
  }
}

TEST_P(DictionaryTest, ManyTermsGetTheIdsThatEachWouldGet) {
  Random random(5, "together");
  std::map<std::string, TermId> known;
  for (int round = 0; round < 30; ++round) {
    std::vector<std::string> terms(clashing() ? 20 : 400);
    for (std::string& term : terms) term = rdf::EncodeTerm(Term::Iri(StrCat("http://example/", random.Below(terms.size() * 10))));
    {
      TermSearch search(*writer);
      for (const std::string& term : terms) search.Add(term);
      // Others add and flush terms before a worker's search, and between that and its use.
      for (const bool runs : {round % 3 > 0, false}) {
        for (int i = 0; i < 5; ++i) {
          const std::string& term = terms[random.Below(terms.size())];
          known.try_emplace(term, writer->IdOfEncoded(term).value());
        }
        if (random.Below(2) == 0) Flush();
        ASSERT_TRUE(!runs || search.Run().ok());
      }
      ASSERT_TRUE(search.Complete().ok());
      for (size_t i = 0; i < terms.size(); ++i) {
        ASSERT_EQ(search.IdAt(i, /*adds=*/false).value() != kNoTerm, known.contains(terms[i]));
        const TermId id = search.IdAt(i, /*adds=*/true).value();
        ASSERT_EQ(known.try_emplace(terms[i], id).first->second, id);
        ASSERT_EQ(rdf::EncodeTerm(*dictionary->Lookup(id)), terms[i]);
      }
    }
    if (round % 2 == 1) Flush();
    if (round % 10 == 9) Open();
  }
  EXPECT_EQ(writer->Check().value(), known.size());
}

TEST(ComparableTermsTest, AgreesWithAComparisonOfTheTexts) {
  Random random(5, "comparable");
  for (int round = 0; round < 50; ++round) {
    std::vector<std::string> texts(1 + random.Below(kPackedTermsPerBlock));
    for (size_t i = 1; i < texts.size(); ++i) {
      const std::string& earlier = texts[i - 1 - random.Below(std::min<size_t>(i, 6))];
      texts[i] = earlier.substr(0, random.Below(2 * earlier.size() + 1));
      const size_t longest = random.OneIn(9) ? 300 : 9;
      const size_t added = random.Below(longest);
      texts[i].append(added, random.OneIn(2) ? 'a' : 'b');
    }
    const ComparableTerms made = MakeComparable(std::vector<std::string_view>(texts.begin(), texts.end()));
    for (size_t slot = 0; slot < texts.size(); ++slot) {
      for (const std::string& text : texts) ASSERT_EQ(HasTermAt(made.bytes.get(), slot, text), text == texts[slot]);
      std::string altered = "left over";
      ASSERT_EQ((CachedTerms{.comparable = {made.bytes, made.bytes.get()}}).At(slot, &altered), texts[slot]);
      for (char& byte : altered) {
        byte ^= 1;
        ASSERT_EQ(HasTermAt(made.bytes.get(), slot, altered), false);
        byte ^= 1;
      }
    }
    EXPECT_EQ(HasTermAt(made.bytes.get(), texts.size(), ""), std::nullopt);
  }
  const std::string huge(UINT16_MAX, 'x');
  EXPECT_EQ(MakeComparable(std::vector<std::string_view>{huge}).bytes, nullptr);
}

TEST_P(DictionaryTest, ScatteredLookupsStayCachedWhenDecodedBlocksDoNotFit) {
  if (clashing() || !dense()) GTEST_SKIP();
  // The texts take twice the size of the cache.
  constexpr size_t kTerms = 20'000, kStride = 7919;
  const auto term_of = [](size_t i) { return Term::Iri(StrCat("http://example/", std::string(85, 'x'), i)); };
  std::vector<TermId> ids, scattered;
  for (size_t i = 0; i < kTerms; ++i) ids.push_back(Put(term_of(i)));
  for (size_t i = 0; i < kTerms; ++i) scattered.push_back(ids[i * kStride % kTerms]);
  Flush();
  EncodedTerms found;
  ASSERT_TRUE(dictionary->LookupAll(scattered, &found).ok());
  for (size_t i = 0; i < kTerms; ++i) {
    ASSERT_EQ(found.terms[i], rdf::EncodeTerm(term_of(i * kStride % kTerms)));
    ASSERT_EQ(*dictionary->Lookup(scattered[i]), term_of(i * kStride % kTerms));
    ASSERT_EQ(*dictionary->BucketOf(scattered[i]), BucketOf(Fingerprint(found.terms[i])));
  }
  EXPECT_EQ(dictionary->cache_counts().misses, kTerms / kPackedTermsPerBlock + 1);
  ASSERT_TRUE(dictionary->LookupAll(ids, &found).ok());
  for (size_t i = 0; i < kTerms; ++i) ASSERT_EQ(found.terms[i], rdf::EncodeTerm(term_of(i)));
  const TermId other_tag = MakeTermId(IdTag::kBlank, ids[0].value());
  EXPECT_TRUE(absl::IsDataLoss(dictionary->LookupAll({&other_tag, 1}, &found)));
}

TEST_P(DictionaryTest, UnknownTermsAndIds) {
  EXPECT_EQ(*dictionary->Find(Term::Iri("http://a")), std::nullopt);
  EXPECT_EQ(*dictionary->Find(Term::Literal("7", rdf::kXsdInteger)),
            InlineId(Term::Literal("7", rdf::kXsdInteger)));
  const TermId id = Put(Term::Iri("http://a"));
  EXPECT_EQ(*dictionary->Find(Term::Iri("http://b")), std::nullopt);
  EXPECT_EQ(dictionary->Lookup(TermId(id.value() + 1)).status().code(),
            absl::StatusCode::kDataLoss);
  EXPECT_EQ(dictionary->Lookup(kNoTerm).status().code(), absl::StatusCode::kDataLoss);
  // The right sequence under another tag or bucket is another id.
  EXPECT_EQ(dictionary->Lookup(TermId(id.value() ^ uint64_t{1} << 50)).status().code(),
            absl::StatusCode::kDataLoss);
  Flush();
  Open();
  EXPECT_EQ(dictionary->Lookup(TermId(id.value() ^ uint64_t{1} << 50)).status().code(),
            absl::StatusCode::kDataLoss);
  EXPECT_EQ(dictionary->Lookup(MakeTermId(IdTag::kBlank, id.value())).status().code(),
            absl::StatusCode::kDataLoss);
  EXPECT_EQ(dictionary->Lookup(MakeTermId(IdTag::kLocal, 1)).status().code(),
            absl::StatusCode::kDataLoss);
}

TEST_P(DictionaryTest, WhatIsNotFlushedIsGoneAfterAStart) {
  const TermId kept = Put(Term::Iri("http://kept"));
  Flush();
  const uint64_t next = writer->next_sequence();
  const TermId lost = Put(Term::Iri("http://lost"));
  EXPECT_TRUE(Dictionary::GivenSince(lost, next));
  EXPECT_FALSE(Dictionary::GivenSince(kept, next));
  EXPECT_GT(writer->recent_bytes(), 0u);
  Open();
  EXPECT_EQ(*dictionary->Find(Term::Iri("http://lost")), std::nullopt);
  EXPECT_EQ(*dictionary->Find(Term::Iri("http://kept")), kept);
}

TEST_P(DictionaryTest, TermsAreFoundAtEveryStepOfAFlushInSlicesAndIdsGoOnBeingGiven) {
  std::map<uint64_t, TermId> ids;
  const auto put = [&](uint64_t n) { ids[n] = Put(Term::Iri(StrCat("http://many/", n))); };
  const auto expect_all = [&] {
    for (const auto& [n, id] : ids) {
      ASSERT_EQ(*dictionary->Find(Term::Iri(StrCat("http://many/", n))), id);
      ASSERT_EQ(dictionary->Lookup(id)->value, StrCat("http://many/", n));
    }
  };
  const size_t count = clashing() ? 300 : 3 * kFlushedTermsPerSlice + 10;
  for (size_t i = 0; i < count; ++i) put(i);
  const uint64_t end = writer->next_sequence();
  size_t slices = 0;
  for (bool done = false; !done; ++slices) {
    const auto flushed = writer->FlushSlice(end);
    ASSERT_TRUE(flushed.ok()) << ToString(flushed.status());
    done = *flushed;
    put(count + slices);
    if (slices % 3 == 0) expect_all();
  }
  EXPECT_GT(slices, 4u);
  EXPECT_GT(writer->recent_bytes(), 0u);
  EXPECT_EQ(*writer->Check(), count);
  Flush();
  EXPECT_EQ(writer->recent_bytes(), 0u);
  Open();
  expect_all();
  EXPECT_EQ(*writer->Check(), count + slices);
}

// Whatever step a flush was at when the node died: what is in no run is given anew, and nothing contradicts it.
TEST_P(DictionaryTest, AFlushThatWasCutShortHarmsNothing) {
  const TermId kept = Put(Term::Iri("http://kept"));
  Flush();
  for (int steps = 1; steps < 8; ++steps) {
    const Term lost = Term::Iri(StrCat("http://lost/", steps));
    for (int i = 0; i < 40; ++i) Put(Term::Literal(StrCat("a term of step ", steps, ", number ", i)));
    Put(lost);
    const uint64_t end = writer->next_sequence();
    bool stored = false;
    for (int i = 0; i < steps && !stored; ++i) stored = *writer->FlushSlice(end);
    Open();
    ASSERT_TRUE(writer->Check().ok()) << ToString(writer->Check().status());
    EXPECT_EQ(*dictionary->Find(Term::Iri("http://kept")), kept);
    EXPECT_EQ(*dictionary->Lookup(kept), Term::Iri("http://kept")) << "its block may have lost terms, too";
    const auto found = *dictionary->Find(lost);
    EXPECT_EQ(*writer->IdOf(lost), found.value_or(*writer->IdOf(lost)));
    Put(Term::Blank("after"));
    std::map<TermId, Term> others;  // They get the numbers of lost ones.
    for (int i = 0; i < 20; ++i) {
      const Term other = Term::Literal(StrCat("another term after step ", steps, ", number ", i));
      others.emplace(Put(other), other);
    }
    Flush();
    ASSERT_TRUE(writer->Check().ok()) << ToString(writer->Check().status());
    EXPECT_EQ(*dictionary->Find(lost), *writer->IdOf(lost));
    for (const auto& [id, term] : others) EXPECT_EQ(*dictionary->Lookup(id), term);
  }
}

// A store of before blocks: a key for each term, one for each fingerprint.
// Who reads a term of 1 MB must not read its neighbours with it.
TEST_P(DictionaryTest, ALargeTermHasABlockToItself) {
  std::vector<std::pair<TermId, Term>> all;
  const auto put = [&](const Term& term) { all.emplace_back(Put(term), term); };
  for (int i = 0; i < 40; ++i) {
    put(Term::Literal(StrCat("a small one, ", i)));
    if (i % 3 == 0) put(Term::Literal(StrCat("large ", i) + std::string(kOwnBlockBytes, 'x')));
  }
  for (int opened = 0; opened < 2; ++opened) {
    for (const auto& [id, term] : all) {
      EXPECT_EQ(*dictionary->Lookup(id), term);
      EXPECT_EQ(*dictionary->Find(term), id);
    }
    Flush();
    EXPECT_EQ(*writer->Check(), all.size());
    Open();
  }
  for (const auto& [id, term] : all) {
    std::string block;
    const uint64_t sequence = SequenceOf(id);
    ASSERT_TRUE(*kv->Get(dense() ? PackedTermsKey(sequence / kPackedTermsPerBlock) : TermBlockKey(sequence / kTermsPerBlock), &block));
    if (TermBlock packed; dense() && DecodePackedTerms(block, &packed).ok()) block = packed.bytes;
    EXPECT_LT(block.size(), rdf::EncodeTerm(term).size() + 500);
  }
}

TEST_P(DictionaryTest, TermsOfAnOlderFormatStay) {
  writer.reset(), dictionary.reset();
  KvBatch batch;
  std::map<Hash128, std::string> lists;
  std::vector<TermId> ids;
  for (uint64_t sequence = 1; sequence < 21; ++sequence) {
    const std::string bytes = rdf::EncodeTerm(Term::Literal(StrCat("an older term, ", sequence)));
    batch.Put(TermKey(sequence), bytes);
    ids.push_back(MakeTermId(IdTag::kLiteral, sequence));
    PutBigEndian64(&lists[clashing() ? Clashing(bytes) : Fingerprint(bytes)], ids.back().value());
  }
  for (const auto& [fingerprint, list] : lists) batch.Put(FingerprintKey(fingerprint), list);
  std::string next;
  PutFixed<uint64_t>(&next, 21);
  batch.Put(NextTermKey(), next);
  ASSERT_TRUE(kv->Write(&batch, false).ok());
  for (int opened = 0; opened < 3; ++opened) {
    Open();
    for (uint64_t i = 0; i < 20; ++i) {
      const Term term = Term::Literal(StrCat("an older term, ", i + 1));
      EXPECT_EQ(*writer->IdOf(term), ids[i]);
      EXPECT_EQ(*dictionary->Lookup(ids[i]), term);
    }
    const std::string first = rdf::EncodeTerm(Term::Literal("an older term, 1"));
    std::vector<TermId> found(100);
    ASSERT_EQ(dictionary->FindAll(std::vector<std::string_view>(found.size(), first), nullptr, found), OkStatus());
    EXPECT_EQ(found, std::vector(found.size(), ids[0]));
    const TermId fresh = Put(Term::Iri("http://new"));
    EXPECT_GE(fresh.value() & 0xffff, 32u);  // The next block.
    Flush();
    EXPECT_EQ(*dictionary->Lookup(fresh), Term::Iri("http://new"));
    EXPECT_EQ(*writer->Check(), 21u);
  }
}

TEST_P(DictionaryTest, AStoreKeepsItsLayout) {
  Put(Term::Iri("http://a"));
  Flush();
  writer.reset(), dictionary.reset();
  EXPECT_EQ((*DictionaryWriter::Of(*kv, {.dense_if_empty = !dense()}))->dictionary()->layout(), std::get<Layout>(GetParam()));
  EXPECT_EQ(*ReadLayout(*kv), std::get<Layout>(GetParam()));
}

TEST_P(DictionaryTest, BatchesAndBucketsAgreeWithSingleLookupsWhileTheLastBlockGrows) {
  std::vector<TermId> ids = {kNoTerm, Put(Term::Literal("7", rdf::kXsdInteger))};
  EncodedTerms batch;
  for (int i = 0; i < 150; ++i) {
    const std::string text = StrCat("http://example/", i);
    ids.push_back(Put(i % 3 == 0 ? Term::Literal(text) : i % 3 == 1 ? Term::Iri(text) : Term::Blank(text)));
    if (i % 7 == 0) Flush();
    ASSERT_TRUE(dictionary->LookupAll(ids, &batch).ok());
    ASSERT_EQ(batch.terms.size(), ids.size());
    EXPECT_EQ(batch.terms[0], "");
    std::vector<uint32_t> buckets;
    ASSERT_TRUE(dictionary->BucketsOf(ids, &buckets).ok());
    for (size_t k = 1; k < ids.size(); ++k) {
      const Term term = *dictionary->Lookup(ids[k]);
      ASSERT_EQ(batch.terms[k], rdf::EncodeTerm(term));
      const bool is_flushed = k <= static_cast<size_t>(i - i % 7 + 2);
      ASSERT_EQ(buckets[k], is_flushed && !term.is_literal() ? *dictionary->BucketOf(ids[k]) : kUnknownBucket);
      if (term.is_literal()) continue;
      ASSERT_EQ(*dictionary->BucketOf(ids[k]), BucketOf((clashing() ? Clashing : Fingerprint)(batch.terms[k])));
    }
  }
  batch.bytes_max = 100;
  ASSERT_TRUE(dictionary->LookupAll(ids, &batch).ok());
  EXPECT_EQ(batch.terms.size(), 3u);
  const TermId wrong_tag[] = {MakeTermId(IdTag::kTriple, 2)};
  EXPECT_TRUE(absl::IsDataLoss(dictionary->LookupAll(wrong_tag, &batch)));
}

TEST(PackedTermsTest, SimilarTermsShrinkAndAShortenedBlockIsRefused) {
  std::vector<std::string> texts(kPackedTermsPerBlock);
  for (size_t i = 1; i < texts.size(); ++i) texts[i] = i % 9 == 0 ? "" : StrCat("http://example.org/person/", i, "/address");
  const std::vector<std::string_view> terms(texts.begin(), texts.end());
  for (const size_t count : {size_t{2}, terms.size()}) {
    const std::string bytes = EncodePackedTerms(std::span(terms).first(count));
    EXPECT_LT(bytes.size(), 4 * kPackedTermsPerBlock);
    TermBlock block;
    ASSERT_TRUE(DecodePackedTerms(bytes, &block).ok());
    EXPECT_TRUE(std::ranges::equal(block.terms, std::span(terms).first(count)));
    for (size_t size = 0; size < bytes.size(); ++size)
      EXPECT_TRUE(absl::IsDataLoss(DecodePackedTerms(bytes.substr(0, size), &block))) << size;
  }
}

TEST(TermBlockTest, AMangledBlockIsNone) {
  const std::string block = EncodeTermBlock({"a", "", "ccc"});
  EXPECT_EQ(*DecodeTermBlock(block), (std::vector<std::string_view>{"a", "", "ccc"}));
  for (size_t size = 0; size < block.size(); ++size)
    EXPECT_FALSE(DecodeTermBlock(std::string_view(block).substr(0, size))) << size;
  EXPECT_FALSE(DecodeTermBlock(block + "x"));
  EXPECT_FALSE(DecodeTermBlock(std::string("\x11", 1)));
}

// What a query worker does while the loop adds and flushes: a term never disappears in between.
TEST(RecentTermsTest, ChainsOfOneFingerprintOutliveTheirOldest) {
  RecentTerms terms(5);
  const Hash128 a{1, 1}, b{2, 2};
  terms.Add(a, "a0", TermId(5));
  terms.Add(b, "b0", TermId(6));
  terms.Add(a, "a1", TermId(7));
  EXPECT_EQ(terms.Find(a, "a0"), TermId(5));
  EXPECT_EQ(terms.Find(a, "a1"), TermId(7));
  terms.DropFirst();
  terms.DropFirst();
  EXPECT_EQ(terms.Find(a, "a0"), std::nullopt);
  EXPECT_EQ(terms.Find(b, "b0"), std::nullopt);
  EXPECT_EQ(terms.Find(a, "a1"), TermId(7));
  terms.Add(b, "b1", TermId(8));
  EXPECT_EQ(terms.Find(b, "b1"), TermId(8));
  std::string bytes;
  TermId id;
  EXPECT_TRUE(terms.Lookup(8, &bytes, &id));
  EXPECT_EQ(bytes, "b1");
  EXPECT_FALSE(terms.Lookup(6, &bytes, &id));
  EXPECT_FALSE(terms.Lookup(9, &bytes, &id));
  EXPECT_EQ(terms.bytes(), 4u);
  EXPECT_EQ(terms.first_sequence(), 7u);
  EXPECT_EQ(terms.end_sequence(), 9u);
  terms.SkipTo(16);
  terms.Add(a, "a2", TermId(16));
  EXPECT_EQ(terms.Find(a, "a2"), TermId(16));
  while (terms.first_sequence() < 16) terms.DropFirst();
  EXPECT_EQ(terms.Find(a, "a2"), TermId(16));
  EXPECT_EQ(terms.Find(b, "b1"), std::nullopt);
}

TEST_P(DictionaryTest, CheckNoticesDamage) {
  const TermId a = Put(Term::Iri("http://a")), b = Put(Term::Iri("http://b"));
  Flush();
  ASSERT_TRUE(writer->Check().ok());
  const std::string term_a = rdf::EncodeTerm(Term::Iri("http://a")),
                    term_b = rdf::EncodeTerm(Term::Iri("http://b"));
  const auto check_with = [&](const std::vector<std::string_view>& block) {
    KvBatch batch;
    batch.Put(dense() ? PackedTermsKey(0) : TermBlockKey(0), dense() ? EncodePackedTerms(block) : EncodeTermBlock(block));
    EXPECT_TRUE(kv->Write(&batch, false).ok());
    return writer->Check().status().code();
  };
  EXPECT_EQ(check_with({"", term_b, term_b}), absl::StatusCode::kDataLoss);
  EXPECT_EQ(check_with({"", term_a}), absl::StatusCode::kDataLoss);
  EXPECT_EQ(check_with({"", term_a, term_b}), absl::StatusCode::kOk);
  if (dense()) return;
  KvBatch batch;
  batch.Put(TermKey(99), term_a);  // Of the older format, without a list.
  ASSERT_TRUE(kv->Write(&batch, false).ok());
  EXPECT_EQ(writer->Check().status().code(), absl::StatusCode::kDataLoss);
  EXPECT_NE(a, b);
}

TEST(TermCacheTest, GrowsAndForgetsNothingBelowItsBound) {
  TermCache cache(1u << 14);
  const auto text = [](uint64_t id) { return StrCat("term ", id); };
  for (uint64_t id = 1; id <= 3000; ++id) cache.Insert(Fingerprint(text(id)), text(id), TermId(id));
  int kept = 0;
  for (uint64_t id = 1; id <= 3000; ++id) {
    std::string bytes;
    const bool known = cache.Lookup(TermId(id), &bytes);
    if (known) {
      EXPECT_EQ(bytes, text(id));
    }
    const auto found = cache.Find(Fingerprint(text(id)), text(id));
    if (found) {
      EXPECT_EQ(*found, TermId(id));
    }
    kept += known && found;
  }
  EXPECT_GT(kept, 2950);  // A set of four may be full before its table is.
  EXPECT_FALSE(cache.Find(Fingerprint(text(1)), "another with that fingerprint"));
}

TEST(TermCacheTest, TheLeastRecentlyUsedGoes) {
  TermCache cache(4);  // One set.
  const auto insert = [&](uint64_t id) {
    cache.Insert(Fingerprint(StrCat(id)), StrCat(id), TermId(id));
  };
  const auto find = [&](uint64_t id) { return cache.Find(Fingerprint(StrCat(id)), StrCat(id)); };
  for (uint64_t id = 1; id <= 4; ++id) insert(id);
  EXPECT_TRUE(find(1));
  insert(5);
  EXPECT_FALSE(find(2));
  for (const uint64_t id : {1, 3, 4, 5}) EXPECT_TRUE(find(id)) << id;
}

INSTANTIATE_TEST_SUITE_P(RealAndClashing, DictionaryTest,
                         testing::Combine(testing::Bool(), testing::Values(Layout::kBucketed, Layout::kDense)));

}  // namespace
}  // namespace quadraft::store
