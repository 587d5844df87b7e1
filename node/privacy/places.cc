#include "node/privacy/places.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "node/base/fields.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kPlaceRecords = "privacy/place/";

}  // namespace

std::string PlaceRecordName(std::string_view place) { return StrCat(kPlaceRecords, place); }

std::string EncodePlaceReport(const PlaceReport& report) {
  FieldWriter out;
  out.Text(report.cluster);
  for (const uint64_t number : {report.last_entry.high, report.last_entry.low, report.oldest_backup,
                                report.oldest_unix_ms, report.oldest_index})
    out.Number(number);
  return out.encoded();
}

StatusOr<std::vector<PlaceReport>> PlaceReportsIn(const txn::RecordTable& records) {
  std::vector<PlaceReport> reports;
  const auto& all = records.records();
  for (auto it = all.lower_bound(kPlaceRecords);
       it != all.end() && it->first.starts_with(kPlaceRecords); ++it) {
    FieldReader in(it->second);
    PlaceReport& report = reports.emplace_back();
    report.name = it->first.substr(kPlaceRecords.size());
    report.cluster = in.Text();
    for (uint64_t* number : {&report.last_entry.high, &report.last_entry.low, &report.oldest_backup,
                             &report.oldest_unix_ms, &report.oldest_index})
      *number = in.Number();
    QR_RETURN_IF_ERROR(in.Finish("record of a backup place"));
  }
  return reports;
}

bool ErasureProgress::done() const {
  if (QR_MUTANT("erasure-done-before-place")) return nodes_done;
  return nodes_done && unconfirmed.empty() && holding.empty();
}

ErasureJudge::ErasureJudge(const StoredErasures& stored, const std::vector<PlaceReport>& places,
                           std::string cluster)
    : stored_(stored), places_(places), cluster_(std::move(cluster)) {
  for (const PlaceReport& place : places) {
    const auto last = std::ranges::find(stored.list, place.last_entry, &privacy::Erasure::id);
    confirmed_.push_back(last == stored.list.end() ? 0 : last->number);
  }
}

bool ErasureJudge::Holds(const PlaceReport& place, const privacy::Erasure& erasure) const {
  if (place.oldest_backup == 0) return false;
  // The indexes of a cluster from which this one was restored say nothing about its timestamps.
  if (place.cluster != cluster_)
    return erasure.cluster == cluster_ || place.oldest_unix_ms <= erasure.unix_ms;
  // Until the compaction, even a new backup may have the text in a saga or a session.
  const auto clean = stored_.clean.find(erasure.number);
  return clean == stored_.clean.end() || Timestamp(place.oldest_index) < clean->second;
}

ErasureProgress ErasureJudge::ProgressOf(const privacy::Erasure& erasure) const {
  ErasureProgress progress;
  progress.nodes_done = stored_.clean.contains(erasure.number);
  for (size_t i = 0; i < places_.size(); ++i) {
    if (confirmed_[i] < erasure.number) progress.unconfirmed.push_back(&places_[i]);
    if (Holds(places_[i], erasure)) progress.holding.push_back(&places_[i]);
  }
  return progress;
}

}  // namespace quadraft::node
