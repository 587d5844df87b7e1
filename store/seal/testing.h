// A folder on a simulated disk, for the tests of store/seal.
//
//   SealBed bed;
//   ASSERT_TRUE(bed.TurnOn().ok());
//   bed.Write("log/a", "text");
//   bed.Crash();
//   EXPECT_TRUE(bed.Start().ok());
#ifndef QUADRAFT_STORE_SEAL_TESTING_H_
#define QUADRAFT_STORE_SEAL_TESTING_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/check.h"
#include "core/env/read_file.h"
#include "core/keys/memory_key_provider.h"
#include "sim/world/scratch_env.h"
#include "store/seal/folder_files.h"
#include "store/seal/sealed_folder.h"
#include "store/seal/sweep.h"

namespace quadraft::seal {

inline constexpr std::string_view kMarkedText = "a marked text ";

// Returns bytes in which every position can be told from its neighbours.
inline std::string MarkedBytes(size_t bytes, uint64_t first = 0) {
  std::string text;
  while (text.size() < bytes) StrAppend(&text, kMarkedText, first++);
  text.resize(bytes);
  return text;
}

// It is also the Env of the code above the sealed disk.
class SealBed : public Env {
 public:
  using Provider = std::shared_ptr<keys::MemoryKeyProvider>;
  static Provider Master(std::string_view name) {
    return std::make_shared<keys::MemoryKeyProvider>(name);
  }

  explicit SealBed(uint64_t seed = 1) : below_(seed) {
    for (const std::string_view directory : {"log", "state", "audit", "spill"})
      Expect(below_.disk().CreateDirectory(directory));
    Expect(below_.disk().SyncDirectory(""));
    Expect(Start());
  }
  ~SealBed() override { tasks_.DestroyAll(); }

  sim::SimDisk& stored() { return below_.sim_disk(); }
  sim::ScratchEnv& below() { return below_; }
  SealedFolder& folder() { return *folder_; }
  Sweep& sweep() { return *sweep_; }

  // Begins a new process. The caller must have closed its files.
  Status Start(Provider master = Master("first"), Provider old_master = nullptr,
               Duration patience = Duration(0)) {
    tasks_.DestroyAll();
    sweep_.reset();
    folder_.emplace(below_, std::move(master), std::move(old_master));
    sweep_.emplace(below_, *folder_, nullptr);
    return Run(folder_->Unlock(Access::kWrite, patience));
  }
  void Crash(sim::CrashStyle style = sim::CrashStyle::kAny) {
    tasks_.DestroyAll();
    stored().set_next_crash(style);
    stored().Crash();
    stored().TakeDropped();
  }

  // `result` is set when the task ends.
  void Spawn(Task<Status> task, std::optional<Status>* result) {
    tasks_.Spawn(Keep(std::move(task), result));
  }
  Status Run(Task<Status> task) {
    std::optional<Status> result;
    Spawn(std::move(task), &result);
    while (!result) QR_CHECK(below_.RunOne());
    return *result;
  }
  Status Rotate() { return Run(folder_->Rotate(0)); }
  // Gives up after more steps than any test needs.
  Status SweepToEnd() {
    constexpr int kStepsMax = 200;
    for (int step = 0; step < kStepsMax && folder_->needs_sweep(); ++step)
      QR_RETURN_IF_ERROR(Run(sweep_->Step()));
    return folder_->needs_sweep() ? Internal("the sweep does not end") : OkStatus();
  }
  Status TurnOn() {
    QR_RETURN_IF_ERROR(Rotate());
    return SweepToEnd();
  }

  // The file and its name are durable afterwards.
  void Write(const std::string& path, std::string_view bytes) {
    const auto file = disk().Open(path, OpenMode::kAppend);
    Expect(file.status());
    Expect((*file)->Append(bytes));
    Expect((*file)->SyncNow());
    Expect(disk().SyncDirectory(DirectoryOf(path)));
  }
  // Returns the bytes of the file, or the name of the error's code.
  std::string Read(const std::string& path) {
    const StatusOr<std::string> bytes = ReadFile(disk(), path);
    return bytes.ok() ? *bytes : absl::StatusCodeToString(bytes.status().code());
  }
  bool IsPlain(const std::string& path) {
    return stored().Peek(path).find(kMarkedText) != std::string::npos;
  }
  // Replaces a file behind the sealed disk.
  void Forge(const std::string& path, std::string_view bytes) {
    const auto file = stored().Open(path, OpenMode::kCreate);
    Expect(file.status());
    Expect((*file)->Append(bytes));
    Expect((*file)->SyncNow());
    Expect(stored().SyncDirectory(DirectoryOf(path)));
  }

  Clock& clock() override { return below_.clock(); }
  Executor& executor() override { return below_.executor(); }
  Network& network() override { return below_.network(); }
  SealedDisk& disk() override { return folder_->disk(); }
  Random& random(std::string_view name) override { return below_.random(name); }
  void Log(LogLevel, std::string_view) override {}

  static void Expect(const Status& status) { QR_CHECK(status.ok()) << ToString(status); }

 private:
  static Task<void> Keep(Task<Status> task, std::optional<Status>* result) {
    *result = co_await std::move(task);
  }

  sim::ScratchEnv below_;
  std::optional<SealedFolder> folder_;
  std::optional<Sweep> sweep_;
  TaskScope tasks_;
};

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_TESTING_H_
