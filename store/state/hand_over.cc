#include "store/state/hand_over.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "core/base/mutant.h"
#include "core/txn/stamp.h"
#include "store/state/record_fields.h"

namespace quadraft::store {
namespace {

// A record of the log has seven bytes for the group.
constexpr uint64_t kGroupNumberMax = (uint64_t{1} << 56) - 1;
// How often a hand-over that waits for disk space checks whether it is durable.
constexpr Duration kHandOverInterval = milliseconds(100);

bool NamesGrownRecord(const txn::RecordChange& change) { return change.name == kGrownRecord; }

}  // namespace

Status HandOver::Read(const txn::RecordTable& records) {
  ReadGrowth(records);
  imports_ = ImportProgressIn(records);
  const StatusOr<CutRecord> cut = CutRecordIn(records);
  cut_ = cut.value_or(CutRecord());
  return cut.status();
}

void HandOver::ReadGrowth(const txn::RecordTable& records) {
  growth_.reset();
  const std::string* const stored = records.Find(kGrownRecord);
  if (stored == nullptr) return;
  if (const auto numbers = ParseDecimals<2>(*stored))
    growth_ = Growth{.index = LogIndex(numbers->back()), .heir = GroupId(numbers->front())};
}

Status HandOver::ApplyCut(const std::vector<txn::RecordChange>& changes, SideTables* tables) {
  const StatusOr<CutRecord> wanted = DecodeCutRecord(changes.front().value.value_or(""));
  if (changes.size() != 1 || !wanted.ok()) {
    return InvalidArgument("the record ", kCutRecord, " can only be set by an entry of its own, ",
                           "which freezes the shard at an existing bucket or thaws it");
  }
  if (wanted->frozen) {
    if (cut_.frozen && cut_.attempt == wanted->attempt) return OkStatus();
    QR_RETURN_IF_ERROR(CheckFreeze(*wanted->frozen, *tables));
  } else if (wanted->attempt < cut_.attempt) {
    return OkStatus();
  }
  QR_RETURN_IF_ERROR(tables->records().Apply(changes));
  cut_ = *wanted;
  return OkStatus();
}

Status HandOver::CheckFreeze(const Frozen& wanted, const SideTables& tables) const {
  const std::string refusal =
      StrCat("group ", group_, " cannot freeze for attempt ", wanted.attempt, ", because ");
  if (growth_) return FailedPrecondition(refusal, "it keeps only records");
  if (cut_.frozen) return FailedPrecondition(refusal, "it is frozen for attempt ", cut_.attempt);
  if (tables.records().Find(kCutRecord) != nullptr && wanted.attempt <= cut_.attempt)
    return FailedPrecondition(refusal, "attempt ", cut_.attempt, " has been given up");
  if (tables.transactions().has_prepared() && !QR_MUTANT("split-with-prepared"))
    return Unavailable(refusal, "a transaction is prepared in it; try again");
  if (meta_.open_pieces != LogIndex{}) {
    return Unavailable(refusal, "a large update is being logged, which began at entry ",
                       meta_.open_pieces, "; try again");
  }
  if (wanted.upper.quads > meta_.quad_count) {
    return InvalidArgument(refusal, "its upper half is said to have ", wanted.upper.quads,
                           " quads, and all of it has ", meta_.quad_count);
  }
  return OkStatus();
}

bool HandOver::RefusesWrites() const {
  return (growth_ && !QR_MUTANT("overlapping-replicas")) ||
         (cut_.frozen && !QR_MUTANT("write-behind-cut"));
}

Status HandOver::RefusalOfWrites() const {
  if (cut_.frozen) {
    return Unavailable("nothing was done: group ", group_,
                       " is frozen for a split or a merge; send the request again");
  }
  return Unavailable("nothing was done: the cluster has grown, and group ", group_,
                     " keeps only its records now; send the request again");
}

// This may also say yes for an entry that only mentions the record, which costs one fold.
bool HandOver::MayGrow(const raft::Entry& entry) const {
  if (growth_ || entry.payload == nullptr) return false;
  std::string_view payload = *entry.payload;
  txn::TakeStamp(&payload);
  return txn::IsRecordChanges(payload) && payload.find(kGrownRecord) != std::string_view::npos;
}

// Every refusal follows from the log alone, so all replicas refuse alike.
StatusOr<HandOver::GrowPlan> HandOver::PlanGrow(std::vector<txn::RecordChange> changes,
                                                const SideTables& tables) const {
  if (tables.records().Find(kGrownRecord) != nullptr) {
    return FailedPrecondition("the cluster has grown already, and the record ", kGrownRecord,
                              " can never be changed or removed");
  }
  const auto grow = std::ranges::find_if(changes, NamesGrownRecord);
  const auto parsed = ParseDecimals<1>(grow->value.value_or(""));
  const uint64_t heir = parsed ? parsed->front() : UINT64_MAX;
  if (heir > kGroupNumberMax || heir == group_.value() ||
      std::any_of(std::next(grow), changes.end(), NamesGrownRecord)) {
    return InvalidArgument("the record ", kGrownRecord,
                           " must be set once, to the number of a new group or to 0");
  }
  if (cut_.frozen) return RefusalOfWrites();
  if (meta_.open_pieces != LogIndex{}) {
    return Unavailable("nothing was done: the cluster cannot grow while a large update is being ",
                       "logged, which began at entry ", meta_.open_pieces, "; try again");
  }
  if (heir == 0) QR_RETURN_IF_ERROR(CheckNeedsNoHeir(tables));
  grow->value = StrCat(heir, " ", meta_.applied_index);
  GrowPlan plan{GroupId(heir), tables.OwnedBy(TableOwner::kGroup)};
  QR_RETURN_IF_ERROR(plan.kept.records().Apply(changes));
  return plan;
}

Status HandOver::CheckNeedsNoHeir(const SideTables& tables) const {
  std::vector<const SideTable*> handed = tables.all();
  std::erase_if(handed,
                [](const SideTable* table) { return table->traits().owner == TableOwner::kGroup; });
  uint64_t rows = meta_.quad_count;
  std::string counts = StrCat(rows, " quads");
  for (const SideTable* const table : handed) {
    rows += table->size();
    StrAppend(&counts, table == handed.back() ? " and " : ", ", table->size(), " ",
              table->traits().name);
  }
  if (rows == 0) return OkStatus();
  return FailedPrecondition("group ", group_, " cannot grow without an heir, because it has ",
                            counts);
}

void HandOver::EndWrite(std::function<void(const Status&)> synced) {
  waits_ = kv_.waits_for_space();
  if (waits_) AwaitSync(std::move(synced));
}

void HandOver::AwaitSync(std::function<void(const Status&)> synced) {
  auto check = [this, synced = std::move(synced), alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired() || !failed_.ok()) return;
    const Status status = kv_.Sync();
    if (absl::IsResourceExhausted(status)) return AwaitSync(synced);
    waits_ = !status.ok();
    synced(status);
  };
  kv_.env().executor().RunAfter(kHandOverInterval, std::move(check));
}

std::optional<Bequest> HandOver::TakeBequest(GroupId target, SpaceId space) {
  auto left = bequests_.extract(target);
  if (left.empty() || left.mapped().space != space) return std::nullopt;
  return std::move(left.mapped());
}

}  // namespace quadraft::store
