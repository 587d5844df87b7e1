#include "tools/cli/data/load_reader.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/rdf/skipping_reader.h"
#include "tools/cli/common/inputs.h"
#include "tools/cli/data/load_lines.h"

namespace quadraft::cli {
namespace {

// A file that is parsed as a whole is handed out in chunks of about this much memory.
constexpr size_t kChunkMemoryBytes = 512u << 10;
// The current file may be this many chunks ahead of the caller, and two more for each thread.
constexpr size_t kAheadChunks = 16;
// A JSON-LD document is held in memory at many times its size, so only small ones are read ahead.
constexpr uint64_t kAheadJsonLdBytesMax = 1u << 20;
// The number of hexadecimal digits of a file's hash that go before its blank node labels.
constexpr size_t kScopeDigits = 20;

bool MayBeReadAhead(const LoadFile& file) {
  return file.bytes && (file.syntax != rdf::Syntax::kJsonLd || *file.bytes <= kAheadJsonLdBytesMax);
}

// Parses the next part of a file that cannot be cut.
Status ParseOn(RdfFile* file, txn::WriteSetBuilder* quads) {
  AddQuadsTo(quads, &file->reader());
  while (!file->done() && quads->memory_bytes() < kChunkMemoryBytes)
    QR_RETURN_IF_ERROR(file->Step());
  return OkStatus();
}

}  // namespace

// A chunk in the making. Until it is complete, only the thread that has added it touches it.
struct LoadReader::Slot {
  LoadChunk chunk;
  // What ParseLines has found. Its line numbers count from the chunk's first line.
  ParsedLines lines;
  bool is_last = false;
  bool complete = false;
};

struct LoadReader::Source {
  size_t number = 0;

  // The mutex guards these three.
  std::deque<Slot> slots;
  // A thread is reading the file.
  bool busy = false;
  bool read_all = false;

  // The busy thread sets these when it opens the file.
  FileOptions options;
  std::optional<uint64_t> identity;
  std::unique_ptr<RdfFile> file;
  // The text behind the last line end that was read. Only the busy thread uses it.
  std::string rest;
  // The names of all prefixes that were noted, and those prefixes that are in no chunk yet. Only
  // the busy thread uses them.
  std::set<std::string, std::less<>> prefix_names;
  std::vector<std::pair<std::string, std::string>> new_prefixes;

