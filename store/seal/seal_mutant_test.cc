// Directed tests for the planted bugs of sealed files and the keyring. Each runs one schedule
// without its bug and with it, and a schedule returns what its user would see.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/env/replace_file.h"
#include "store/log/write_ahead_log.h"
#include "store/seal/testing.h"

namespace quadraft::seal {
namespace {

using sim::CrashStyle;
using SealSchedule = std::string (*)(SealBed& bed);

// A crash has many outcomes, so this returns the first result of any seed that is not `usual`.
std::string RunSealSchedule(SealSchedule schedule, const std::string& usual) {
  constexpr uint64_t kSeeds = 12;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SealBed bed(seed);
    std::string result = schedule(bed);
    if (result != usual) return result;
  }
  return usual;
}

void ExpectSealBug(const std::string& bug, SealSchedule schedule, const std::string& right,
                   const std::string& wrong) {
  EXPECT_EQ(RunSealSchedule(schedule, right), right);
  SetActiveMutants({bug});
  EXPECT_EQ(RunSealSchedule(schedule, right), wrong);
  SetActiveMutants({});
}

std::string CodeOf(const Status& status) { return absl::StatusCodeToString(status.code()); }

// Returns whether the file still begins with `bytes` after a power failure.
std::string AfterCrash(SealBed& bed, const std::string& path, const std::string& bytes) {
  bed.Crash();
  SealBed::Expect(bed.Start());
  return ReadForRecovery(bed.disk(), path).value_or("").starts_with(bytes) ? "kept" : "lost";
}

// Appends three entries, of which each is synced unless it is the last and `syncs_last` is false.
void WriteLog(SealBed& bed, bool syncs_last) {
  const auto log = store::WriteAheadLog::Open(bed, "log", {}).value();
  for (uint64_t index = 1; index <= 3; ++index) {
    const std::vector<raft::Entry> entries = {
        {RaftTerm(1), LogIndex(index), raft::EntryKind::kNormal,
         std::make_shared<const std::string>(MarkedBytes(900))}};
    SealBed::Expect(log->Append(GroupId{1}, entries));
    if (index == 3 && !syncs_last) break;
    bool synced = false;
    log->Sync([&synced](const Status&) { synced = true; });
    while (!synced) bed.below().RunOne();
  }
}

// Steps the sweep until it is in the middle of its first copy.
void BeginFirstCopy(SealBed& bed, std::optional<Status>* copied) {
  SealBed::Expect(bed.Rotate());
  SealBed::Expect(bed.Run(bed.sweep().Step()));
  bed.Spawn(bed.sweep().Step(), copied);
  while (bed.sweep().copied_bytes() == 0) bed.below().RunOne();
}

TEST(SealMutantTest, TwoFramesAreSwapped) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    bed.Write("state/t", MarkedBytes(3 * kFrameBytes));
    const std::string stored = bed.stored().Peek("state/t");
    const size_t first = kHeadersBytes + kFramePlaceBytes, second = first + kStoredFrameBytesMax;
    const size_t length = kStoredFrameBytesMax - kFramePlaceBytes;
    SealBed::Expect(bed.stored().Overwrite("state/t", first, stored.substr(second, length)));
    SealBed::Expect(bed.stored().Overwrite("state/t", second, stored.substr(first, length)));
    return CodeOf(ReadFile(bed.disk(), "state/t").status());
  };
  ExpectSealBug("frame-moved", schedule, "DATA_LOSS", "OK");
}

TEST(SealMutantTest, AFolderIsClonedAndBothCopiesGoOn) {
  const auto schedule = [](SealBed& bed) -> std::string {
    SealBed::Expect(bed.TurnOn());
    bed.Write("log/f", "common");
    const size_t nonce_at = bed.stored().Peek("log/f").size() + kFramePlaceBytes;
    SealBed clone(99);
    clone.stored().Restore(bed.stored().TakeImage());
    SealBed::Expect(clone.Start());
    bed.Write("log/f", "one");
    clone.Write("log/f", "two");
    const auto nonce = [nonce_at](SealBed& one) {
      return one.stored().Peek("log/f").substr(nonce_at, crypto::kNonceBytes);
    };
    return nonce(bed) == nonce(clone) ? "repeated" : "fresh";
  };
  ExpectSealBug("nonce-is-offset", schedule, "fresh", "repeated");
}

TEST(SealMutantTest, ACrashAfterAnAppend) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    bed.Write("log/f", "synced");
    SealBed::Expect(bed.disk().Open("log/f", OpenMode::kAppend).value()->Append(" and not"));
    return AfterCrash(bed, "log/f", "synced");
  };
  ExpectSealBug("last-frame-refilled", schedule, "kept", "lost");
}

TEST(SealMutantTest, ACrashAfterATruncation) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    bed.Write("log/f", "stays and goes");
    SealBed::Expect(bed.disk().Truncate("log/f", 5));
    return AfterCrash(bed, "log/f", "stays");
  };
  ExpectSealBug("truncate-rewrites-in-place", schedule, "kept", "lost");
}

TEST(SealMutantTest, ACrashTearsTheLog) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    WriteLog(bed, /*syncs_last=*/false);
    bed.Crash(CrashStyle::kTear);
    SealBed::Expect(bed.Start());
    return CodeOf(store::WriteAheadLog::Open(bed, "log", {}).status());
  };
  ExpectSealBug("torn-frame-is-damage", schedule, "OK", "DATA_LOSS");
}

