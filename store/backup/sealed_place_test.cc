#include "store/backup/sealed_place.h"

#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>
#include <utility>

#include "store/backup/place_testing.h"
#include "store/backup/record.h"

namespace quadraft::store {
namespace {

using keys::AtOnce;

// Backups 1 and 3 are full. The archive and a note at the top were written under the key of 1.
class SealedPlaceTest : public testing::Test, public PlaceBed {
 protected:
  void SetUp() override {
    const auto place = Open("first");
    ASSERT_EQ(Add(*place, "log/1.piece"), OkStatus());
    ASSERT_EQ(AddBackup(*place, 1, /*full=*/true), OkStatus());
    ASSERT_EQ(AddBackup(*place, 2, /*full=*/false), OkStatus());
    ASSERT_EQ(Add(*place, "increments/2.piece"), OkStatus());
    ASSERT_EQ(Add(*place, "top.json"), OkStatus());
    ASSERT_EQ(AddBackup(*place, 3, /*full=*/true), OkStatus());
  }

  uint64_t KeyOf(const std::string& name) { return SealingKeyNumber(objects.at(name)).value_or(0); }
  Status Read(const std::string& name) { return AtOnce(Open("first")->Get(name)).status(); }
  void DeleteBackupsBeforeThree() {
    std::erase_if(objects, [](const auto& row) {
      return BackupFolderOf(row.first).value_or(3) < 3 && !IsStoredKeyName(row.first);
    });
  }
  // Runs `action` just before the call on the objects that has this number, and returns its result
  // from that call. `fired_` says whether so many calls were made.
  void AtCall(int number, std::function<Status()> action) {
    fired_ = false;
    before_call = [this, number, action = std::move(action), calls = 0]() mutable {
      if (calls++ != number) return OkStatus();
      fired_ = true;
      return action();
    };
  }
  static Status Crash() { return Unavailable("crashed"); }
  static bool Says(const Status& status, std::string_view text) {
    return Message(status).find(text) != std::string::npos;
  }

