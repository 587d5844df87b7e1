#include "core/txn/explorer/enrolment.h"

#include <algorithm>
#include <array>
#include <string>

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

struct EnrolledShard {
  BucketMask enrolled = 0;
  KeptOutcomes outcomes;
  // The shard remembers that the session has ended. Later it keeps only a fence above the tickets'
  // timestamps. All tickets are older than the end, so the model needs no numbers for that.
  uint8_t tombstone = 0, fence = 0;
};

struct SessionHome {
  // These buckets were named by a ticket, and have not reported the end of the session.
  BucketMask enrolled = 0;
  // The home has outcomes only from earlier generations.
  KeptOutcomes inherited;
  uint8_t ended = 0, closed = 0;
};

struct UpdateCopy {
  uint8_t answered = 0;
  // The copy has a ticket if this is not zero.
  BucketMask ticket = 0;
  uint8_t generation = 0;
  KeptOutcomes inherited;
};

struct EnrolmentState {
  // While the buckets are joined, only the first shard exists.
  std::array<EnrolledShard, 2> shards{};
  uint8_t joined = 0, cuts = 0, generation = 0;
  SessionHome home;
  std::array<UpdateCopy, EnrolmentScope::kCopiesMax> copies{};
  // These count by sequence number.
  std::array<uint8_t, 3> applied{};
};

class EnrolmentModel : public PlainModel<EnrolmentState> {
 public:
  using State = EnrolmentState;

  explicit EnrolmentModel(const EnrolmentScope& scope) : scope_(scope) {}

  State Initial() const { return {.joined = scope_.joined}; }
  std::string Stuck(const State& state) const {
    for (size_t copy = 0; copy < scope_.copies.size(); ++copy) {
      if (state.copies[copy].answered == 0) return StrCat("copy ", copy, " gets no answer");
    }
    return state.home.closed == 0 ? "the end of the session never completes" : "";
  }

 private:
  using enum EnrolmentBug;

  bool Has(EnrolmentBug bug) const { return scope_.bug == bug; }
  int OwnerOf(int bucket) const { return now_->joined != 0 ? 0 : bucket; }
  int BucketOf(size_t copy) const { return (scope_.copies[copy] - 1) ^ now_->generation; }

