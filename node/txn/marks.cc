#include "node/txn/marks.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "node/txn/changes.h"
#include "node/txn/oracle.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kHistoryFolder = "history/";
constexpr size_t kMarkTimeDigits = 19;

std::string NameOfMark(WallTime time) {
  const std::string digits = StrCat(std::max<int64_t>(time.unix_us, 0));
  return StrCat(kMarkRecords, std::string(kMarkTimeDigits - digits.size(), '0'), digits);
}

Status NoMarkBefore(WallTime time, const std::optional<Mark>& oldest) {
  std::string message =
      StrCat("the cluster has no record of the time ", sparql::FormatMomentTime(time), "; ");
  if (oldest) {
    StrAppend(&message, "its oldest mark is of ", sparql::FormatMomentTime(oldest->time),
              ", which is timestamp ", oldest->at);
  } else {
    message += "it logs its first mark a second after an update";
  }
  Status gone = FailedPrecondition(message);
  HistoryGone(Timestamp(), oldest.value_or(Mark()).at)
      .ForEachPayload(
          [&gone](absl::string_view name, const absl::Cord& text) { gone.SetPayload(name, text); });
  return sparql::WithAdvice(std::move(gone), "Ask for a later time, or name a timestamp instead.");
}

std::string NameOfDatasetStart(std::string_view dataset_id) {
  return StrCat("dataset/start/", dataset_id, "/");
}

}  // namespace

Timestamp HistoryStartIn(const txn::RecordTable& records) {
  const std::string* const text = records.Find(kRestoredAtRecord);
  uint64_t restored = 0;
  if (text == nullptr || !absl::SimpleAtoi(*text, &restored)) restored = 0;
  return std::max(Timestamp(restored), LastRecoveryIn(records));
}

txn::RecordChange RecordOfDatasetStart(std::string_view dataset_id, Mark start) {
  std::string value;
  PutVarint(&value, static_cast<uint64_t>(start.time.unix_us));
  PutVarint(&value, start.at.value());
  return {NameOfDatasetStart(dataset_id), std::move(value)};
}

Mark DatasetStartIn(const txn::RecordTable& records, std::string_view dataset_id) {
  const std::string* const value = records.Find(NameOfDatasetStart(dataset_id));
  std::string_view rest = value == nullptr ? std::string_view() : *value;
  uint64_t unix_us = 0, at = 0;
  if (!GetVarint(&rest, &unix_us) || !GetVarint(&rest, &at)) return {};
  return {WallTime{static_cast<int64_t>(unix_us)}, Timestamp(at)};
}

Status CheckDatasetExisted(const txn::RecordTable& records, std::string_view dataset_id,
                           Timestamp at, std::optional<WallTime> time) {
  const Mark start = DatasetStartIn(records, dataset_id);
  if (at >= start.at || (time && *time >= start.time)) return OkStatus();
  return sparql::WithAdvice(
      sparql::Gone(StrCat("the dataset was created after that moment, at timestamp ", start.at)),
      "Ask for a later moment. Only a backup has the data of a dropped dataset.");
}

Status NotReached(Timestamp wanted, Timestamp fresh) {
  return InvalidArgument("the cluster has not reached timestamp ", wanted, ", only ", fresh,
                         "; use a number from an answer of this cluster");
}

Status NotReachedHere(Timestamp wanted, const Status& cause) {
  return Unavailable("this node does not have timestamp ", wanted, " yet (", cause.message(),
                     "); retry, or ask another node");
}

std::optional<Mark> Marks::MarkAt(txn::RecordTable::Records::const_iterator record) const {
  if (record == records_.records().end() || !record->first.starts_with(kMarkRecords))
    return std::nullopt;
  const std::string_view digits = std::string_view(record->first).substr(kMarkRecords.size());
  int64_t time = 0;
  uint64_t at = 0;
  if (!absl::SimpleAtoi(Absl(digits), &time) || !absl::SimpleAtoi(record->second, &at))
    return std::nullopt;
  return Mark{WallTime{time}, Timestamp(at)};
}

std::optional<Mark> Marks::AtOrBefore(WallTime time) const {
  const auto next = records_.records().upper_bound(NameOfMark(time));
  return next == records_.records().begin() ? std::nullopt : MarkAt(std::prev(next));
}

std::optional<Mark> Marks::After(WallTime time) const {
  return MarkAt(records_.records().upper_bound(NameOfMark(time)));
}

std::optional<Mark> Marks::Oldest() const {
  return MarkAt(records_.records().lower_bound(kMarkRecords));
}

std::optional<Mark> Marks::Newest() const {
  return AtOrBefore(WallTime{std::numeric_limits<int64_t>::max()});
}

size_t Marks::size() const { return records_.SummaryOf(kHistoryFolder).count; }

StatusOr<Mark> Marks::Resolve(WallTime time, WallTime now) const {
  const WallTime latest = std::max(now, Newest().value_or(Mark()).time);
  if (time.unix_us > latest.unix_us + kClockSkewMax / microseconds(1)) {
    return InvalidArgument("the time ", sparql::FormatMomentTime(time),
                           " is in the future; this node's clock says ",
                           sparql::FormatMomentTime(now));
  }
  if (QR_MUTANT("mark-after-the-time") && After(time)) return *After(time);
  if (const std::optional<Mark> mark = AtOrBefore(time)) return *mark;
  return NoMarkBefore(time, Oldest());
}

std::vector<txn::RecordChange> Marks::Add(Timestamp at, WallTime now, WallTime needed_from) const {
  const WallTime earliest{Newest().value_or(Mark()).time.unix_us + 1};
  const Mark added{std::max(now, earliest), at};
  std::vector<txn::RecordChange> changes;
  if (size() >= kMarksMax)
    changes.push_back({NameOfMark(ChooseVictim(added, needed_from).time), std::nullopt});
  changes.push_back({NameOfMark(added.time), StrCat(at)});
  return changes;
}

// The gaps thus grow in proportion to their age. The last mark before a pause is kept longest,
// because all times of the pause resolve to it.
Mark Marks::ChooseVictim(const Mark& added, WallTime needed_from) const {
  std::vector<Mark> all;
  auto record = records_.records().lower_bound(kMarkRecords);
  for (; const std::optional<Mark> mark = MarkAt(record); ++record) all.push_back(*mark);
  all.push_back(added);
  if (all.size() < 3 || all[1].time <= needed_from) return all[0];
  size_t victim = 1;
  double least = std::numeric_limits<double>::infinity();
  for (size_t i = 1; i + 1 < all.size(); ++i) {
    const auto gap = static_cast<double>(all[i + 1].time.unix_us - all[i - 1].time.unix_us);
    const auto age = static_cast<double>(added.time.unix_us - all[i].time.unix_us);
    if (gap / age >= least) continue;
    least = gap / age;
    victim = i;
  }
  return all[victim];
}

}  // namespace quadraft::node
