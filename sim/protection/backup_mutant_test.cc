// Directed tests for the planted bugs of sealed backups. Each runs one schedule without its bug and
// with it, and a schedule returns what an operator or a thief would see.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "store/backup/place_testing.h"

namespace quadraft::store {
namespace {

void ExpectBackupBug(const std::string& bug, std::string (*schedule)(), const std::string& right,
                     const std::string& wrong) {
  EXPECT_EQ(schedule(), right);
  SetActiveMutants({bug});
  EXPECT_EQ(schedule(), wrong);
  SetActiveMutants({});
}

// The two pieces have the same number and the same key, so only their names tell them apart.
TEST(BackupMutantTest, PiecesOfTwoBackupsChangePlaces) {
  const auto schedule = [] {
    PlaceBed bed;
    const auto place = bed.Open("master");
    EXPECT_EQ(PlaceBed::AddBackup(*place, 1, /*full=*/true), OkStatus());
    EXPECT_EQ(PlaceBed::AddBackup(*place, 2, /*full=*/false), OkStatus());
    std::swap(bed.objects["000001/00000000.piece"], bed.objects["000002/00000000.piece"]);
    const StatusOr<std::string> read = keys::AtOnce(place->Get("000001/00000000.piece"));
    return absl::IsDataLoss(read.status()) ? std::string("damage") : read.value();
  };
  ExpectBackupBug("piece-swapped", schedule, "damage", "the secret of 000002/00000000.piece");
}

TEST(BackupMutantTest, AThiefSearchesThePlace) {
  const auto schedule = [] {
    PlaceBed bed;
    const auto place = bed.Open("master");
    EXPECT_EQ(PlaceBed::AddBackup(*place, 1, /*full=*/true), OkStatus());
    EXPECT_EQ(PlaceBed::Add(*place, "log/7.piece"), OkStatus());
    EXPECT_EQ(PlaceBed::Add(*place, "increments/9.piece"), OkStatus());
    EXPECT_EQ(PlaceBed::ReadAll(*place), OkStatus());
    return bed.Exposed();
  };
  ExpectBackupBug("archive-in-plain", schedule, "", "increments/9.piece log/7.piece ");
}

}  // namespace
}  // namespace quadraft::store
