#include "node/query/epoch.h"

#include <algorithm>
#include <string>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/restore_mark.h"
#include "node/txn/marks.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

// node/backup/cluster_restore.cc writes this record when a restore into a running cluster ends.
constexpr std::string_view kLastRestoreRecord = "placement/restored";

}  // namespace

uint64_t EpochOf(const txn::RecordTable& records) {
  if (QR_MUTANT("cursor-survives-recovery")) return 1;
  std::string bytes;
  for (const std::string_view name :
       {kClusterRecord, kRecoveryRecord, kRestoringRecord, kLastRestoreRecord, kRestoredAtRecord}) {
    const std::string* const value = records.Find(name);
    PutLengthPrefixed(&bytes, value == nullptr ? std::string_view() : *value);
  }
  return std::max<uint64_t>(Fingerprint64(bytes), 1);
}

}  // namespace quadraft::node
