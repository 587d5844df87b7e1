#include "store/seal/stored_file.h"

#include <algorithm>
#include <optional>

#include "core/base/mutant.h"
#include "store/seal/folder_files.h"

namespace quadraft::seal {
namespace {

using Kind = Sealing::Kind;

std::string_view BytesFrom(std::string_view bytes, uint64_t offset) {
  return bytes.substr(std::min<uint64_t>(offset, bytes.size()));
}

// In a plain file the second sector may hold a user's text. That must not pass for the header of a
// missing key, which would keep the node from starting.
std::vector<FileHeader> HeadersIn(std::string_view bytes, const FileKeys& keys) {
  std::vector<FileHeader> headers;
  const std::optional<FileHeader> first = ParseHeader(bytes),
                                  second = ParseHeader(BytesFrom(bytes, kHeaderSectorBytes));
  if (first) headers.push_back(*first);
  if (second && second != first && (!keys.accepts_plain || keys.known.contains(second->key)))
    headers.push_back(*second);
  return headers;
}

StatusOr<Sealing> SealingUnder(const FileHeader& header, std::string_view path,
                               const FileKeys& keys) {
  if (header.version != kFileVersion) {
    return FailedPrecondition(path, " is sealed in format ", header.version,
                              ", and this program knows only ", kFileVersion,
                              ": start the newer program again");
  }
  const auto key = keys.known.find(header.key);
  if (key != keys.known.end())
    return Sealing{Kind::kSealed, header.key, FileCipher(key->second, header.salt)};
  if (QR_MUTANT("unknown-key-id-is-damage") || QR_MUTANT("wrong-key-is-damage"))
    return Sealing{Kind::kHeaderLost, kNoKey, nullptr};
  return FailedPrecondition(path, " is encrypted with data key ", KeyIdText(header.key),
                            ", which the folder's keyring does not have. The file is not damaged, "
                            "and nothing was changed: put back the keyring that belongs to it");
}

// A misdirected write has put another file's header in one of the two places.
StatusOr<Sealing> ChooseHeader(const std::vector<FileHeader>& headers, const File& file,
                               std::string_view path, const FileKeys& keys) {
  QR_ASSIGN_OR_RETURN(const std::string stored,
                      ReadTwice(file, path, kHeadersBytes, kStoredFrameBytesMax));
  const std::optional<Frame> frame = ParseFrame(stored);
  for (const FileHeader& header : headers) {
    StatusOr<Sealing> sealing = SealingUnder(header, path, keys);
    std::string plain;
    if (frame && sealing.ok() && sealing->cipher != nullptr &&
        OpenFrame(*sealing->cipher, *frame, stored, &plain)) {
      return sealing;
    }
  }
  return SealingUnder(headers.front(), path, keys);
}

// Returns false if the frame is bad. `stored` begins with the frame as it was first read.
StatusOr<bool> OpenOrReadAgain(const PlannedRead& read, const FramePlace& place,
                               std::string_view stored, std::string* out) {
  if (OpenFrame(*read.cipher, place.frame, stored, out)) return true;
  const size_t length = place.frame.stored_bytes();
  QR_ASSIGN_OR_RETURN(const std::string again, read.file->Read(place.stored_at, length));
  if (OpenFrame(*read.cipher, place.frame, again, out)) return true;
  if (again == stored.substr(0, length)) return false;
  return Unavailable(*read.path, ": two reads of the same bytes differ");
}

}  // namespace

StatusOr<Sealing> ReadSealing(const File& file, std::string_view path, const FileKeys& keys) {
  if (file.size() == 0) return Sealing();
  QR_ASSIGN_OR_RETURN(std::string bytes, file.Read(0, kHeadersBytes));
  std::vector<FileHeader> headers = HeadersIn(bytes, keys);
  if (headers.empty() && !keys.known.empty()) {
    QR_ASSIGN_OR_RETURN(bytes, ReadTwice(file, path, 0, kHeadersBytes));
    headers = HeadersIn(bytes, keys);
  }
  if (headers.size() > 1) return ChooseHeader(headers, file, path, keys);
  if (!headers.empty()) return SealingUnder(headers.front(), path, keys);
  return Sealing{keys.accepts_plain ? Kind::kPlain : Kind::kHeaderLost, kNoKey, nullptr};
}

StatusOr<std::string> PlannedRead::Run(BadFrames bad_frames) const {
  if (plain) return file->Read(offset, length);
  std::string stored, out;
  if (places.empty()) return out;
  const uint64_t from = places.front().stored_at, begin = places.front().frame.offset;
  const auto last = std::find_if(places.rbegin(), places.rend(),
                                 [](const FramePlace& place) { return !place.bad; });
  if (last != places.rend()) {
    QR_ASSIGN_OR_RETURN(stored,
                        file->Read(from, last->stored_at + last->frame.stored_bytes() - from));
  }
  out.reserve(places.back().frame.end() - begin);
  for (const FramePlace& place : places) {
    if (!place.bad) {
      const std::string_view frame = BytesFrom(stored, place.stored_at - from);
      QR_ASSIGN_OR_RETURN(const bool opened, OpenOrReadAgain(*this, place, frame, &out));
      if (opened) continue;
    }
    if (bad_frames == BadFrames::kFail || QR_MUTANT("torn-frame-is-damage")) {
      return DataLoss(*path, " at offset ", place.frame.offset,
                      ": the encrypted bytes are damaged or were altered");
    }
    if (QR_MUTANT("bad-frame-ends-file")) break;
    out.append(place.frame.length, '\0');
  }
  out.erase(0, offset - begin);
  out.resize(length);
  return out;
}

StatusOr<StoredFile> StoredFile::Open(Env& env, std::string_view path, OpenMode mode,
                                      const FileKeys& keys) {
  const bool empties = mode == OpenMode::kCreate && env.disk().FileSize(path).value_or(0) > 0;
  QR_ASSIGN_OR_RETURN(auto below, env.disk().Open(path, mode));
  StoredFile file(env, path, std::move(below), mode == OpenMode::kCreate);
  // The old bytes must not return after a crash, because their key may be deleted by then.
  if (empties) QR_RETURN_IF_ERROR(file.file_->SyncNow());
  if (mode == OpenMode::kCreate) return file;
  QR_ASSIGN_OR_RETURN(file.sealing_, ReadSealing(*file.file_, path, keys));
  if (file.sealing_.kind == Kind::kSealed) {
    QR_ASSIGN_OR_RETURN(file.index_, FrameIndex::Open(file.source()));
  } else if (file.sealing_.kind == Kind::kHeaderLost) {
    file.index_ = FrameIndex::AllBad(file.file_->size());
  }
  if (mode == OpenMode::kAppend) QR_RETURN_IF_ERROR(file.MakeWritable());
  return file;
}

uint64_t StoredFile::size() const {
  return sealing_.kind == Kind::kPlain ? file_->size() : index_.size();
}

Status StoredFile::ReachEnd() {
  return sealing_.kind == Kind::kSealed ? index_.ReachEnd(source()) : OkStatus();
}

StatusOr<PlannedRead> StoredFile::PlanRead(uint64_t offset, size_t length) {
  PlannedRead read{file_,  sealing_.cipher, path_, sealing_.kind == Kind::kPlain,
                   offset, length,          {}};
  if (read.plain || offset >= index_.size() || length == 0) return read;
  read.length = std::min<uint64_t>(length, index_.size() - offset);
  if (sealing_.kind == Kind::kSealed)
    QR_RETURN_IF_ERROR(index_.Reach(source(), offset + read.length));
  read.places = index_.Find(offset, offset + read.length);
  return read;
}

Status StoredFile::FollowAppends() {
  QR_RETURN_IF_ERROR(ReachEnd());
  return sealing_.kind == Kind::kSealed ? index_.Extend(source()) : OkStatus();
}

Status StoredFile::MakeWritable() {
  if (writable_) return OkStatus();
  QR_RETURN_IF_ERROR(ReachEnd());
  QR_ASSIGN_OR_RETURN(file_, env_->disk().Open(*path_, OpenMode::kAppend));
  // A crash has left only the headers, of which one may be torn.
  if (sealing_.kind == Kind::kSealed && index_.size() == 0) QR_RETURN_IF_ERROR(Clear());
  writable_ = true;
  return OkStatus();
}

Status StoredFile::Clear() {
  QR_RETURN_IF_ERROR(env_->disk().Truncate(*path_, 0));
  sealing_ = Sealing();
  index_ = FrameIndex();
  has_excess_ = false;
  // The old bytes must not return after a crash, because their key may be deleted by then.
  QR_ASSIGN_OR_RETURN(const auto emptied, env_->disk().Open(*path_, OpenMode::kAppend));
  return emptied->SyncNow();
}

Status StoredFile::Append(std::string_view bytes, const FileKeys& keys) {
  if (bytes.empty()) return OkStatus();
  if (has_excess_) QR_RETURN_IF_ERROR(CutExcess());
  std::string headers;
  if (sealing_.kind == Kind::kEmpty && keys.current == kNoKey) {
    sealing_.kind = Kind::kPlain;
  } else if (sealing_.kind == Kind::kEmpty) {
    const FileHeader header{.key = keys.current, .salt = env_->Secret(kSaltBytes)};
    sealing_ = {Kind::kSealed, header.key, FileCipher(keys.known.at(header.key), header.salt)};
    headers = EncodeHeaders(header);
  }
  // The sweep has sealed every file that has a name, so this one has lost its own.
  if (sealing_.kind == Kind::kPlain && !keys.accepts_plain &&
      ClassOf(*path_) == FileClass::kDurable)
    return DataLoss(*path_, " is still open in plain, but is missing from its encrypted folder");
  if (sealing_.kind == Kind::kPlain) return file_->Append(bytes);
  if (index_.ends_badly()) return DataLoss(*path_, " cannot be appended to: its end is damaged");
  if (bytes.size() >= kFileBytesMax - index_.size())
    return InvalidArgument(*path_, " would be too large for an encrypted file");
  if (QR_MUTANT("last-frame-refilled") && index_.size() % kFrameBytes != 0) {
    QR_ASSIGN_OR_RETURN(const std::string last, TakeFrameAt(index_.size() - 1));
    return AppendFrames({}, StrCat(last, bytes));
  }
  return AppendFrames(std::move(headers), bytes);
}

// `stored` has the headers if the file is empty.
Status StoredFile::AppendFrames(std::string stored, std::string_view bytes) {
  const uint64_t offset = index_.size();
  const std::string nonces = env_->Secret(FrameCount(offset, bytes.size()) * crypto::kNonceBytes);
  SealFrames(*sealing_.cipher, offset, bytes, nonces, &stored);
  Status appended = file_->Append(stored);
  if (appended.ok()) {
    index_.Append(bytes.size());
  } else {
    KeepWholeFrames(bytes.size());
  }
  return appended;
}

void StoredFile::KeepWholeFrames(uint64_t length) {
  const uint64_t written_to = file_->size(), end = index_.size() + length;
  while (index_.size() < end) {
    const uint64_t next = std::min(end - index_.size(), kFrameBytes - index_.size() % kFrameBytes);
    if (index_.stored_bytes() + next + kFrameOverheadBytes > written_to) break;
    index_.Append(next);
  }
  has_excess_ = true;
  // If this fails, the next append tries again and reports the error.
  CutExcess().IgnoreError();
}

Status StoredFile::CutExcess() {
  const uint64_t whole = index_.size() == 0 ? 0 : index_.stored_bytes();
  if (file_->size() > whole) {
    if (!named_) return Unavailable(*path_, " has no name, so a failed append cannot be undone");
    QR_RETURN_IF_ERROR(env_->disk().Truncate(*path_, whole));
  }
  if (whole == 0) sealing_ = Sealing();
  has_excess_ = false;
  return OkStatus();
}

StatusOr<bool> StoredFile::Truncate(uint64_t size) {
  if (size > this->size()) return InvalidArgument(*path_, ": truncation beyond the end");
  if (size == this->size()) return true;
  if (size == 0 || sealing_.kind == Kind::kPlain) {
    QR_RETURN_IF_ERROR(size == 0 ? Clear() : env_->disk().Truncate(*path_, size));
    return true;
  }
  QR_RETURN_IF_ERROR(ReachEnd());
  const FramePlace place = index_.At(size);
  if (place.frame.offset != size) {
    if (!QR_MUTANT("truncate-rewrites-in-place") || place.bad) return false;
    QR_RETURN_IF_ERROR(MakeWritable());
    QR_ASSIGN_OR_RETURN(const std::string frame, TakeFrameAt(size));
    QR_RETURN_IF_ERROR(AppendFrames({}, frame.substr(0, size - place.frame.offset)));
    return true;
  }
  QR_RETURN_IF_ERROR(env_->disk().Truncate(*path_, place.stored_at));
  index_.CutBefore(place);
  has_excess_ = false;
  return true;
}

StatusOr<std::string> StoredFile::TakeFrameAt(uint64_t offset) {
  const FramePlace place = index_.At(offset);
  QR_ASSIGN_OR_RETURN(const PlannedRead read, PlanRead(place.frame.offset, place.frame.length));
  QR_ASSIGN_OR_RETURN(std::string plain, read.Run(BadFrames::kFail));
  QR_RETURN_IF_ERROR(env_->disk().Truncate(*path_, place.stored_at));
  index_.CutBefore(place);
  return plain;
}

}  // namespace quadraft::seal
