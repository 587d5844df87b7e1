#include "core/txn/explorer/enrolment.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/txn/explorer/plain_model.h"
#include "core/txn/explorer/search.h"

namespace quadraft::txn {
namespace {

// This is a bit mask of the two buckets.
using BucketMask = uint8_t;
constexpr BucketMask kBothBuckets = 0b11;

BucketMask MaskOfBucket(int bucket) { return static_cast<BucketMask>(1u << bucket); }

// What a shard or the home knows of the session's updates.
struct KeptOutcomes {
  // The element at a sequence number is set if its outcome is kept.
  std::array<uint8_t, 3> has{};
  uint8_t acknowledged = 0;

  void Unite(const KeptOutcomes& other) {
    acknowledged = std::max(acknowledged, other.acknowledged);
    for (size_t sequence = 1; sequence < has.size(); ++sequence)
      has[sequence] = sequence > acknowledged ? has[sequence] | other.has[sequence] : 0;
  }
};

// What a leader keeps in memory.
struct LeaderEnrolment {
  enum Step : uint8_t { kNone, kAsking, kAnswerUnderWay, kRefusalUnderWay, kEnrolled };
  Step step = kNone;
  // The home's row, as the answer has it.
  KeptOutcomes inherited;
};

struct GuestShard {
  KeptOutcomes outcomes;
  LeaderEnrolment leader;
};

struct SessionHome {
  BucketMask enrolled = 0;
  KeptOutcomes outcomes;
  uint8_t ended = 0;
};

struct ClosingClient {
  uint8_t has_home_answer = 0, is_answered = 0;
  BucketMask unreleased = 0;
};

struct EnrolmentState {
  // While the buckets are joined, only the first shard exists.
  std::array<GuestShard, 2> shards{};
  uint8_t joined = 0, cuts = 0, elections = 0, generation = 0;
  SessionHome home;
  ClosingClient close;
  std::array<uint8_t, EnrolmentScope::kCopiesMax> answered{};
  // These two are by sequence number. A copy of a refused update has been answered with 410.
  std::array<uint8_t, 3> applied{}, refused{};
};

class EnrolmentModel : public PlainModel<EnrolmentState> {
 public:
  using State = EnrolmentState;

  explicit EnrolmentModel(const EnrolmentScope& scope) : scope_(scope) {}

  State Initial() const { return {.joined = scope_.joined}; }
  std::string Stuck(const State& state) const {
    for (size_t copy = 0; copy < scope_.copies.size(); ++copy) {
      if (state.answered[copy] == 0) return StrCat("copy ", copy, " gets no answer");
    }
    return state.close.is_answered == 0 ? "the close never completes" : "";
  }

 private:
  using enum EnrolmentBug;
  using Step = LeaderEnrolment::Step;

  bool Has(EnrolmentBug bug) const { return scope_.bug == bug; }
  int OwnerOf(int bucket) const { return now_->joined != 0 ? 0 : bucket; }
  bool IsHome(int shard) const { return scope_.home_has_data && shard == 0; }

  void OfferEvents() override {
    for (size_t copy = 0; copy < scope_.copies.size(); ++copy) {
      if (now_->answered[copy] == 0) CopyEvents(copy);
    }
    for (int shard = 0; shard <= OwnerOf(1); ++shard) {
      if (!IsHome(shard)) LeaderEvents(shard);
    }
    EndEvents();
    if (now_->cuts < scope_.cuts && now_->joined != 0)
      Offer([this](State& next) { Split(next); }, "the shard splits");
    if (now_->cuts < scope_.cuts && now_->joined == 0)
      Offer([this](State& next) { Merge(next); }, "the shards merge");
    if (scope_.repartitions && now_->generation == 0)
      Offer([this](State& next) { Repartition(next); }, "the partitioner changes");
  }

  std::string Check(const State& next) override {
    for (size_t sequence = 1; sequence < next.applied.size(); ++sequence) {
      if (next.applied[sequence] > 1) return "an update is applied twice";
      const bool is_late = now_->close.is_answered != 0 || now_->refused[sequence] != 0;
      if (is_late && next.applied[sequence] != now_->applied[sequence])
        return "an update is applied after its client was told of the end";
    }
    return "";
  }

  void CopyEvents(size_t copy) {
    const int sequence = scope_.copies[copy];
    const int shard = OwnerOf((sequence - 1) ^ now_->generation);
    const Step step = now_->shards[shard].leader.step;
    if (IsHome(shard) ? now_->home.ended != 0 : step == Step::kRefusalUnderWay) {
      const auto refuse = [&](State& next) {
        Release(next.shards[shard]);
        next.answered[copy] = next.refused[sequence] = 1;
      };
      return Offer(refuse, "shard ", shard, " refuses copy ", copy);
    }
    if (!IsHome(shard) && step == Step::kNone) {
      return Offer([&](State& next) { next.shards[shard].leader.step = Step::kAsking; }, "shard ",
                   shard, " asks the home");
    }
    if (!IsHome(shard) && step != Step::kEnrolled) return;
    Offer([&](State& next) { Execute(copy, shard, /*acknowledged=*/0, next); }, "copy ", copy,
          " arrives");
    if (sequence == 2 && now_->applied[1] != 0) {
      Offer([&](State& next) { Execute(copy, shard, /*acknowledged=*/1, next); }, "copy ", copy,
            " arrives and acknowledges update 1");
    }
  }

