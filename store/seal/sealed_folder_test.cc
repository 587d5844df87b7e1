#include "store/seal/sealed_folder.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "store/seal/testing.h"

namespace quadraft::seal {
namespace {

using Files = std::map<std::string, std::string>;

Files SampleFiles() {
  return {{"log/a", MarkedBytes(100)},
          {"state/b", MarkedBytes(2 * kFrameBytes + 1, 5)},
          {"audit/c", MarkedBytes(kFrameBytes, 9)}};
}

void WriteSamples(SealBed& bed) {
  for (const auto& [path, bytes] : SampleFiles()) bed.Write(path, bytes);
}

void ExpectSamples(SealBed& bed) {
  for (const auto& [path, bytes] : SampleFiles()) EXPECT_EQ(bed.Read(path), bytes) << path;
}

int PlainSamples(SealBed& bed) {
  int plain = 0;
  for (const auto& [path, bytes] : SampleFiles()) plain += bed.IsPlain(path) ? 1 : 0;
  return plain;
}

class SealedFolderTest : public testing::Test {
 protected:
  void SetUp() override {
    WriteSamples(bed_);
    ASSERT_TRUE(bed_.TurnOn().ok());
  }
  // Starts with that key, which must be refused without a single write.
  std::string Refusal(SealBed::Provider master = SealBed::Master("first")) {
    uint64_t writes = 0;
    bed_.stored().OnWrite([&writes](uint64_t) { ++writes; });
    const Status started = bed_.Start(std::move(master));
    bed_.stored().OnWrite(nullptr);
    EXPECT_TRUE(absl::IsFailedPrecondition(started)) << started;
    EXPECT_EQ(writes, 0U);
    return Message(started);
  }
  static bool Has(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
  }

