// The part of CompanionUpkeep that implements CompanionKeeper::Verify.
#include <utility>

#include "store/companions/companion_upkeep.h"

namespace quadraft::store {
namespace {

constexpr size_t kVerificationsMax = 2 * search::kIndexesMax;

Status NoSuchIndexer() { return NotFound("this store keeps no companions for that index"); }

}  // namespace

void CompanionUpkeep::Verify(const Hash128& fingerprint, CompanionKeeper::VerifyDone done) {
  if (members_.empty())
    return Report(std::move(done), Unavailable("the store's states are closed"));
  if (ledger_.catalog().IndexerOf(fingerprint) == nullptr)
    return Report(std::move(done), NoSuchIndexer());
  if (verifications_.size() >= kVerificationsMax) {
    return Report(std::move(done), ResourceExhausted(kVerificationsMax,
                                                     " verifications of indexes are waiting "
                                                     "already; try again when they have ended"));
  }
  Verification verification{fingerprint, std::move(done)};
  for (const auto& [state, member] : members_) {
    const std::shared_ptr<const RunSet> runs = member.runs();
    verification.runs.insert(verification.runs.end(), runs->stored.begin(), runs->stored.end());
  }
  verifications_.push_back(std::move(verification));
  Wake(Duration(0));
}

void CompanionUpkeep::Report(CompanionKeeper::VerifyDone done, StatusOr<CompanionReport> report) {
  kv_->env().executor().Post(
      [self = self_, done = std::move(done), report = std::move(report)]() mutable {
        if (!self.expired()) done(std::move(report));
      });
}

void CompanionUpkeep::EndVerification(const Status& status) {
  Verification& first = verifications_.front();
  Report(std::move(first.done),
         status.ok() ? StatusOr<CompanionReport>(std::move(first.report)) : status);
  verifications_.pop_front();
}

// Returns true while the run is read by a state, and the companion is its own.
bool CompanionUpkeep::IsCurrent(const CompanionCheck& check) const {
  const StoredCompanion& companion = *check.companion();
  const CompanionCover* const cover =
      ledger_.catalog().CoverOf({companion.name.run, companion.head.fingerprint});
  return live_.contains(companion.name.run) && cover != nullptr &&
         cover->companions.front() == check.companion();
}

// A share is left out, because no state may read the other rows of its run any more.
void CompanionUpkeep::BeginCheck(Verification& verification) const {
  const std::shared_ptr<const StoredRun> run = std::move(verification.runs.back());
  verification.runs.pop_back();
  const CompanionCatalog& catalog = ledger_.catalog();
  const CompanionCover* const cover =
      catalog.CoverOf({NameOfWhole(*run), verification.fingerprint});
  if (run->share != nullptr || cover == nullptr || cover->inherited) {
    verification.report.rows_unchecked += run->rows;
    return;
  }
  verification.check = std::make_unique<CompanionCheck>(cover->companions.front(), run,
                                                        catalog.IndexerOf(verification.fingerprint),
                                                        limits_.slice_bytes);
}

bool CompanionUpkeep::Check() {
  while (!verifications_.empty()) {
    Verification& first = verifications_.front();
    CompanionCheck* const check = first.check.get();
    if (ledger_.catalog().IndexerOf(first.fingerprint) == nullptr) {
      EndVerification(NoSuchIndexer());
    } else if (check == nullptr) {
      first.runs.empty() ? EndVerification(OkStatus()) : BeginCheck(first);
    } else if (!IsCurrent(*check)) {
      first.report.rows_unchecked += check->run().rows;
      first.check.reset();
    } else {
      Offload([check](const KvSnapshot& snapshot,
                      const Dictionary& dictionary) { return check->Step(snapshot, dictionary); },
              [this](const Status& status) { EndCheckSlice(status); });
      return true;
    }
  }
  return false;
}

void CompanionUpkeep::EndCheckSlice(const Status& status) {
  if (!status.ok()) return EndVerification(status);
  Verification& first = verifications_.front();
  if (!first.check->done()) return;
  const std::unique_ptr<CompanionCheck> check = std::move(first.check);
  CompanionReport& report = first.report;
  ++report.companions;
  report.postings += check->postings();
  report.rows_checked += check->run().rows;
  if (check->problem().empty()) return;
  ++report.wrong;
  if (report.problems.size() < kReportedProblemsMax) report.problems.push_back(check->problem());
  NoteDamage(DataLoss(check->problem()));
}

}  // namespace quadraft::store
