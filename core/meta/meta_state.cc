#include "core/meta/meta_state.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/strings.h"
#include "core/env/read_file.h"
#include "core/env/replace_file.h"

namespace quadraft::meta {
namespace {

constexpr std::string_view kMagic = "QRMETA";

class Reader : public replica::SnapshotReader {
 public:
  Reader(replica::WitnessMark mark, std::string bytes)
      : mark_(std::move(mark)), bytes_(std::move(bytes)) {}
  LogIndex index() const override { return mark_.index; }
  RaftTerm term() const override { return mark_.term; }
  raft::AppliedConfiguration configuration() const override { return mark_.configuration; }
  StatusOr<std::string> NextChunk(size_t bytes_target) override {
    std::string chunk = bytes_.substr(at_, bytes_target);
    at_ += chunk.size();
    return chunk;
  }

 private:
  const replica::WitnessMark mark_;
  const std::string bytes_;
  size_t at_ = 0;
};

}  // namespace

class MetaState::Writer : public replica::SnapshotWriter {
 public:
  Writer(MetaState& state, replica::WitnessMark mark) : state_(state), mark_(std::move(mark)) {}
  Status AddChunk(std::string_view chunk) override {
    bytes_.append(chunk);
    return OkStatus();
  }
  Status Commit() override {
    State state{.mark = std::move(mark_)};
    QR_ASSIGN_OR_RETURN(state.data, MetaData::Decode(bytes_));
    QR_RETURN_IF_ERROR(state_.Save(state));
    state_.state_ = std::move(state);
    return OkStatus();
  }

 private:
  MetaState& state_;
  replica::WitnessMark mark_;
  std::string bytes_;
};

std::string MetaState::State::Encode() const {
  std::string body(kMagic);
  PutLengthPrefixed(&body, replica::EncodeWitnessMark(mark));
  PutLengthPrefixed(&body, data.Encode());
  std::string out;
  PutFixed<uint32_t>(&out, Crc32c(body));
  return out += body;
}

StatusOr<MetaState::State> MetaState::State::Decode(std::string_view bytes) {
  Status damaged = DataLoss("the cluster's map, ", bytes.size(), " bytes: damaged");
  uint32_t crc = 0;
  if (!GetFixed(&bytes, &crc) || Crc32c(bytes) != crc || !bytes.starts_with(kMagic)) return damaged;
  bytes.remove_prefix(kMagic.size());
  std::string_view mark, data;
  if (!GetLengthPrefixed(&bytes, &mark) || !GetLengthPrefixed(&bytes, &data) || !bytes.empty())
    return damaged;
  State state;
  QR_ASSIGN_OR_RETURN(state.mark, replica::DecodeWitnessMark(mark));
  QR_ASSIGN_OR_RETURN(state.data, MetaData::Decode(data));
  return state;
}

StatusOr<std::unique_ptr<MetaState>> MetaState::Open(Disk& disk, std::string directory,
                                                     std::string path) {
  std::unique_ptr<MetaState> opened(new MetaState(disk, std::move(directory), std::move(path)));
  if (!disk.Exists(opened->path_)) {
    QR_RETURN_IF_ERROR(opened->Save({}));
    return opened;
  }
  Status damage;
  for (int attempt = 0; attempt < 2; ++attempt) {  // A reading may be at fault, and not the file.
    QR_ASSIGN_OR_RETURN(const std::string bytes, ReadFile(disk, opened->path_));
    StatusOr<State> state = State::Decode(bytes);
    if (!state.ok()) {
      damage = std::move(state).status();
      continue;
    }
    opened->state_ = *std::move(state);
    opened->durable_ = opened->state_.mark.index;
    return opened;
  }
  return Annotate(damage, opened->path_);
}

Status MetaState::Save(const State& state) {
  QR_RETURN_IF_ERROR(ReplaceFile(disk_, directory_, path_, state.Encode()).status());
  durable_ = state.mark.index;
  return OkStatus();
}

StatusOr<std::vector<StatusOr<std::string>>> MetaState::Apply(
    std::span<const raft::Entry> entries) {
  std::vector<StatusOr<std::string>> results;
  for (const raft::Entry& entry : entries) {
    state_.mark.index = entry.index;
    state_.mark.term = entry.term;
    const std::string_view payload =
        entry.payload ? std::string_view(*entry.payload) : std::string_view();
    if (entry.kind == raft::EntryKind::kConfiguration)
      state_.mark.configuration = {entry.index, std::string(payload)};
    if (entry.kind == raft::EntryKind::kNormal) {
      results.push_back(state_.data.Apply(payload));
    } else if (entry.kind == raft::EntryKind::kLastPiece) {
      results.push_back(
          InvalidArgument("no command of the cluster's map is so long that it comes in pieces"));
    } else {
      results.push_back(std::string());
    }
  }
  return results;
}

Status MetaState::MakeDurable(LogIndex index) {
  return index <= durable_ ? OkStatus() : Save(state_);
}

StatusOr<std::unique_ptr<replica::SnapshotReader>> MetaState::OpenSnapshot(std::string_view) {
  return std::make_unique<Reader>(state_.mark, state_.data.Encode());
}

StatusOr<std::unique_ptr<replica::SnapshotWriter>> MetaState::BeginSnapshot(
    LogIndex index, RaftTerm term, raft::AppliedConfiguration configuration) {
  return std::make_unique<Writer>(
      *this, replica::WitnessMark{
                 .index = index, .term = term, .configuration = std::move(configuration)});
}

}  // namespace quadraft::meta