  // The number of lines in the chunks that were taken. Only the caller uses it.
  uint64_t lines_taken = 0;
};

StatusOr<std::vector<LoadFile>> InspectFiles(const std::vector<std::string>& paths,
                                             const FileOptions& options) {
  std::vector<LoadFile> files;
  for (const std::string& path : paths) {
    LoadFile& file = files.emplace_back(LoadFile{.path = path});
    QR_ASSIGN_OR_RETURN(file.syntax, SyntaxOfInput(path, options));
    std::error_code error;
    if (path == kStandardInput || !std::filesystem::is_regular_file(path, error)) continue;
    QR_ASSIGN_OR_RETURN(const std::unique_ptr<RdfFile> opened, RdfFile::Open(path, options));
    file.bytes = opened->bytes_total();
  }
  return files;
}

LoadReader::LoadReader(std::vector<LoadFile> files, Options options)
    : files_(std::move(files)), options_(std::move(options)), done_(files_.empty()) {
  for (size_t i = 0; i < std::max<size_t>(options_.threads, 1); ++i)
    threads_.emplace_back([this] { Work(); });
}

LoadReader::~LoadReader() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    ready_ = nullptr;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

// The prefix of a file's blank nodes is the same for the same file, so that loading it again adds
// nothing. Its path and the graph count, too: equal content elsewhere speaks of other nodes.
Status LoadReader::Open(Source* source, std::string* warning) const {
  const LoadFile& file = files_[source->number];
  source->options = options_.file;
  rdf::ReaderOptions& reader = source->options.reader;
  if (options_.identifies && file.bytes) {
    QR_ASSIGN_OR_RETURN(const Hash128 content, HashOfFile(file.path, stopping_));
    std::string place = BaseIriOf(file.path);
    if (!reader.base.empty())
      place = options_.blank_nodes_by_base ? reader.base : StrCat(place, "\n", reader.base);
    const std::string all =
        Fingerprint(StrCat(content.ToHex(), reader.graph.value, "\n", place)).ToHex();
    reader.blank_prefix = StrCat(all.substr(0, kScopeDigits), "x");
    QR_ASSIGN_OR_RETURN(BlankNodeNotes::Choice choice,
                        options_.blank_nodes.ChoosePrefix(file.path, source->options, stopping_));
    reader.blank_prefix = std::move(choice.prefix);
    *warning = std::move(choice.warning);
    source->identity =
        Fingerprint64(StrCat(all, " ", reader.blank_prefix, " ", static_cast<int>(file.syntax), " ",
                             source->options.skip_bad_lines, " ", options_.circumstances));
  } else if (options_.identifies) {
    reader.blank_prefix =
        StrCat("r", HexEncode(std::to_string(options_.pipe_seed + source->number)), "x");
  }
  reader.on_prefix = [source](std::string_view prefix, std::string_view iri) {
    if (source->prefix_names.size() < kLoadedPrefixesMax &&
        source->prefix_names.emplace(prefix).second)
      source->new_prefixes.emplace_back(prefix, iri);
  };
  QR_ASSIGN_OR_RETURN(source->file, RdfFile::Open(file.path, source->options));
  return OkStatus();
}

Status LoadReader::Read(Source* source, Slot* slot, std::string* lines) const {
  if (source->file == nullptr) QR_RETURN_IF_ERROR(Open(source, &slot->chunk.warning));
  RdfFile* const file = source->file.get();
  const uint64_t before = file->bytes_read();
  Status status = rdf::HasLines(files_[source->number].syntax)
                      ? ReadWholeLines(file, &source->rest, lines)
                      : ParseOn(file, &slot->chunk.quads);
  slot->chunk.identity = source->identity;
  slot->chunk.prefixes = std::exchange(source->new_prefixes, {});
  slot->chunk.blank_prefix = source->options.reader.blank_prefix;
  slot->chunk.bytes_read = file->bytes_read() - before;
  return status;
}

LoadReader::Source* LoadReader::FindWork() {
  for (size_t i = 0; i < kAheadFilesMax; ++i) {
    if (i > 0 && waiting_bytes_ >= kAheadBytesMax) break;
    if (i == sources_.size()) {
      if (next_file_ == files_.size()) break;
      sources_.push_back(std::make_unique<Source>());
      sources_.back()->number = next_file_++;
    }
    Source& source = *sources_[i];
    const bool has_room = i == 0 ? source.slots.size() < kAheadChunks + 2 * options_.threads
                                 : MayBeReadAhead(files_[source.number]);
    if (has_room && !source.busy && !source.read_all) return &source;
  }
  return nullptr;
}

void LoadReader::Work() {
  std::string lines;
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    Source* const source = FindWork();
    if (source == nullptr) {
      changed_.wait(lock);
      continue;
    }
    source->busy = true;
    Slot& slot = source->slots.emplace_back();
    lock.unlock();
    lines.clear();
    const bool is_first = source->file == nullptr;
    slot.chunk.file = source->number;
    slot.chunk.status = Read(source, &slot, &lines);
    slot.is_last = !slot.chunk.status.ok() || source->file->done();
    lock.lock();
    source->busy = false;
    source->read_all = slot.is_last;
    if (!lines.empty()) {
      lock.unlock();
      changed_.notify_one();
      slot.lines = ParseLines(lines, is_first, files_[source->number].syntax, source->options,
                              &slot.chunk.quads);
      lock.lock();
    }
    Complete(&slot);
  }
}

bool LoadReader::IsReady() const {
  return !sources_.empty() && !sources_.front()->slots.empty() &&
         sources_.front()->slots.front().complete;
}

void LoadReader::Complete(Slot* slot) {
  slot->complete = true;
  waiting_bytes_ += slot->chunk.quads.memory_bytes();
  if (ready_ && IsReady()) std::exchange(ready_, nullptr)();
}

void LoadReader::WhenReady(absl::AnyInvocable<void()> ready) {
  const std::lock_guard lock(mutex_);
  if (IsReady()) return ready();
  ready_ = std::move(ready);
}

LoadChunk LoadReader::Take() {
  std::unique_lock lock(mutex_);
  QR_CHECK(!done_ && IsReady());
  Source* const source = sources_.front().get();
  waiting_bytes_ -= source->slots.front().chunk.quads.memory_bytes();
  Slot slot = std::move(source->slots.front());
  source->slots.pop_front();
  std::unique_ptr<Source> finished;
  if (slot.is_last) {
    finished = std::move(sources_.front());
    sources_.pop_front();
  }
  lock.unlock();
  if (slot.is_last) {
    changed_.notify_all();
  } else {
    changed_.notify_one();
  }

  LoadChunk& chunk = slot.chunk;
  if (source->file != nullptr) {
    const Status parsed = ReportLines(slot.lines, source->lines_taken, source->file.get());
    if (!parsed.ok()) chunk.status = parsed;
    source->lines_taken += slot.lines.count;
    if (slot.is_last && chunk.status.ok()) chunk.notes = source->file->Notes();
  }
  done_ = !chunk.status.ok() || (slot.is_last && chunk.file + 1 == files_.size());
  return std::move(chunk);
}

}  // namespace quadraft::cli
