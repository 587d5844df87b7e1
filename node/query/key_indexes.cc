#include "node/query/key_indexes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/query/epoch.h"

namespace quadraft::node {

StatusOr<proto::KeyBuildRecord> DecodeKeyBuild(std::string_view id, std::string_view value) {
  proto::KeyBuildRecord record;
  if (!record.ParseFromArray(value.data(), static_cast<int>(value.size())) ||
      record.secret().empty() || !std::ranges::is_sorted(record.predicates()))
    return DataLoss("the build ", id, " of a key index is malformed");
  return record;
}

uint64_t KeyIndexes::layout() const {
  const uint64_t epoch = QR_MUTANT("key-index-survives-recovery") ? 0 : EpochOf(records());
  return Fingerprint64(StrCat(shards_.partitioner().generation()), epoch);
}

bool KeyIndexes::IsLive(const proto::KeyBuildRecord& build) const {
  return build.state() != proto::KeyBuildRecord::RETIRED && are_kept() &&
         build.layout() == layout();
}

const std::shared_ptr<const KeyBuilds>& KeyIndexes::InUse() {
  if (records_seen_ == records().summary() && shards_seen_ == shards_.generation()) return in_use_;
  records_seen_ = records().summary();
  shards_seen_ = shards_.generation();
  const std::pair present(records().SummaryOf(kIndexRecords), are_kept() ? layout() : 0);
  if (std::exchange(decoded_, present) == present) return in_use_;
  KeyBuilds builds;
  VisitRecords(records(), kKeyBuildRecords, [&](std::string_view id, const std::string& value) {
    StatusOr<proto::KeyBuildRecord> record = DecodeKeyBuild(id, value);
    if (record.ok() && IsLive(*record))
      builds.emplace_back(std::string(id), *std::move(record), shards_.partitioner());
  });
  const auto is_same = [](const KeyBuild& a, const KeyBuild& b) {
    return a.id() == b.id() && a.record().ready_at() == b.record().ready_at();
  };
  if (builds.empty()) {
    in_use_ = nullptr;
  } else if (in_use_ == nullptr || !std::ranges::equal(builds, *in_use_, is_same)) {
    in_use_ = std::make_shared<const KeyBuilds>(std::move(builds));
  }
  return in_use_;
}

}  // namespace quadraft::node