  void OfferEvents() override {
    for (size_t copy = 0; copy < scope_.copies.size(); ++copy) {
      if (now_->copies[copy].answered != 0) continue;
      if (now_->copies[copy].ticket == 0) TicketEvents(copy);
      ArrivalEvents(copy);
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
    if (std::ranges::max(next.applied) > 1) return "an update is applied twice";
    if (next.applied != now_->applied && next.home.closed != 0)
      return "an update is applied after the session was closed";
    return "";
  }

  // The sender's directory may be old, so a ticket may name any range that has the bucket.
  void TicketEvents(size_t copy) {
    if (now_->home.ended != 0 && !Has(kHomeEnrolsEndedSession)) {
      return Offer([&](State& next) { next.copies[copy] = {.answered = 1}; },
                   "the home refuses copy ", copy);
    }
    for (const BucketMask buckets : {MaskOfBucket(BucketOf(copy)), kBothBuckets}) {
      const auto issue = [&](State& next) {
        next.home.enrolled |= buckets;
        next.copies[copy] = {
            .ticket = buckets, .generation = next.generation, .inherited = next.home.inherited};
      };
      Offer(issue, "copy ", copy, " gets a ticket for the buckets ", int{buckets});
    }
  }

  void ArrivalEvents(size_t copy) {
    const int bucket = BucketOf(copy);
    const EnrolledShard& shard = now_->shards[OwnerOf(bucket)];
    const UpdateCopy& sent = now_->copies[copy];
    if (shard.tombstone != 0) {
      return Offer([&](State& next) { next.copies[copy] = {.answered = 1}; },
                   "the shard refuses copy ", copy);
    }
    if ((shard.enrolled & MaskOfBucket(bucket)) == 0) {
      if (sent.ticket == 0) return;
      if (shard.fence != 0 ||
          (sent.generation != now_->generation && !Has(kTicketIgnoresGeneration))) {
        return Offer([&](State& next) { next.copies[copy] = {}; }, "the ticket of copy ", copy,
                     " is too old");
      }
    }
    Offer([&](State& next) { Execute(copy, /*acknowledged=*/0, next); }, "copy ", copy, " arrives");
    if (scope_.copies[copy] == 2 && now_->applied[1] != 0) {
      Offer([&](State& next) { Execute(copy, /*acknowledged=*/1, next); }, "copy ", copy,
            " arrives and acknowledges update 1");
    }
  }

  // The enrolment, the update and its outcome are one entry of the shard's log.
  void Execute(size_t copy, uint8_t acknowledged, State& next) const {
    const int bucket = BucketOf(copy), sequence = scope_.copies[copy];
    EnrolledShard& shard = next.shards[OwnerOf(bucket)];
    const UpdateCopy sent = std::exchange(next.copies[copy], {.answered = 1});
    if ((shard.enrolled & MaskOfBucket(bucket)) == 0) {
      const BucketMask own = next.joined != 0 ? kBothBuckets : MaskOfBucket(bucket);
      shard.enrolled |= Has(kEnrolmentWiderThanTicket) ? own : own & sent.ticket;
      shard.outcomes.Unite(sent.inherited);
    }
    shard.outcomes.Unite({.acknowledged = acknowledged});
    if (sequence <= shard.outcomes.acknowledged || shard.outcomes.has[sequence] != 0) return;
    shard.outcomes.has[sequence] = 1;
    ++next.applied[sequence];
  }

  void EndEvents() {
    const SessionHome& home = now_->home;
    if (home.ended == 0) Offer([](State& next) { next.home.ended = 1; }, "the session ends");
    if (home.ended != 0 && home.closed == 0 && (home.enrolled == 0 || Has(kCloseBeforeShardsEnd)))
      Offer([](State& next) { next.home.closed = 1; }, "the client is told that it is closed");
    for (int bucket = 0; bucket < 2; ++bucket) {
      const auto end = [&](State& next) {
        EnrolledShard& shard = next.shards[OwnerOf(bucket)];
        shard = {.tombstone = 1, .fence = shard.fence};
        next.home.enrolled &= ~MaskOfBucket(bucket);
      };
      if (home.ended != 0 && (home.enrolled & MaskOfBucket(bucket)) != 0)
        Offer(end, "the owner of bucket ", bucket, " logs the end");
      const auto forget = [&](State& next) {
        next.shards[bucket] = {.fence = !Has(kEndedSessionReenrolled)};
      };
      if (now_->shards[bucket].tombstone != 0)
        Offer(forget, "shard ", bucket, " forgets the session");
    }
  }

  void Split(State& next) const {
    ++next.cuts;
    next.joined = 0;
    EnrolledShard& upper = next.shards[1] = next.shards[0];
    if (Has(kOutcomeLeftBehind)) upper.outcomes.has = {};
    if (Has(kFenceLeftBehind)) upper.fence = 0;
    if (Has(kAcknowledgementLeftBehind)) next.shards[0].outcomes.acknowledged = 0;
    for (int bucket = 0; bucket < 2; ++bucket) {
      EnrolledShard& half = next.shards[bucket];
      half.enrolled &= MaskOfBucket(bucket);
      if (half.enrolled == 0) half.outcomes = {};
    }
  }

  void Merge(State& next) const {
    ++next.cuts;
    next.joined = 1;
    EnrolledShard& merged = next.shards[0];
    const EnrolledShard upper = std::exchange(next.shards[1], {});
    merged.enrolled |= upper.enrolled;
    if (merged.enrolled != 0 && Has(kMergeWidensEnrolment)) merged.enrolled = kBothBuckets;
    if (!Has(kMergeDropsOutcomes)) merged.outcomes.Unite(upper.outcomes);
    merged.fence |= upper.fence;
    if ((merged.tombstone | upper.tombstone) != 0) merged = {.tombstone = 1, .fence = merged.fence};
  }

  void Repartition(State& next) const {
    next.generation = 1;
    for (EnrolledShard& source : next.shards) {
      KeptOutcomes sealed = std::exchange(source, {}).outcomes;
      if (Has(kSealDropsOutcomes)) sealed.has = {};
      if (Has(kSealDropsAcknowledgement)) sealed.acknowledged = 0;
      next.home.inherited.Unite(sealed);
    }
    next.home.enrolled = 0;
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