// Only the later records say that the first one was synced, because no high water is written yet.
TEST(SealMutantTest, ASyncedRecordIsDamaged) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    WriteLog(bed, /*syncs_last=*/true);
    bed.Crash(CrashStyle::kLoseAll);
    SealBed::Expect(bed.stored().FlipBit("log/00000001.log", kHeadersBytes + 500, 0));
    SealBed::Expect(bed.Start());
    return CodeOf(store::WriteAheadLog::Open(bed, "log", {}).status());
  };
  ExpectSealBug("bad-frame-ends-file", schedule, "DATA_LOSS", "OK");
}

TEST(SealMutantTest, AQuerySpills) {
  const auto schedule = [](SealBed& bed) -> std::string {
    SealBed::Expect(bed.TurnOn());
    bed.Write("spill/1", MarkedBytes(100));
    return bed.IsPlain("spill/1") ? "plain" : "sealed";
  };
  ExpectSealBug("spill-in-plain", schedule, "sealed", "plain");
}

// Returns the error with which a node would fail to open its log.
std::string StartAndOpenLog(SealBed& bed, std::string_view master) {
  const Status started = bed.Start(SealBed::Master(master));
  return CodeOf(started.ok()
                    ? bed.disk().Open("log/f", OpenMode::kRead).value()->Read(0, 1).status()
                    : started);
}

TEST(SealMutantTest, TheMasterKeyIsWrong) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    bed.Write("log/f", "data");
    return StartAndOpenLog(bed, "another");
  };
  ExpectSealBug("wrong-key-is-damage", schedule, "FAILED_PRECONDITION", "DATA_LOSS");
}

TEST(SealMutantTest, AnOlderKeyringIsPutBack) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    const std::string older = bed.stored().Peek("keyring");
    SealBed::Expect(bed.TurnOn());
    bed.Write("log/f", "data");
    for (const std::string_view path : kKeyringFiles) bed.Forge(std::string(path), older);
    return StartAndOpenLog(bed, "first");
  };
  ExpectSealBug("unknown-key-id-is-damage", schedule, "FAILED_PRECONDITION", "DATA_LOSS");
}

TEST(SealMutantTest, TheKeyringCannotBeWritten) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    bed.stored().FailNth(sim::kDiskSync, 1);
    if (bed.Rotate().ok()) return std::string("rotated");
    bed.Write("log/f", "data");
    bed.Crash();
    return StartAndOpenLog(bed, "first");
  };
  ExpectSealBug("key-used-before-durable", schedule, "OK", "FAILED_PRECONDITION");
}

TEST(SealMutantTest, AnOlderProgramStartsDuringTheSweep) {
  const auto schedule = [](SealBed& bed) -> std::string {
    SealBed::Expect(bed.Rotate());
    bed.Write("log/f", "data");
    bed.Crash();
    const auto guards = bed.stored().List(kGuardDirectory);
    return guards.ok() && !guards->empty() ? "stopped" : "opens sealed files";
  };
  ExpectSealBug("sealed-before-guard", schedule, "stopped", "opens sealed files");
}

TEST(SealMutantTest, AFileGrowsWhileItIsCopied) {
  const auto schedule = [](SealBed& bed) {
    bed.Write("log/f", MarkedBytes(kFrameBytes));
    std::optional<Status> copied;
    BeginFirstCopy(bed, &copied);
    bed.Write("log/f", "tail");
    bed.below().RunUntilIdle();
    return AfterCrash(bed, "log/f", MarkedBytes(kFrameBytes) + "tail");
  };
  ExpectSealBug("sweep-loses-tail", schedule, "kept", "lost");
}

TEST(SealMutantTest, AFileIsReplacedWhileItIsCopied) {
  const auto schedule = [](SealBed& bed) {
    bed.Write("log/f", MarkedBytes(kFrameBytes));
    std::optional<Status> copied;
    BeginFirstCopy(bed, &copied);
    SealBed::Expect(ReplaceFile(bed.disk(), "log", "log/f", "newer").status());
    bed.below().RunUntilIdle();
    return AfterCrash(bed, "log/f", "newer");
  };
  ExpectSealBug("sweep-revives-file", schedule, "kept", "lost");
}

TEST(SealMutantTest, ARemovalIsNotDurableWhenTheSweepEnds) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.TurnOn());
    bed.Write("log/f", "data");
    SealBed::Expect(bed.Rotate());
    SealBed::Expect(bed.disk().Remove("log/f"));
    SealBed::Expect(bed.SweepToEnd());
    bed.Crash();
    return CodeOf(bed.Start());
  };
  ExpectSealBug("key-dropped-early", schedule, "OK", "FAILED_PRECONDITION");
}

TEST(SealMutantTest, APlainFileIsSlippedIn) {
  const auto schedule = [](SealBed& bed) {
    SealBed::Expect(bed.Rotate());
    SealBed::Expect(bed.Run(bed.sweep().Step()));
    bed.Forge("log/f", "forged");
    SealBed::Expect(bed.Start());
    return bed.Read("log/f");
  };
  ExpectSealBug("plain-accepted-after-sweep", schedule, "DATA_LOSS", "forged");
}

TEST(SealMutantTest, ANodeRestartsEveryTwoMonths) {
  const auto schedule = [](SealBed& bed) -> std::string {
    SealBed::Expect(bed.TurnOn());
    for (int restart = 0; restart < 2; ++restart) {
      bed.executor().RunAfter(std::chrono::days(60), [] {});
      bed.below().RunUntilIdle();
      SealBed::Expect(bed.Start());
    }
    const auto now_s = static_cast<uint64_t>(bed.clock().WallNow().unix_us / 1'000'000);
    return bed.folder().rotation_due_s() <= now_s ? "due" : "not due";
  };
  ExpectSealBug("rotation-stops-at-restart", schedule, "due", "not due");
}

}  // namespace
}  // namespace quadraft::seal
