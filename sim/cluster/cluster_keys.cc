#include "sim/cluster/cluster_keys.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/env/framed_disk.h"
#include "core/keys/memory_key_provider.h"
#include "sim/cluster/vouched.h"
#include "sim/world/scratch_env.h"
#include "store/log/format.h"
#include "store/log/high_water.h"
#include "store/seal/folder_files.h"

namespace quadraft::sim {
namespace {

constexpr std::string_view kMarkedIriText = "http://";

bool HasKeyring(const SimDisk& disk) {
  return std::ranges::any_of(seal::kKeyringFiles,
                             [&](std::string_view path) { return !disk.Peek(path).empty(); });
}

bool ForbidsPlainFiles(const SimDisk& disk) {
  return std::ranges::all_of(seal::kKeyringFiles, [&](std::string_view path) {
    const auto keyring = seal::ParseKeyring(disk.Peek(path));
    return keyring.ok() && keyring->phase == seal::Phase::kSealed;
  });
}

// Returns nothing unless `bytes` are whole frames, with the headers at the beginning of a file.
std::optional<std::string_view> FramesIn(uint64_t offset, std::string_view bytes) {
  if (offset == 0 && (bytes.size() <= seal::kHeadersBytes || !seal::ParseHeader(bytes)))
    return std::nullopt;
  const std::string_view frames = bytes.substr(offset == 0 ? seal::kHeadersBytes : 0);
  for (std::string_view rest = frames; !rest.empty();) {
    const std::optional<seal::Frame> frame = seal::ParseFrame(rest);
    if (!frame) return std::nullopt;
    rest.remove_prefix(frame->stored_bytes());
  }
  return frames;
}

// Reads go to the copy, so that the checker triggers no fault of the real disk.
void CopyToScratch(const SimDisk& disk, const std::string& path, ScratchEnv& scratch) {
  const auto file = scratch.disk().Open(path, OpenMode::kCreate);
  QR_CHECK(file.ok() && (*file)->Append(disk.Peek(path)).ok());
}

Task<void> UnlockCopy(node::SealedEnv& env, Status* unlocked) {
  *unlocked = co_await env.Unlock(node::SealedEnv::Start::kReadOnly, Duration(0));
}

// Returns the high water, with the offset in the stored segment up to which harm is noticed.
StatusOr<store::HighWater> StoredHighWater(const SimDisk& disk) {
  ScratchEnv scratch(1);
  QR_RETURN_IF_ERROR(scratch.disk().CreateDirectory("log"));
  for (const std::string_view path : seal::kKeyringFiles)
    CopyToScratch(disk, std::string(path), scratch);
  CopyToScratch(disk, StrCat("log/", store::kHighWaterName), scratch);
  node::SealedEnv env(scratch, SimMasterKeys());
  Status unlocked = Internal("the keys in memory have not answered");
  Spawn(UnlockCopy(env, &unlocked));
  QR_RETURN_IF_ERROR(unlocked);
  QR_ASSIGN_OR_RETURN(store::HighWater mark, store::ReadHighWater(env.disk(), "log"));
  if (mark.bytes == 0) return mark;
  const std::string segment = StrCat("log/", store::SegmentName(mark.segment));
  CopyToScratch(disk, segment, scratch);
  QR_ASSIGN_OR_RETURN(seal::StoredFile file,
                      seal::StoredFile::Open(scratch, segment, OpenMode::kRead,
                                             env.folder().keyring()->ForFiles()));
  QR_ASSIGN_OR_RETURN(const seal::PlannedRead last, file.PlanRead(mark.bytes - 1, 1));
  if (last.plain) return mark;
  const bool reaches = !last.places.empty() && !last.places.front().bad;
  mark.bytes = reaches ? last.places.front().stored_at + last.places.front().frame.stored_bytes()
                       : UINT64_MAX;
  return mark;
}

}  // namespace

node::MasterKeys SimMasterKeys(bool swapped) {
  return {.master = std::make_shared<keys::MemoryKeyProvider>(swapped ? "second" : "first"),
          .old_master = std::make_shared<keys::MemoryKeyProvider>(swapped ? "first" : "second")};
}

Status FindMarkedText(const SimDisk& disk) {
  for (const SimDisk::FileInfo& file : disk.DurableFiles()) {
    const bool is_sealed = seal::ClassOf(file.path) == seal::FileClass::kDurable;
    if (is_sealed && disk.Peek(file.path).find(kMarkedIriText) != std::string::npos)
      return Internal(file.path, " has plain text");
  }
  return OkStatus();
}

ClusterKeys::~ClusterKeys() {
  for (const NodeId server : watched_) world_.process(server).disk().OnAppend(nullptr);
}

void ClusterKeys::Watch(NodeId server) {
  watched_.insert(server);
  world_.process(server).disk().OnAppend(
      [this, server](std::string_view path, uint64_t offset, std::string_view bytes) {
        const Status checked = CheckAppend(server, path, offset, bytes);
        if (!checked.ok())
          violation_.Update(Annotate(checked, StrCat("sealed bytes: node ", server, ", ", path)));
      });
}

Status ClusterKeys::CheckNonces(std::string_view frames) {
  while (const std::optional<seal::Frame> frame = seal::ParseFrame(frames)) {
    const std::string_view nonce = frames.substr(seal::kFramePlaceBytes, crypto::kNonceBytes);
    if (!nonces_.insert(Fingerprint64(nonce)).second) return Internal("a nonce is used twice");
    frames.remove_prefix(frame->stored_bytes());
  }
  return OkStatus();
}

Status ClusterKeys::CheckAppend(NodeId server, std::string_view path, uint64_t offset,
                                std::string_view bytes) {
  const Process& process = world_.process(server);
  const SimDisk& disk = world_.process(server).disk();
  const auto in_log = [](const SimDisk::Harm& harm) { return harm.path.starts_with("log/"); };
  if (process.broken() && path == StrCat("log/", seal::kSweepCopyName) &&
      std::ranges::any_of(disk.Harms(), in_log)) {
    harm_copied_.insert(server);
  }
  const seal::FileClass kind = seal::ClassOf(path);
  const bool is_marked = bytes.find(kMarkedIriText) != std::string_view::npos;
  if (kind == seal::FileClass::kPlain)
    return is_marked ? Internal("it gets plain text") : OkStatus();
  // Plain bytes may look like a frame, so only a file with a header is believed to have nonces.
  const std::optional<std::string_view> frames = is_marked ? std::nullopt : FramesIn(offset, bytes);
  if (frames && !allows_plain_) return CheckNonces(*frames);
  if (frames && (offset == 0 || ForbidsPlainFiles(disk))) return CheckNonces(*frames);
  // A temporary file that was begun in a plain folder stays plain.
  const bool is_older = kind == seal::FileClass::kTemporary && offset > 0;
  if (allows_plain_ && (is_older || !ForbidsPlainFiles(disk))) return OkStatus();
  return Internal("it gets plain bytes at offset ", offset);
}

void ClusterKeys::SetWrongKey(NodeId server, bool wrong) {
  if (wrong) {
    wrong_keys_.insert(server);
  } else {
    wrong_keys_.erase(server);
  }
}

bool ClusterKeys::Configure(NodeId server, node::NodeOptions* options) {
  Random& random = world_.random("sim/master-keys");
  // A folder without a keyring would be sealed under the wrong key.
  const bool wrong = wrong_keys_.contains(server) && HasKeyring(world_.process(server).disk());
  if (wrong && random.OneIn(3)) return true;
  if (changes_masters_ && random.OneIn(4) && swapped_.erase(server) == 0) swapped_.insert(server);
  node::MasterKeys keys = SimMasterKeys(swapped_.contains(server));
  if (wrong)
    keys = {.master = std::make_shared<keys::MemoryKeyProvider>("wrong"), .old_master = {}};
  options->master_keys = std::make_shared<const node::MasterKeys>(std::move(keys));
  options->settings["encryption"] = {{"on"}, "--encryption"};
  return wrong;
}

ClusterKeys::DiskState ClusterKeys::StateOf(NodeId server) const {
  const SimDisk& disk = world_.process(server).disk();
  return {disk.TakeImage(), disk.used_bytes(), disk.unsynced_bytes(), disk.unsynced_names()};
}

void ClusterKeys::BeforeRefusedStart(NodeId server) { before_ = StateOf(server); }

void ClusterKeys::AfterRefusedStart(NodeId server, const Status& started) {
  if (StateOf(server) != *before_)
    violation_.Update(Internal("wrong key: node ", server, " has changed its folder"));
  if (!absl::IsFailedPrecondition(started) && !absl::IsUnavailable(started))
    violation_.Update(Internal("wrong key: node ", server, " starts with ", ToString(started)));
  before_.reset();
}

bool ClusterKeys::HasLostKeyring(NodeId server) const {
  const SimDisk& disk = world_.process(server).disk();
  return std::ranges::none_of(seal::kKeyringFiles, [&](std::string_view path) {
    return seal::ParseKeyring(disk.Peek(path)).ok();
  });
}

bool ClusterKeys::HarmIsNoticed(NodeId server) const {
  if (harm_copied_.contains(server)) return false;
  const SimDisk& disk = world_.process(server).disk();
  if (HasLostKeyring(server)) return sim::HarmIsNoticed(disk);
  const StatusOr<store::HighWater> mark = StoredHighWater(disk);
  return mark.ok() && sim::HarmIsNoticed(disk, *mark);
}

}  // namespace quadraft::sim
