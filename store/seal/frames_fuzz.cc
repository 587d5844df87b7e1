// Takes the input as edits to a sealed file, since random bytes alone would never pass a tag. Every
// byte that is then read must be the one that was written there, or a zero in a recovery.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "store/seal/testing.h"

namespace quadraft::seal {
namespace {

constexpr size_t kEditsMax = 8;

// An edit flips bits, cuts the file, or overwrites or inserts a piece of the file or of the input.
void Edit(std::string_view* in, std::string* stored) {
  uint8_t kind = 0;
  uint16_t at = 0, from = 0, length = 0;
  if (!GetFixed(in, &kind) || !GetFixed(in, &at) || !GetFixed(in, &from) ||
      !GetFixed(in, &length) || stored->empty()) {
    return;
  }
  const size_t offset = at % stored->size();
  const std::string piece =
      kind / 5 % 2 == 0 ? stored->substr(from % stored->size(), length % kStoredFrameBytesMax)
                        : std::string(in->substr(0, length));
  if (kind % 5 == 0) (*stored)[offset] = static_cast<char>((*stored)[offset] ^ from);
  if (kind % 5 == 1) stored->resize(offset);
  if (kind % 5 == 2) stored->replace(offset, piece.size(), piece);
  if (kind % 5 == 3) stored->insert(offset, piece);
  if (kind % 5 == 4) stored->erase(offset, piece.size());
}

void CheckEditedFile(std::string_view in) {
  sim::ScratchEnv env(1);
  const FileKeys keys{.known = {{1, crypto::Key()}}, .current = 1, .accepts_plain = false};
  const std::string plain = MarkedBytes(kFrameBytes + 1000);
  const size_t piece = in.size() % 2 == 0 ? plain.size() : 700;
  StoredFile writer = StoredFile::Open(env, "f", OpenMode::kCreate, keys).value();
  for (size_t at = 0; at < plain.size(); at += piece)
    SealBed::Expect(writer.Append(std::string_view(plain).substr(at, piece), keys));
  std::string stored = env.sim_disk().Peek("f");
  for (size_t edit = 0; edit < kEditsMax; ++edit) Edit(&in, &stored);
  SealBed::Expect(env.disk().Open("g", OpenMode::kCreate).value()->Append(stored));

  StatusOr<StoredFile> reader = StoredFile::Open(env, "g", OpenMode::kRead, keys);
  if (!reader.ok()) {
    QR_CHECK(absl::IsFailedPrecondition(reader.status()));
    return;
  }
  QR_CHECK(reader->size() <= stored.size() + 8);
  const PlannedRead read = reader->PlanRead(0, SIZE_MAX).value();
  const std::string recovered = read.Run(BadFrames::kReadAsZeros).value();
  QR_CHECK(recovered.size() == reader->size());
  for (size_t i = 0; i < recovered.size(); ++i)
    QR_CHECK(recovered[i] == '\0' || (i < plain.size() && recovered[i] == plain[i]));
  const StatusOr<std::string> strict = read.Run(BadFrames::kFail);
  QR_CHECK(strict.ok() ? plain.starts_with(*strict) : absl::IsDataLoss(strict.status()));
}

}  // namespace
}  // namespace quadraft::seal

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::seal::CheckEditedFile({reinterpret_cast<const char*>(data), size});
  return 0;
}