  SealBed bed_;
};

TEST_F(SealedFolderTest, OneSweepTurnsOnRotatesAndTurnsOff) {
  EXPECT_EQ(PlainSamples(bed_), 0);
  EXPECT_EQ(SealingOf(bed_.stored()).value(), FolderSealing::kSealed);
  const KeyId first = bed_.disk().current_key();
  ASSERT_TRUE(bed_.TurnOn().ok());
  ASSERT_EQ(bed_.folder().keyring()->data_keys.size(), 1U);
  EXPECT_NE(bed_.disk().current_key(), first);
  ASSERT_TRUE(bed_.Start().ok());
  ExpectSamples(bed_);
  ASSERT_TRUE(bed_.folder().BeginUnsealing().ok());
  EXPECT_EQ(SealingOf(bed_.stored()).value(), FolderSealing::kMixed);
  ASSERT_TRUE(bed_.SweepToEnd().ok());
  bed_.Crash(sim::CrashStyle::kLoseAll);
  for (const auto& [path, bytes] : SampleFiles()) EXPECT_EQ(bed_.stored().Peek(path), bytes);
  EXPECT_EQ(SealingOf(bed_.stored()).value(), FolderSealing::kPlain);
  EXPECT_TRUE(CheckReadable(bed_.stored()).ok());
  EXPECT_TRUE(bed_.stored().List(kGuardDirectory)->empty());
}

TEST_F(SealedFolderTest, AWrongKeyNamesTheRightOneAndRepairsNothing) {
  ASSERT_TRUE(bed_.stored().FlipBit("keyring", 40, 0).ok());
  EXPECT_TRUE(Has(Refusal(SealBed::Master("other")), SealBed::Master("first")->Name()));
  EXPECT_TRUE(Has(Message(CheckReadable(bed_.stored())), SealBed::Master("first")->Name()));
  ASSERT_TRUE(bed_.Start().ok());
  EXPECT_EQ(bed_.stored().Peek("keyring"), bed_.stored().Peek("keyring-2"));
  ExpectSamples(bed_);
}

TEST_F(SealedFolderTest, LostKeyringsAreNoDamage) {
  const std::string keyring = bed_.stored().Peek("keyring");
  ASSERT_TRUE(bed_.stored().FlipBit("keyring", 40, 0).ok());
  ASSERT_TRUE(bed_.stored().LoseFile("keyring-2").ok());
  EXPECT_TRUE(Has(Refusal(), "both copies of its keyring are lost"));
  ASSERT_TRUE(bed_.stored().LoseFile("keyring").ok());
  EXPECT_TRUE(Has(Refusal(), "both copies of its keyring are lost"));
  ASSERT_TRUE(bed_.stored().Remove(StrCat(kGuardDirectory, "/encrypted")).ok());
  EXPECT_TRUE(Has(Refusal(), "both copies of its keyring are lost")) << "the headers tell";
  EXPECT_TRUE(absl::IsFailedPrecondition(CheckReadable(bed_.stored())));
  bed_.Forge("keyring-2", keyring);
  ASSERT_TRUE(bed_.Start().ok());
  ExpectSamples(bed_);
}

TEST_F(SealedFolderTest, AnOlderKeyringNamesTheMissingDataKey) {
  const std::string older = bed_.stored().Peek("keyring");
  ASSERT_TRUE(bed_.TurnOn().ok());
  const KeyId needed = bed_.disk().current_key();
  for (const std::string_view path : kKeyringFiles) bed_.Forge(std::string(path), older);
  EXPECT_TRUE(Has(Refusal(), KeyIdText(needed)));
}

TEST_F(SealedFolderTest, ThePhaseOfAKeyringCannotBeForged) {
  Keyring forged = *bed_.folder().keyring();
  forged.phase = Phase::kUnsealing;
  forged.ring_key = crypto::Key();
  const std::string bytes = EncodeKeyring(forged, bed_.Secret(crypto::kNonceBytes));
  for (const std::string_view path : kKeyringFiles) bed_.Forge(std::string(path), bytes);
  EXPECT_TRUE(Has(Refusal(), "was altered"));
}

TEST_F(SealedFolderTest, ASilentProviderIsWaitedFor) {
  const SealBed::Provider master = SealBed::Master("first");
  master->set_silent(true);
  EXPECT_TRUE(absl::IsUnavailable(bed_.Start(master, nullptr, seconds(3))));
  bed_.executor().RunAfter(seconds(100), [&] { master->set_silent(false); });
  ASSERT_TRUE(bed_.Start(master, nullptr, seconds(200)).ok());
  master->set_silent(true);
  const KeyId key = bed_.disk().current_key();
  EXPECT_TRUE(absl::IsUnavailable(bed_.Rotate()));
  EXPECT_EQ(bed_.disk().current_key(), key);
  ExpectSamples(bed_);
}

TEST_F(SealedFolderTest, ANewMasterKeyRotatesTheDataKeys) {
  const KeyId first = bed_.disk().current_key();
  ASSERT_TRUE(bed_.Start(SealBed::Master("second"), SealBed::Master("first")).ok());
  EXPECT_NE(bed_.disk().current_key(), first);
  EXPECT_EQ(bed_.folder().keyring()->former_master, SealBed::Master("first")->Name());
  bed_.Crash(sim::CrashStyle::kLoseAll);
  EXPECT_TRUE(Has(Refusal(), SealBed::Master("second")->Name()));
  ASSERT_TRUE(bed_.Start(SealBed::Master("second")).ok());
  ASSERT_TRUE(bed_.SweepToEnd().ok());
  ExpectSamples(bed_);
}

TEST_F(SealedFolderTest, ADamagedFileKeepsNoOldKeyAlive) {
  ASSERT_TRUE(bed_.stored().FlipBit("state/b", kHeadersBytes + 100, 0).ok());
  ASSERT_TRUE(bed_.TurnOn().ok());
  EXPECT_EQ(bed_.Read("state/b"),
            std::string(kFrameBytes, '\0') + SampleFiles()["state/b"].substr(kFrameBytes));
}

TEST_F(SealedFolderTest, TheSweepWaitsForRoom) {
  ASSERT_TRUE(bed_.Rotate().ok());
  bed_.stored().set_capacity_bytes(bed_.stored().used_bytes() + (1 << 20));
  EXPECT_TRUE(absl::IsResourceExhausted(bed_.SweepToEnd()));
  bed_.stored().set_capacity_bytes(sim::SimDiskOptions().capacity_bytes);
  ASSERT_TRUE(bed_.SweepToEnd().ok());
  ExpectSamples(bed_);
}

TEST_F(SealedFolderTest, TheSweepObeysTheThrottle) {
  bed_.Write("state/large", MarkedBytes(400'000));
  ASSERT_TRUE(bed_.Rotate().ok());
  replica::Throttle throttle;
  throttle.SetRate(100'000);
  Sweep sweep(bed_.below(), bed_.folder(), &throttle);
  const MonotonicTime began = bed_.clock().Now();
  while (bed_.folder().needs_sweep()) ASSERT_TRUE(bed_.Run(sweep.Step()).ok());
  EXPECT_GT(bed_.clock().Now() - began, milliseconds(3800));
}

TEST_F(SealedFolderTest, AFileThatIsRenamedDuringTheListingIsNotMissed) {
  for (int i = 0; i < 40; ++i) bed_.Write(StrCat("state/empty-", i), "");
  ASSERT_TRUE(bed_.Rotate().ok());
  for (const char* const path : {"log/a", "state/b"}) ASSERT_TRUE(bed_.disk().Remove(path).ok());
  std::optional<Status> listed;
  bed_.Spawn(bed_.sweep().Step(), &listed);
  ASSERT_FALSE(listed) << "it has looked at log/, and not yet at audit/";
  ASSERT_TRUE(bed_.disk().Rename("audit/c", "log/c").ok());
  bed_.below().RunUntilIdle();
  ASSERT_TRUE(bed_.SweepToEnd().ok());
  EXPECT_EQ(bed_.Read("log/c"), SampleFiles()["audit/c"]);
}

// Turns encryption on, changes the master key and turns encryption off, while a log is written.
// `synced` receives what the log has promised.
Status RunWholeLife(SealBed& bed, std::string* synced) {
  const auto sweep_while_writing = [&]() -> Status {
    QR_ASSIGN_OR_RETURN(const auto log, bed.disk().Open("log/busy", OpenMode::kAppend));
    while (bed.folder().needs_sweep()) {
      const Status step = bed.Run(bed.sweep().Step());
      const std::string record = MarkedBytes(50, synced->size());
      QR_RETURN_IF_ERROR(log->Append(record));
      QR_RETURN_IF_ERROR(log->SyncNow());
      *synced += record;
      QR_RETURN_IF_ERROR(step);
    }
    return OkStatus();
  };
  QR_RETURN_IF_ERROR(bed.Rotate());
  QR_RETURN_IF_ERROR(sweep_while_writing());
  QR_RETURN_IF_ERROR(bed.Start(SealBed::Master("second"), SealBed::Master("first")));
  QR_RETURN_IF_ERROR(sweep_while_writing());
  QR_RETURN_IF_ERROR(bed.folder().BeginUnsealing());
  return sweep_while_writing();
}

// Returns false once the life has fewer operations than `n`.
bool SurvivesFaultAt(uint64_t n, bool dies) {
  SealBed bed(n);
  WriteSamples(bed);
  std::string synced = MarkedBytes(10);
  bed.Write("log/busy", synced);
  bool hit = false;
  if (dies) bed.stored().DieAtNth(sim::kDiskAny, n, [&hit] { hit = true; });
  if (!dies) bed.stored().FailNth(sim::kDiskAny, n);
  const Status lived = RunWholeLife(bed, &synced);
  EXPECT_TRUE(lived.ok() || absl::IsUnavailable(lived)) << n << ": " << lived;
  if (dies ? !hit : bed.stored().nth_pending()) return false;
  bed.Crash(n % 2 == 0 ? sim::CrashStyle::kReorderNames : sim::CrashStyle::kAny);
  const Status started = bed.Start(SealBed::Master("second"), SealBed::Master("first"));
  EXPECT_TRUE(started.ok()) << n << ": " << started;
  EXPECT_TRUE(bed.SweepToEnd().ok()) << n;
  ExpectSamples(bed);
  EXPECT_TRUE(ReadForRecovery(bed.disk(), "log/busy").value_or("").starts_with(synced)) << n;
  EXPECT_EQ(PlainSamples(bed), bed.folder().keyring() ? 0 : 3) << n;
  return !testing::Test::HasFailure();
}

TEST(FolderFaultTest, ThePowerMayFailAtEveryOperation) {
  uint64_t n = 1;
  while (SurvivesFaultAt(n, /*dies=*/true)) ++n;
  EXPECT_GT(n, 200U);
}

TEST(FolderFaultTest, EveryOperationMayFail) {
  uint64_t n = 1;
  while (SurvivesFaultAt(n, /*dies=*/false)) ++n;
  EXPECT_GT(n, 200U);
}

}  // namespace
}  // namespace quadraft::seal
