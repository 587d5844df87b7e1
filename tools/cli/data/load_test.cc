// The parts of `quadraft load` that need no cluster. tools/e2e/load_test.sh runs the command.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <future>
#include <set>
#include <string>
#include <vector>

#include "core/http/testing.h"
#include "core/txn/client_write_set.h"
#include "core/txn/write_set.h"
#include "tools/cli/common/rdf_file.h"
#include "tools/cli/common/time_left.h"
#include "tools/cli/data/disk_forecast.h"
#include "tools/cli/data/load_batches.h"
#include "tools/cli/data/load_blank_nodes.h"
#include "tools/cli/data/load_journal.h"
#include "tools/cli/data/load_progress.h"
#include "tools/cli/data/load_reader.h"

namespace quadraft::cli {
namespace {

std::vector<rdf::Quad> InsertsOf(const std::string& write_set) {
  return txn::DecodeWriteSet(write_set).value_or(txn::WriteSet()).inserts;
}

class LoadFolderTestBase : public testing::Test {
 protected:
  LoadFolderTestBase() {
    std::filesystem::remove_all(folder_);
    std::filesystem::create_directories(folder_);
  }
  ~LoadFolderTestBase() override {
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }
  std::string Write(std::string_view name, std::string_view text) const {
    const std::string path = StrCat(folder_, "/", name);
    std::ofstream(path, std::ios::binary) << text;
    return path;
  }

  const std::string folder_ = StrCat(testing::TempDir(), "/load_test_",
                                     testing::UnitTest::GetInstance()->current_test_info()->name());
};

class LoadReaderTest : public LoadFolderTestBase {
 protected:
  struct Outcome {
    std::vector<rdf::Quad> quads;
    std::string error, notes, warning;
    BlankNodeDigest blank_nodes;
    size_t chunks = 0;
    std::optional<uint64_t> identity;
  };

  // Returns about 200 bytes for each line, so 8,000 lines are cut into four chunks.
  static std::string Lines(int first, int end, std::string_view line_end = "\n") {
    std::string text;
    for (int i = first; i < end; ++i)
      StrAppend(&text, "_:s", i / 3, " <a:p> \"", std::string(180, 'x'), i, "\" .", line_end);
    return text;
  }

  static Outcome InParallel(const std::vector<std::string>& paths,
                            const LoadReader::Options& options) {
    Outcome outcome;
    LoadReader reader(InspectFiles(paths, options.file).value_or(std::vector<LoadFile>()), options);
    while (!reader.done()) {
      const auto ready = std::make_shared<std::promise<void>>();
      const std::future<void> called = ready->get_future();
      reader.WhenReady([ready] { ready->set_value(); });
      called.wait();
      const LoadChunk chunk = reader.Take();
      for (rdf::Quad& quad : InsertsOf(chunk.quads.Encode()))
        outcome.quads.push_back(std::move(quad));
      outcome.error = Message(chunk.status);
      outcome.notes += chunk.notes;
      outcome.warning += chunk.warning;
      outcome.blank_nodes.prefix = chunk.blank_prefix;
      outcome.blank_nodes.Add(chunk.quads);
      outcome.identity = chunk.identity;
      ++outcome.chunks;
    }
    return outcome;
  }

  static Outcome InOneThread(const std::vector<std::string>& paths, const FileOptions& options) {
    Outcome outcome;
    for (size_t i = 0; i < paths.size() && outcome.error.empty(); ++i) {
      const std::unique_ptr<RdfFile> file = RdfFile::Open(paths[i], options).value();
      file->reader().OnQuad([&](rdf::Quad&& quad) {
        outcome.quads.push_back(std::move(quad));
        return OkStatus();
      });
      while (!file->done()) outcome.error = Message(file->Step());
      if (outcome.error.empty()) outcome.notes += file->Notes();
    }
    return outcome;
  }

