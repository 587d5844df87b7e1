#include "tools/cli/data/load_blank_nodes.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "tools/cli/common/inputs.h"
#include "tools/cli/data/load_lines.h"

namespace quadraft::cli {
namespace {

// A note is a checksum of the rest, the number of quads and their hash, each in eight bytes, and
// then the prefix.
constexpr size_t kNoteHeadBytes = 24;
constexpr size_t kNoteBytesMax = 256;
constexpr mode_t kNoteMode = 0600;

// The first byte of an encoded term is its kind (docs/loading.md).
bool HasBlankNode(std::string_view encoded, std::string_view prefix) {
  const auto kind = static_cast<rdf::TermKind>(encoded.front());
  return kind == rdf::TermKind::kBlank ||
         (kind == rdf::TermKind::kTriple && encoded.find(prefix) != std::string_view::npos);
}

// Returns true if the file begins with the quads that `earlier` describes.
StatusOr<bool> BeginsAs(const BlankNodeDigest& earlier, const std::string& path,
                        FileOptions options, const std::atomic<bool>& stop) {
  options.reader.blank_prefix = earlier.prefix;
  QR_ASSIGN_OR_RETURN(const std::unique_ptr<RdfFile> file, RdfFile::Open(path, options));
  txn::WriteSetBuilder chunk;
  AddQuadsTo(&chunk, &file->reader());
  BlankNodeDigest digest{.prefix = earlier.prefix};
  while (!file->done() && digest.quads < earlier.quads) {
    if (stop) return Cancelled(path, ": reading was stopped");
    const Status status = file->Step();
    digest.Add(chunk, earlier.quads);
    chunk.Clear();
    if (digest.quads < earlier.quads) QR_RETURN_IF_ERROR(status);
  }
  return digest == earlier;
}

}  // namespace

void BlankNodeDigest::Add(const txn::WriteSetBuilder& chunk, uint64_t quads_max) {
  const auto has_blank_node = [&](uint32_t term) { return HasBlankNode(chunk.term(term), prefix); };
  for (const txn::WriteSetBuilder::Numbers& quad : chunk.inserts()) {
    if (quads >= quads_max) return;
    if (std::ranges::none_of(quad, has_blank_node)) continue;
    for (const uint32_t term : quad) hash = Fingerprint64(chunk.term(term), hash);
    ++quads;
  }
}

StatusOr<BlankNodeNotes::Choice> BlankNodeNotes::ChoosePrefix(const std::string& path,
                                                              const FileOptions& options,
                                                              const std::atomic<bool>& stop) const {
  // This note outlives the load, so that loading the corrected file again adds nothing.
  const std::string corrected_note = StrCat(options.reader.blank_prefix, ".corrected");
  const std::optional<BlankNodeDigest> corrected = Read(corrected_note);
  const std::string& prefix = corrected ? corrected->prefix : options.reader.blank_prefix;
  const std::optional<BlankNodeDigest> unfinished = Read(UnfinishedNote(path));
  if (!unfinished || unfinished->prefix == prefix) return Choice{.prefix = prefix};

  QR_ASSIGN_OR_RETURN(const bool continues, BeginsAs(*unfinished, path, options, stop));
  if (!continues) {
    return Choice{
        .prefix = prefix,
        .warning = StrCat(path,
                          ": its statements about blank nodes differ from those that an unfinished "
                          "load has sent, so it gets other blank nodes. What that load has stored "
                          "remains beside them; see \"Blank nodes\" in docs/loading.md")};
  }
  Choice choice{.prefix = unfinished->prefix};
  if (!Write(corrected_note, *unfinished)) {
    choice.warning = StrCat(path, ": no note can be written in ", folder_,
                            ", so a further load of this file would store its blank nodes twice");
  }
  return choice;
}

bool BlankNodeNotes::Record(const std::string& path, const BlankNodeDigest& digest) const {
  const std::string note = UnfinishedNote(path);
  const std::optional<BlankNodeDigest> earlier = Read(note);
  // An earlier run may have come further than this one has so far.
  if (earlier && earlier->prefix == digest.prefix && earlier->quads >= digest.quads) return true;
  return Write(note, digest);
}

void BlankNodeNotes::Finish(const std::string& path) const {
  if (!folder_.empty()) unlink(StrCat(folder_, "/", UnfinishedNote(path)).c_str());
}

std::string BlankNodeNotes::UnfinishedNote(const std::string& path) const {
  return StrCat(Fingerprint(StrCat(graph_, "\n", BaseIriOf(path))).ToHex(), ".unfinished");
}

std::optional<BlankNodeDigest> BlankNodeNotes::Read(const std::string& note) const {
  if (folder_.empty()) return std::nullopt;
  std::ifstream in(StrCat(folder_, "/", note), std::ios::binary);
  std::string bytes(kNoteBytesMax, '\0');
  bytes.resize(static_cast<size_t>(in.read(bytes.data(), std::ssize(bytes)).gcount()));
  const auto number = [&bytes](size_t i) { return LoadFixed<uint64_t>(&bytes[8 * i]); };
  if (bytes.size() < kNoteHeadBytes || Fingerprint64(bytes.substr(8)) != number(0))
    return std::nullopt;
  return BlankNodeDigest{bytes.substr(kNoteHeadBytes), number(1), number(2)};
}

// All notes have the same size, so a single write replaces one, even if the process is killed.
bool BlankNodeNotes::Write(const std::string& note, const BlankNodeDigest& digest) const {
  if (folder_.empty()) return false;
  std::string content, bytes;
  PutFixed(&content, digest.quads);
  PutFixed(&content, digest.hash);
  content += digest.prefix;
  PutFixed(&bytes, Fingerprint64(content));
  bytes += content;
  std::error_code ignored;
  std::filesystem::create_directories(folder_, ignored);
  const int descriptor = open(StrCat(folder_, "/", note).c_str(),
                              O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, kNoteMode);
  if (descriptor < 0) return false;
  const bool written = write(descriptor, bytes.data(), bytes.size()) == std::ssize(bytes) &&
                       ftruncate(descriptor, std::ssize(bytes)) == 0;
  return close(descriptor) == 0 && written;
}

}  // namespace quadraft::cli
