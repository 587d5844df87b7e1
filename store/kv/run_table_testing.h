// A store with run tables of numbered blocks, for tests.
#ifndef QUADRAFT_STORE_KV_RUN_TABLE_TESTING_H_
#define QUADRAFT_STORE_KV_RUN_TABLE_TESTING_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "store/kv/run_table.h"
#include "store/testing/memory_env.h"

namespace quadraft::store {

struct RunTableStore {
  static constexpr SpaceId kSpace = 3;
  // These blocks fill three files.
  static constexpr uint32_t kBlocks = 150;
  static constexpr size_t kBlockBytes = 1000;

  explicit RunTableStore(uint64_t seed = 1) : env(seed), power_cuts(seed, "power cut") {}

  static std::string KeyOf(RunId run, uint32_t block) { return BlockKey(kSpace, run, 0, block); }
  static std::string ValueOf(RunId run, uint32_t block) {
    std::string value = StrCat("block ", block, " of run ", run);
    value.resize(kBlockBytes, '.');
    return value;
  }

  Status Open() {
    kv.reset();
    QR_ASSIGN_OR_RETURN(kv, KvStore::Open(env, "state",
                                          {.block_cache_bytes = 64u << 10,
                                           .write_buffer_bytes = 64u << 10,
                                           .table_bytes = 64u << 10,
                                           .compress = false}));
    kv->AllowRunTables();
    return OkStatus();
  }
  void CutPower() {
    env.memory_disk().FailFrom(1);
    kv.reset();
    env.Crash(power_cuts);
    env.memory_disk().ClearFault();
  }

  std::shared_ptr<RunTableWriter> Fill(RunId run) const {
    std::shared_ptr<RunTableWriter> table = kv->NewRunTable(kSpace, run);
    for (uint32_t block = 0; block < kBlocks; ++block)
      table->Put(KeyOf(run, block), ValueOf(run, block));
    table->Put(FilterPieceKey(kSpace, run, 0), "filter");
    return table;
  }
  Status Add(RunId run, bool sync = false) const {
    KvBatch batch;
    batch.AddRunTable(Fill(run));
    return kv->Write(&batch, sync);
  }
  Status Remove(RunId run) const {
    KvBatch batch;
    batch.Delete(RunTableKey(kSpace, run));
    return kv->Write(&batch, /*sync=*/false);
  }

  // Returns true if the store lists the run, and DataLoss if it then lacks one of its blocks.
  StatusOr<bool> Has(RunId run) const {
    std::string value;
    QR_ASSIGN_OR_RETURN(const bool listed, kv->Get(RunTableKey(kSpace, run), &value));
    for (uint32_t block = 0; block < kBlocks; ++block) {
      QR_ASSIGN_OR_RETURN(const bool found, kv->GetUncached(KeyOf(run, block), &value));
      if (found != listed || (found && value != ValueOf(run, block)))
        return DataLoss("block ", block, " is wrong");
    }
    return listed;
  }
  std::vector<std::string> Files() {
    std::vector<std::string> names = *env.disk().List("state");
    std::erase_if(names, [](const std::string& name) { return !name.ends_with(".run"); });
    return names;
  }

  MemoryEnv env;
  Random power_cuts;
  std::unique_ptr<KvStore> kv;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_RUN_TABLE_TESTING_H_