  static Outcome ExpectAsInOneThread(const std::vector<std::string>& paths,
                                     const FileOptions& options = {}) {
    Outcome parallel = InParallel(paths, {.file = options, .threads = 3, .identifies = false});
    const Outcome serial = InOneThread(paths, options);
    EXPECT_TRUE(parallel.quads == serial.quads);
    EXPECT_EQ(parallel.error, serial.error);
    EXPECT_EQ(parallel.notes, serial.notes);
    return parallel;
  }
};

TEST_F(LoadReaderTest, FilesOfEverySortComeInInputOrder) {
  std::string unended = Lines(0, 8000);
  unended.pop_back();
  const Outcome outcome = ExpectAsInOneThread(
      {Write("a.nt", "\xEF\xBB\xBF" + unended), Write("b.ttl", Lines(8000, 12000)),
       Write("c.nt", ""), Write("d.nq.gz", http::Gzip(Lines(12000, 18000))),
       Write("e.ttl", "[] <a:p> (1) .")});
  EXPECT_EQ(outcome.quads.size(), 18003u);
  EXPECT_GE(outcome.chunks, 10u);
}

TEST_F(LoadReaderTest, ErrorNamesTheLineOfTheFileWithEveryLineEnd) {
  for (const std::string_view end : {"\n", "\r\n", "\r"}) {
    const std::string text =
        StrCat(Lines(0, 6000, end), end, "<a:s> <a:p> bad .", end, Lines(0, 3000, end));
    const Outcome outcome = ExpectAsInOneThread({Write("a.nt", text), Write("b.nt", Lines(0, 1))});
    EXPECT_NE(outcome.error.find("a.nt: line 6002, column 13"), std::string::npos) << outcome.error;
  }
}

TEST_F(LoadReaderTest, ByteOrderMarkIsAnErrorAtTheStartOfALaterChunk) {
  // The comment ends exactly where the first chunk does.
  const std::string comment = StrCat(std::string((512 << 10) - 1, '#'), "\n");
  const Outcome outcome =
      ExpectAsInOneThread({Write("a.nt", StrCat(comment, "\xEF\xBB\xBF", Lines(0, 1)))});
  EXPECT_NE(outcome.error.find("line 2, column 1"), std::string::npos) << outcome.error;
}

TEST_F(LoadReaderTest, SkippedLinesAreCountedOverAllChunks) {
  std::string text;
  for (int i = 0; i < 8; ++i) StrAppend(&text, Lines(i * 1000, (i + 1) * 1000), "bad\n");
  const Outcome outcome = ExpectAsInOneThread({Write("a.nt", text)}, {.skip_bad_lines = true});
  EXPECT_NE(outcome.notes.find("8 bad lines"), std::string::npos) << outcome.notes;
  EXPECT_NE(outcome.notes.find("line 5005,"), std::string::npos) << outcome.notes;
}

TEST_F(LoadReaderTest, TruncatedCompressedFileIsAnError) {
  const std::string packed = http::Gzip(Lines(0, 6000));
  const Outcome outcome =
      ExpectAsInOneThread({Write("a.nt.gz", packed.substr(0, packed.size() - 500))});
  EXPECT_NE(outcome.error, "");
}

TEST_F(LoadReaderTest, ChangedFileHasAnotherIdentityAndOtherBlankNodes) {
  const Outcome first = InParallel({Write("a.nt", Lines(0, 2))}, {});
  const Outcome same = InParallel({Write("a.nt", Lines(0, 2))}, {});
  const Outcome changed = InParallel({Write("a.nt", Lines(0, 1) + Lines(2, 3))}, {});
  ASSERT_TRUE(first.identity.has_value());
  EXPECT_EQ(first.identity, same.identity);
  EXPECT_TRUE(first.quads == same.quads);
  EXPECT_NE(first.identity, changed.identity);
  EXPECT_NE(first.quads.at(0).subject.value, changed.quads.at(0).subject.value);
}

TEST_F(LoadReaderTest, EqualFilesHaveTheirOwnBlankNodesWithTheSameBase) {
  const Outcome outcome = InParallel({Write("a.nt", Lines(0, 1)), Write("b.nt", Lines(0, 1))},
                                     {.file = {.reader = {.base = "a:"}}});
  EXPECT_NE(outcome.quads.at(0).subject.value, outcome.quads.at(1).subject.value);
}

class CorrectedFileTest : public LoadReaderTest {
 protected:
  Outcome Read(std::string_view text) const {
    return InParallel({Write("a.ttl", StrCat("PREFIX : <a:> ", text))}, {.blank_nodes = notes_});
  }
  // Returns the prefix with which the unfinished load has sent the quads before the mistake.
  std::string FailToLoad(std::string_view text) const {
    const Outcome outcome = Read(StrCat(text, " mistake"));
    EXPECT_TRUE(notes_.Record(path_, outcome.blank_nodes));
    return outcome.blank_nodes.prefix;
  }