  bool fired_ = true;
};

TEST_F(SealedPlaceTest, EverythingIsSealedAndEachFullBackupBeginsAKey) {
  EXPECT_EQ(Exposed(), "");
  EXPECT_EQ(ReadAll(*Open("first")), OkStatus());
  EXPECT_EQ(KeyOf("log/1.piece"), 1u);
  EXPECT_EQ(KeyOf("000002/end.json"), 1u);
  EXPECT_EQ(KeyOf("000003/begin.json"), 3u);
  EXPECT_FALSE(objects.contains("000002/key"));
  EXPECT_NE(DecodeStoredKey(objects.at("000001/key"), 1).value().wrapped.check,
            DecodeStoredKey(objects.at("000003/key"), 3).value().wrapped.check);
  EXPECT_TRUE(absl::IsAlreadyExists(Add(*Open("first"), "log/1.piece")));
}

TEST_F(SealedPlaceTest, TheProviderIsAskedOnceForEachKey) {
  const uint64_t before = Provider("first")->calls();
  const auto place = Open("first");
  EXPECT_EQ(AddBackup(*place, 4, /*full=*/false), OkStatus());
  EXPECT_EQ(ReadAll(*place), OkStatus());
  EXPECT_EQ(Provider("first")->calls() - before, 2u);
}

TEST_F(SealedPlaceTest, EqualContentIsSealedDifferently) {
  const std::string before = objects.at("000003/00000000.piece");
  objects.erase("000003/00000000.piece");
  ASSERT_EQ(Add(*Open("first"), "000003/00000000.piece"), OkStatus());
  EXPECT_NE(objects.at("000003/00000000.piece"), before);
}

TEST_F(SealedPlaceTest, AWrongOrAbsentKeyIsNoDamageAndChangesNothing) {
  DeleteBackupsBeforeThree();
  const auto before = objects;
  for (const char* const master : {"second", ""}) {
    const Status listed = AtOnce(Open(master)->List()).status();
    EXPECT_TRUE(keys::IsWrongKey(listed)) << listed;
    EXPECT_TRUE(Says(listed, Provider("first")->Name())) << listed;
    EXPECT_TRUE(keys::IsWrongKey(AtOnce(Open(master)->Get("top.json")).status()));
  }
  EXPECT_TRUE(keys::IsWrongKey(AddBackup(*Open("second"), 4, /*full=*/true)));
  EXPECT_TRUE(keys::IsWrongKey(Add(*Open("second"), "log/2.piece")));
  EXPECT_TRUE(keys::IsWrongKey(AtOnce(Open("second")->RemoveUnusedKeys())));
  EXPECT_TRUE(keys::IsWrongKey(AtOnce(Open("second", "third")->Rekey()).status()));
  EXPECT_EQ(objects, before);
}

TEST_F(SealedPlaceTest, ASilentProviderIsNeitherDamageNorAWrongKey) {
  Provider("first")->set_silent(true);
  EXPECT_TRUE(absl::IsFailedPrecondition(ReadAll(*Open("first"))));
  EXPECT_TRUE(absl::IsFailedPrecondition(ReadAll(*Open("second", "first"))));
}

TEST_F(SealedPlaceTest, EveryChangedByteAndEveryCutIsDamage) {
  for (const char* const name : {"000003/00000000.piece", "000003/end.json", "000003/key"}) {
    const std::string sound = objects.at(name);
    const std::string read = IsStoredKeyName(name) ? "000003/end.json" : name;
    for (size_t i = 0; i < sound.size(); ++i) {
      objects[name] = sound;
      objects[name][i] ^= 1;
      EXPECT_TRUE(absl::IsDataLoss(Read(read))) << name << " byte " << i;
      objects[name] = sound.substr(0, i);
      EXPECT_TRUE(absl::IsDataLoss(Read(read))) << name << " size " << i;
    }
    objects[name] = sound;
  }
}

TEST_F(SealedPlaceTest, AnObjectOpensOnlyUnderItsNameAndInItsPlace) {
  objects["000001/00000000.piece"] = objects["000002/00000000.piece"];
  EXPECT_TRUE(absl::IsDataLoss(Read("000001/00000000.piece")));
  objects["000003/end.json"] = "{}";
  EXPECT_TRUE(absl::IsDataLoss(Read("000003/end.json")));

  // Another place has the same master key. Its backup is copied here with its key.
  const auto ours = std::exchange(objects, {});
  ASSERT_EQ(AddBackup(*Open("first"), 4, /*full=*/true), OkStatus());
  objects.insert(ours.begin(), ours.end());
  EXPECT_TRUE(Says(Read("000004/end.json"), "come from different places"));
  StoredKey key = DecodeStoredKey(objects["000004/key"], 4).value();
  key.place = DecodeStoredKey(objects["000003/key"], 3).value().place;
  objects["000004/key"] = EncodeStoredKey(key);
  EXPECT_TRUE(absl::IsDataLoss(Read("000004/end.json")));
}

TEST_F(SealedPlaceTest, APlaceIsEitherPlainOrSealed) {
  objects.clear();
  ASSERT_EQ(AddBackup(*Open(""), 1, /*full=*/true), OkStatus());
  EXPECT_EQ(ReadAll(*Open("")), OkStatus());
  const auto before = objects;
  EXPECT_TRUE(absl::IsInvalidArgument(ReadAll(*Open("first"))));
  EXPECT_TRUE(absl::IsInvalidArgument(AddBackup(*Open("first"), 2, /*full=*/true)));
  EXPECT_EQ(objects, before);
}

TEST_F(SealedPlaceTest, ALostKeyIsNamedAndCostsOnlyItsObjects) {
  objects.erase("000001/key");
  EXPECT_TRUE(Says(Read("log/1.piece"), "sealed under 000001/key, which is missing"));
  EXPECT_EQ(Read("000003/end.json"), OkStatus());
  objects.erase("000003/key");
  EXPECT_TRUE(absl::IsDataLoss(AddBackup(*Open("first"), 4, /*full=*/true)));
  EXPECT_TRUE(keys::IsWrongKey(ReadAll(*Open(""))));
}

TEST_F(SealedPlaceTest, ADamagedKeyIsNeverOverwritten) {
  objects["000003/key"] = "damaged";
  const auto place = Open("first");
  ASSERT_EQ(AddBackup(*place, 4, /*full=*/false), OkStatus());
  EXPECT_EQ(KeyOf("000004/end.json"), 4u);
  EXPECT_TRUE(absl::IsDataLoss(AtOnce(Open("second", "first")->Rekey()).status()));
  EXPECT_EQ(AtOnce(Open("second")->Get("000004/end.json")).status(), OkStatus());
  EXPECT_EQ(objects["000003/key"], "damaged");
}

TEST_F(SealedPlaceTest, TheReaderOfPlainPiecesBlamesANewerProgram) {
  EXPECT_TRUE(absl::IsUnimplemented(DecodeBackupPiece(objects["log/1.piece"], 1).status()));
}

TEST_F(SealedPlaceTest, RekeyChangesOnlyTheKeysAndSurvivesAFailureAtEachCall) {
  const auto start = objects;
  for (int call = 0; fired_; ++call) {
    objects = start;
    AtCall(call, Crash);
    const StatusOr<uint64_t> count = AtOnce(Open("second", "first")->Rekey());
    EXPECT_EQ(count.ok(), !fired_);
    before_call = nullptr;
    EXPECT_EQ(ReadAll(*Open("second", "first")), OkStatus()) << call;
    EXPECT_EQ(AtOnce(Open("second", "first")->Rekey()).value(), 2u);
    EXPECT_EQ(ReadAll(*Open("second")), OkStatus()) << call;
  }
  EXPECT_TRUE(keys::IsWrongKey(ReadAll(*Open("first"))));
  for (const auto& [name, bytes] : start)
    EXPECT_EQ(objects[name] != bytes, IsStoredKeyName(name)) << name;
}

TEST_F(SealedPlaceTest, AWriterWithTheReplacedMasterKeyBeginsNoKey) {
  const auto schedule = Open("first");
  ASSERT_EQ(ReadAll(*schedule), OkStatus());
  ASSERT_TRUE(AtOnce(Open("second", "first")->Rekey()).ok());
  EXPECT_EQ(Add(*schedule, "log/2.piece"), OkStatus());
  EXPECT_TRUE(keys::IsWrongKey(AddBackup(*schedule, 4, /*full=*/true)));
  EXPECT_EQ(ReadAll(*Open("second")), OkStatus());
}

TEST_F(SealedPlaceTest, AKeyStaysWhileOneOfItsBackupsDoes) {
  std::erase_if(objects, [](const auto& row) { return row.first.starts_with("000001/0"); });
  const auto before = objects;
  EXPECT_EQ(AtOnce(Open("first")->RemoveUnusedKeys()), OkStatus());
  EXPECT_EQ(objects, before);
}

TEST_F(SealedPlaceTest, AnOldKeyGoesAndNothingIsLostAfterAFailureAtEachCall) {
  DeleteBackupsBeforeThree();
  const auto start = objects;
  for (int call = 0; fired_; ++call) {
    objects = start;
    AtCall(call, Crash);
    AtOnce(Open("first")->RemoveUnusedKeys()).IgnoreError();
    before_call = nullptr;
    EXPECT_EQ(ReadAll(*Open("first")), OkStatus()) << call;
    EXPECT_EQ(AtOnce(Open("first")->RemoveUnusedKeys()), OkStatus()) << call;
    EXPECT_FALSE(objects.contains("000001/key"));
    EXPECT_EQ(objects.size(), start.size() - 1);
    EXPECT_EQ(ReadAll(*Open("first")), OkStatus()) << call;
  }
  EXPECT_EQ(KeyOf("top.json"), 3u);
}

TEST_F(SealedPlaceTest, AnObjectThatDoesNotOpenKeepsItsKey) {
  DeleteBackupsBeforeThree();
  objects["log/1.piece"].back() ^= 1;
  EXPECT_TRUE(Says(AtOnce(Open("first")->RemoveUnusedKeys()), "000001/key is still needed"));
  objects["log/1.piece"].back() ^= 1;
  EXPECT_EQ(ReadAll(*Open("first")), OkStatus());
}

// A schedule knows only key 1 while another command takes backup 3 and prunes. Each of the two runs
// whole before each call of the other.
TEST_F(SealedPlaceTest, AWriterAndTheDeletionOfItsKeyMayInterleave) {
  const auto full = objects;
  for (const bool writer_is_inner : {true, false}) {
    fired_ = true;
    for (int call = 0; fired_; ++call) {
      objects = full;
      objects.erase("000003/key");
      const auto schedule = Open("first");
      ASSERT_TRUE(AtOnce(schedule->List()).ok());
      objects = full;
      DeleteBackupsBeforeThree();
      const std::function<Status()> write = [&] { return Add(*schedule, "log/0.piece"); };
      const std::function<Status()> prune = [&] {
        return AtOnce(Open("first")->RemoveUnusedKeys());
      };
      AtCall(call, writer_is_inner ? write : prune);
      EXPECT_EQ(writer_is_inner ? prune() : write(), OkStatus()) << call;
      before_call = nullptr;
      if (!fired_) continue;
      EXPECT_FALSE(objects.contains("000001/key")) << call;
      EXPECT_EQ(KeyOf("log/0.piece"), 3u) << call;
      EXPECT_EQ(ReadAll(*Open("first")), OkStatus()) << call;
    }
  }
}

TEST_F(SealedPlaceTest, AReaderFollowsKeysThatCameAfterItsListing) {
  const auto reader = Open("first");
  ASSERT_EQ(ReadAll(*reader), OkStatus());
  ASSERT_EQ(AddBackup(*Open("first"), 4, /*full=*/true), OkStatus());
  EXPECT_EQ(AtOnce(reader->Get("000004/end.json")).status(), OkStatus());
  EXPECT_EQ(reader->MasterKeyNames(), std::set<std::string>{Provider("first")->Name()});
}

}  // namespace
}  // namespace quadraft::store