  // The update and its outcome are one entry of the shard's log.
  void Execute(size_t copy, int shard, uint8_t acknowledged, State& next) const {
    const int sequence = scope_.copies[copy];
    next.answered[copy] = 1;
    KeptOutcomes& own = IsHome(shard) ? next.home.outcomes : next.shards[shard].outcomes;
    own.Unite({.acknowledged = acknowledged});
    KeptOutcomes known = own;
    if (!Has(kEnrolmentIgnoresHomeOutcomes)) known.Unite(next.shards[shard].leader.inherited);
    if (sequence <= known.acknowledged || known.has[sequence] != 0) return;
    own.has[sequence] = 1;
    ++next.applied[sequence];
  }

  void LeaderEvents(int shard) {
    const Step step = now_->shards[shard].leader.step;
    const auto answer = [&](State& next) {
      LeaderEnrolment& leader = next.shards[shard].leader;
      leader = {.step = Step::kRefusalUnderWay};
      if (next.home.ended != 0 && !Has(kHomeEnrolsEndedSession)) return;
      next.home.enrolled |= next.joined != 0 ? kBothBuckets : MaskOfBucket(shard);
      leader = {.step = Step::kAnswerUnderWay, .inherited = next.home.outcomes};
    };
    if (step == Step::kAsking) Offer(answer, "the home answers shard ", shard);
    if (step == Step::kAnswerUnderWay) {
      Offer([&](State& next) { next.shards[shard].leader.step = Step::kEnrolled; }, "shard ", shard,
            " gets the answer");
    }
    const auto elect = [&](State& next) {
      ++next.elections;
      next.shards[shard].leader = {};
    };
    if (now_->elections < scope_.elections && step != Step::kNone)
      Offer(elect, "shard ", shard, " gets a new leader");
    const bool has_guest = std::ranges::max(now_->shards[shard].outcomes.has) != 0;
    if (has_guest && (now_->home.ended != 0 || Has(kOpenSessionSwept)))
      Offer([&](State& next) { Release(next.shards[shard]); }, "shard ", shard,
            " sweeps the guest");
  }

  void Release(GuestShard& shard) const {
    shard.outcomes = {};
    if (shard.leader.step == Step::kAnswerUnderWay && Has(kEndedSessionReenrolled)) return;
    if (shard.leader.step == Step::kEnrolled && Has(kReleaseKeepsEnrolment)) return;
    shard.leader = {};
  }

  void EndEvents() {
    const ClosingClient& close = now_->close;
    if (now_->home.ended == 0)
      Offer([](State& next) { next.home = {.ended = 1}; }, "the session expires");
    const auto begin = [this](State& next) {
      const bool is_forgotten = next.home.ended != 0 && !Has(kForgottenSessionNotReleased);
      next.close = {.has_home_answer = 1,
                    .unreleased = is_forgotten ? kBothBuckets : next.home.enrolled};
      next.home = {.ended = 1};
    };
    if (close.has_home_answer == 0) return Offer(begin, "the home logs the close");
    if (close.is_answered == 0 && (close.unreleased == 0 || Has(kCloseBeforeShardsEnd)))
      Offer([](State& next) { next.close.is_answered = 1; }, "the close is answered");
    for (int bucket = 0; bucket < 2; ++bucket) {
      const auto release = [&](State& next) {
        Release(next.shards[OwnerOf(bucket)]);
        next.close.unreleased &= ~MaskOfBucket(bucket);
      };
      if ((close.unreleased & MaskOfBucket(bucket)) != 0)
        Offer(release, "the owner of bucket ", bucket, " releases the session");
    }
  }

  void Split(State& next) const {
    ++next.cuts;
    next.joined = 0;
    if (!Has(kCutKeepsEnrolment)) next.shards[0].leader = {};
    next.shards[1] = next.shards[0];
    KeptOutcomes& upper = next.shards[1].outcomes;
    if (IsHome(0)) upper.Unite(next.home.outcomes);
    if (Has(kOutcomeLeftBehind)) upper.has = {};
    if (Has(kAcknowledgementLeftBehind)) next.shards[0].outcomes.acknowledged = 0;
  }

  void Merge(State& next) const {
    ++next.cuts;
    next.joined = 1;
    const GuestShard upper = std::exchange(next.shards[1], {});
    if (!Has(kCutKeepsEnrolment)) next.shards[0].leader = {};
    const bool joins_home = IsHome(0) && next.home.ended == 0;
    if (!Has(kMergeDropsGuestOutcomes))
      (joins_home ? next.home.outcomes : next.shards[0].outcomes).Unite(upper.outcomes);
  }

  void Repartition(State& next) const {
    next.generation = 1;
    for (GuestShard& source : next.shards) {
      const KeptOutcomes sealed = std::exchange(source, {}).outcomes;
      if (next.home.ended == 0 && !Has(kSealDropsGuests)) next.home.outcomes.Unite(sealed);
    }
  }

  const EnrolmentScope& scope_;
};

}  // namespace

ExploreResult ExploreEnrolment(const EnrolmentScope& scope) {
  QR_CHECK(scope.copies.size() <= EnrolmentScope::kCopiesMax);
  for (const int sequence : scope.copies) QR_CHECK(sequence == 1 || sequence == 2);
  return SearchModel<EnrolmentModel>(scope, {});
}

}  // namespace quadraft::txn