  const std::string path_ = folder_ + "/a.ttl";
  const BlankNodeNotes notes_{folder_ + "/notes", ""};
};

TEST_F(CorrectedFileTest, KeepsItsBlankNodesThroughCorrectionsAndAfterwards) {
  const std::string prefix = FailToLoad(":s :p [ :q 1 ] .");
  EXPECT_EQ(FailToLoad(":s :p [ :q 1 ] . :s :p <<( _:b :q 2 )>> ."), prefix);
  const std::string corrected = ":new :p 0 . :s :p [ :q 1 ] . :s :p <<( _:b :q 2 )>> . [] :q 3 .";
  EXPECT_EQ(Read(corrected).blank_nodes.prefix, prefix);
  EXPECT_EQ(Read(corrected).warning, "");
  notes_.Finish(path_);
  EXPECT_EQ(Read(corrected).blank_nodes.prefix, prefix);
  EXPECT_NE(Read(corrected + " [] :q 4 .").blank_nodes.prefix, prefix);
}

TEST_F(CorrectedFileTest, NeverMergesItsBlankNodesWithOtherOnes) {
  const std::string prefix = FailToLoad("[] :q 1 . [] :q 2 . :s :p <<( _:b :q 3 )>> .");
  // A run that is interrupted earlier must not shorten the part that is compared.
  EXPECT_EQ(Read("[] :q 1 . [] :q 2 . :s :p <<( _:b :q 3 )>> . mistake").blank_nodes.prefix,
            prefix);
  EXPECT_TRUE(notes_.Record(path_, {.prefix = prefix}));
  for (const char* other : {"[] :q 0 . [] :q 1 . [] :q 2 .", "[] :q 1 .",
                            "[] :q 1 . [] :q 2 . :s :p <<( _:c :q 3 )>> ."}) {
    const Outcome outcome = Read(other);
    EXPECT_NE(outcome.blank_nodes.prefix, prefix) << other;
    EXPECT_NE(outcome.warning.find("it gets other blank nodes"), std::string::npos) << other;
  }
}

TEST_F(CorrectedFileTest, SendsNothingIfItHasAnEarlierMistakeNow) {
  FailToLoad("[] :q 1 . [] :q 2 .");
  const Outcome outcome = Read("[] :q 1 . worse [] :q 2 .");
  EXPECT_NE(outcome.error.find("a.ttl: line 1, column 25"), std::string::npos) << outcome.error;
  EXPECT_TRUE(outcome.quads.empty());
}

// Returns quads whose objects are the numbers in [first, end). Some subjects are blank nodes.
txn::WriteSetBuilder Numbered(int first, int end) {
  txn::WriteSetBuilder chunk;
  for (int i = first; i < end; ++i) {
    const std::string name = StrCat("s", i / 2);
    const rdf::Quad quad{i % 3 == 0 ? rdf::Term::Blank(name) : rdf::Term::Iri("a:" + name),
                         rdf::Term::Iri("a:p"), rdf::Term::Literal(StrCat(i))};
    chunk.Insert(chunk.AddTerms(quad));
  }
  return chunk;
}

std::vector<int> NumbersIn(const std::string& write_set) {
  std::vector<int> numbers;
  for (const rdf::Quad& quad : InsertsOf(write_set))
    numbers.push_back(std::stoi(quad.object.value));
  return numbers;
}

std::vector<uint32_t> ThreeShards() {
  return FirstBucketsIn(
      R"([{"buckets": [0, 4999]}, {"buckets": [5000, 9999]}, {"buckets": [10000, 16383]}])");
}

TEST(LoadBatchesTest, AnswerThatIsNoShardMapCountsAsOneShard) {
  EXPECT_EQ(ThreeShards(), std::vector<uint32_t>({0, 5000, 10000}));
  for (const char* answer : {"", "[]", "[1]", R"([{"buckets": [5, 9]}])",
                             R"([{"buckets": [0, 9]}, {"buckets": [99999, 9]}])"})
    EXPECT_EQ(FirstBucketsIn(answer), std::vector<uint32_t>({0})) << answer;
}

TEST(LoadBatchesTest, EachBatchIsAcceptedAndLiesInOneShardInInputOrder) {
  const node::ShardMap map(ThreeShards(), &Fingerprint);
  LoadBatches batches(1024, "px", ThreeShards());
  batches.Add(Numbered(0, 501));
  batches.Add(Numbered(501, 1000));
  std::vector<std::vector<int>> by_shard(3);
  for (const LoadBatch& batch : batches.TakeAll()) {
    EXPECT_LT(batch.write_set.size(), 1100u);
    const std::string stored = txn::AcceptClientWriteSet(batch.write_set, "px").value_or("");
    std::set<size_t> shards;
    for (const rdf::Quad& quad : InsertsOf(stored)) shards.insert(map.Of(quad.subject));
    ASSERT_EQ(shards.size(), 1u);
    for (const int number : NumbersIn(stored)) by_shard[*shards.begin()].push_back(number);
  }
  for (const std::vector<int>& numbers : by_shard) EXPECT_TRUE(std::ranges::is_sorted(numbers));
  EXPECT_EQ(by_shard[0].size() + by_shard[1].size() + by_shard[2].size(), 1000u);
}

TEST(LoadBatchesTest, BatchIsBoundedInQuadsAndInExpandedBytes) {
  LoadBatches batches(8u << 20, "");
  batches.Add(Numbered(0, LoadBatches::kQuadsMax));
  EXPECT_TRUE(batches.TakeFull().empty());
  batches.LimitExpandedBytes(100);
  batches.Add(Numbered(0, 30));
  const std::vector<LoadBatch> full = batches.TakeFull();
  ASSERT_GT(full.size(), 3u);
  EXPECT_EQ(full[0].quads, LoadBatches::kQuadsMax);
  EXPECT_LT(full[1].quads, 10u);
}

TEST(LoadBatchesTest, LimitOfExpandedBytesReplacesThatOfQuads) {
  LoadBatches batches(16u << 20, "");
  batches.LimitExpandedBytes(8u << 20);
  batches.Add(Numbered(0, LoadBatches::kQuadsMax + 1));
  EXPECT_EQ(batches.TakeAll().size(), 1u);
}

TEST(LoadBatchesTest, EachRunSendsExactlyWhatTheEarlierOnesHaveNotStored) {
  std::vector<QuadRange> journal;
  std::multiset<int> stored;
  // Each run has other batches and shards, and only the last one gets all of its batches stored.
  for (const size_t run : {1, 2, 3}) {
    LoadBatches batches(run * 400, "", ThreeShards());
    for (const int file : {0, 1}) {
      std::vector<QuadRange> ranges = journal;
      std::erase_if(ranges,
                    [&](const QuadRange& range) { return std::cmp_not_equal(range.file, file); });
      batches.BeginFile(file, ranges);
      batches.Add(Numbered(file * 1000, file * 1000 + 700));
      batches.SetShards(file == 0 ? std::vector<uint32_t>{0, static_cast<uint32_t>(run * 3000)}
                                  : std::vector<uint32_t>{0});
      batches.Add(Numbered(file * 1000 + 700, file * 1000 + 1000));
    }
    EXPECT_EQ(batches.skipped(), stored.size());
    const std::vector<int> sample = NumbersIn(batches.SampleOfSkipped());
    EXPECT_EQ(sample.empty(), run == 1);
    for (const int number : sample) EXPECT_TRUE(stored.contains(number)) << number;
    const std::vector<LoadBatch> all = batches.TakeAll();
    for (size_t i = 0; i < all.size(); i += run < 3 ? 3 : 1) {
      journal.insert(journal.end(), all[i].ranges.begin(), all[i].ranges.end());
      for (const int number : NumbersIn(all[i].write_set)) stored.insert(number);
    }
  }
  EXPECT_EQ(stored.size(), 2000u);
  EXPECT_EQ(std::set<int>(stored.begin(), stored.end()).size(), 2000u);
}

TEST(LoadBatchesTest, SamplesHaveEverySkippedGraphEvenBeyondOneBatch) {
  constexpr int kGraphs = 100, kQuads = 10 * kGraphs;
  LoadBatches batches(400, "");
  batches.BeginFile(1, {{1, {0, kShardBucketCount}, 0, kQuads}});
  for (const int first : {0, kQuads / 2 + 5}) {
    txn::WriteSetBuilder chunk;
    for (int i = first; i < (first == 0 ? kQuads / 2 + 5 : kQuads); ++i) {
      chunk.Insert(
          chunk.AddTerms({rdf::Term::Iri("a:s"), rdf::Term::Iri("a:p"),
                          rdf::Term::Literal(StrCat(i)), rdf::Term::Iri(StrCat("a:g", i / 10))}));
    }
    batches.Add(chunk);
  }
  std::vector<int> sampled, expected;
  for (const std::string& sample : batches.SamplesOfSkipped()) {
    EXPECT_LT(sample.size(), 450u);
    for (const int number : NumbersIn(sample)) sampled.push_back(number);
  }
  for (int i = 0; i < kQuads; i += 10) expected.push_back(i);
  expected.push_back(kQuads - 1);
  EXPECT_EQ(sampled, expected);
  EXPECT_TRUE(batches.samples_are_complete());
}

class LoadJournalTest : public LoadFolderTestBase {
 protected:
  std::vector<QuadRange> Recorded(std::string_view name = "load") const {
    return LoadJournal::Open(folder_, name)->RangesOf(7);
  }
  std::filesystem::path OnlyFile() const {
    return std::filesystem::directory_iterator(folder_)->path();
  }
  const QuadRange first_{7, {0, 5}, 0, 10}, second_{7, {5, 9}, 3, 12}, third_{7, {0, 5}, 10, 20};
};

TEST_F(LoadJournalTest, KeepsRecordsByLoadAndFileUntilItIsRemoved) {
  LoadJournal::Open(folder_, "load")->Record({first_, {8, {0, 5}, 0, 5}, second_});
  EXPECT_EQ(Recorded(), std::vector({first_, second_}));
  EXPECT_TRUE(Recorded("another load").empty());
  const auto journal = LoadJournal::Open(folder_, "load");
  EXPECT_EQ(LoadJournal::Open(folder_, "load"), nullptr) << "two runs share a journal";
  journal->Remove();
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
}

TEST_F(LoadJournalTest, GoesOnBehindATornOrDamagedRecord) {
  LoadJournal::Open(folder_, "load")->Record({first_, second_});
  std::filesystem::resize_file(OnlyFile(), std::filesystem::file_size(OnlyFile()) - 1);
  LoadJournal::Open(folder_, "load")->Record({third_});
  EXPECT_EQ(Recorded(), std::vector({first_, third_}));
  std::fstream(OnlyFile(), std::ios::in | std::ios::out).seekp(-12, std::ios::end).put('x');
  EXPECT_EQ(Recorded(), std::vector({first_}));
}

TEST_F(LoadJournalTest, Expires) {
  LoadJournal::Open(folder_, "load")->Record({first_});
  std::filesystem::last_write_time(
      OnlyFile(), std::filesystem::last_write_time(OnlyFile()) - 2 * LoadJournal::kKept);
  EXPECT_TRUE(Recorded().empty());
}

TEST(LoadProgressTest, TimeLeftFollowsFromWhatThisRunHasStored) {
  LoadProgress progress{.bytes_total = 1000,
                        .bytes_read = 500,
                        .quads_read = 50'000,
                        .quads_done = 40'000,
                        .quads_timed = 10'000,
                        .seconds = 10};
  EXPECT_EQ(ProgressLine(progress), "load: 40,000 quads  1,000 quads/s  40 %  60 s left");
  progress.seconds = 2000;
  EXPECT_EQ(ProgressLine(progress), "load: 40,000 quads  5 quads/s  40 %  3 h 20 min left");
  progress.bytes_total.reset();
  EXPECT_EQ(ProgressLine(progress), "load: 40,000 quads  5 quads/s");
}

TEST(DiskForecastTest, RefusesOnlyWhatCannotFit) {
  constexpr uint64_t kBillion = 1'000'000'000;
  EXPECT_TRUE(
      absl::IsFailedPrecondition(ForecastDisk(kBillion, 5 * kBillion, kStoredQuadBytes).status()));
  EXPECT_TRUE(ForecastDisk(kBillion, 7 * kBillion, kStoredQuadBytes)
                  .value()
                  .starts_with("the disk may fill up"));
  EXPECT_EQ(ForecastDisk(kBillion, 100 * kBillion, kStoredQuadBytes).value(), "");
  EXPECT_EQ(ForecastDisk(1000, 0, kStoredQuadBytes).value(), "");
}

TEST(DiskForecastTest, AsksTheFileSystemOfAPath) {
  constexpr uint64_t kTooMany = uint64_t{1} << 52;
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckRoomAt("backup", ".", kTooMany, kBackedUpQuadBytes)));
  EXPECT_TRUE(CheckRoomAt("backup", ".", 1000, kBackedUpQuadBytes).ok());
  EXPECT_TRUE(CheckRoomAt("backup", "s3://bucket/backups", kTooMany, kBackedUpQuadBytes).ok());
}

TEST(ShareTimerTest, FollowsTheRecentRateAndStartsOverWithTheWork) {
  ShareTimer timer;
  const auto note = [&](double sixteenths, int at) {
    return timer.Note(sixteenths / 16, MonotonicTime() + seconds(at));
  };
  EXPECT_EQ(note(0, 0), "");
  EXPECT_EQ(note(1, 100), "");
  EXPECT_EQ(note(2, 160), "  14 min left");
  EXPECT_EQ(note(9, 190), "  30 s left");
  EXPECT_EQ(note(4, 200), "");
  EXPECT_EQ(note(8, 204), "  8 s left");
}

TEST(TimeLeftNoteTest, ExtrapolatesTheRate) {
  EXPECT_EQ(TimeLeftNote(1, 3, seconds(3)), "  9 s left");
  EXPECT_EQ(TimeLeftNote(0, 3, seconds(3)), "");
  EXPECT_EQ(TimeLeftNote(4, -1, seconds(3)), "");
}

}  // namespace
}  // namespace quadraft::cli
