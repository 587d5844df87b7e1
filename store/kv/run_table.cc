#include "store/kv/run_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "leveldb/iterator.h"
#include "store/kv/keys.h"
#include "store/kv/leveldb_env.h"

namespace quadraft::store {
namespace {

// A hint covers this many of a table's blocks, each of which ends with a whole value.
constexpr size_t kHintedBlocks = 2;

// The pieces of the filter are stored as the blocks of a last permutation, so that all keys of a
// table begin with its own.
std::string KeyInTable(std::string_view key) {
  std::string stored(key);
  if (key.front() != kFilterKind) return stored;
  stored.front() = kBlockKind;
  return stored.insert(kRunPrefixBytes, 1, kFilterKind);
}

std::string_view RunOfKey(std::string_view key) { return key.substr(1, kRunPrefixBytes - 1); }

std::string PathOfPart(const RunTablePlace& place, std::string_view key, size_t number) {
  return StrCat(place.directory, "/", LoadBigEndian32(key.data() + 1), "-",
                LoadBigEndian32(key.data() + 1 + sizeof(SpaceId)), "-", number, kRunTableSuffix);
}

RunTable::Part& AddPart(const RunTablePlace& place, std::string_view key,
                        std::vector<RunTable::Part>* parts) {
  RunTable::Part part;
  part.path = PathOfPart(place, key, parts->size());
  part.begin = parts->empty() ? 0 : parts->back().end;
  return parts->emplace_back(std::move(part));
}

leveldb::Status OpenPart(const RunTablePlace& place, RunTable::Part* part) {
  leveldb::RandomAccessFile* file = nullptr;
  leveldb::Status status = place.options.env->NewRandomAccessFile(part->path, &file);
  part->file.reset(file);
  if (!status.ok()) return status;
  leveldb::Table* table = nullptr;
  status = leveldb::Table::Open(place.options, file, part->end - part->begin, &table);
  part->table.reset(table);
  return status;
}

}  // namespace

StatusOr<std::unique_ptr<RunTable>> RunTable::Open(const RunTablePlace& place, std::string key,
                                                   std::string_view list) {
  std::vector<Part> parts;
  do {
    Part& part = AddPart(place, key, &parts);
    uint64_t bytes = 0;
    std::string_view last;
    if (!GetVarint(&list, &bytes) || !GetLengthPrefixed(&list, &last))
      return DataLoss(part.path, ": its entry in the list of the run's files is malformed");
    part.end = part.begin + bytes;
    part.last_key = key + std::string(last);
    QR_RETURN_IF_ERROR(Annotate(place.to_status(OpenPart(place, &part)), part.path));
  } while (!list.empty());
  return std::make_unique<RunTable>(std::move(key), std::move(parts));
}

std::string RunTable::EncodeList() const {
  std::string list;
  for (const Part& part : parts_) {
    PutVarint(&list, part.end - part.begin);
    PutLengthPrefixed(&list, std::string_view(part.last_key).substr(key_.size()));
  }
  return list;
}

const RunTable::Part* RunTable::PartFrom(std::string_view key) const {
  const auto part =
      std::ranges::partition_point(parts_, [key](const Part& one) { return one.last_key < key; });
  return part == parts_.end() ? nullptr : &*part;
}

leveldb::Status RunTable::Get(const leveldb::ReadOptions& options, std::string_view key,
                              std::string* value) const {
  const std::string stored = KeyInTable(key);
  const Part* const part = PartFrom(stored);
  if (part == nullptr) return leveldb::Status::NotFound({});
  const std::unique_ptr<leveldb::Iterator> it(part->table->NewIterator(options));
  it->Seek(stored);
  // The iterator skips a block that it cannot read.
  if (!it->status().ok()) return it->status();
  if (!it->Valid() || it->key() != stored) return leveldb::Status::NotFound({});
  value->assign(it->value().data(), it->value().size());
  return leveldb::Status::OK();
}

// Get would go on to hint at every later block of the file.
void RunTable::Prefetch(std::string_view key) const {
  const std::string stored = KeyInTable(key);
  const Part* const part = PartFrom(stored);
  if (part == nullptr) return;
  leveldb::Slice unread;
  part->file->Read(part->table->ApproximateOffsetOf(stored),
                   kHintedBlocks * leveldb::Options().block_size, &unread, nullptr);
}

uint64_t RunTable::BytesBefore(std::string_view key) const {
  if (key <= key_) return 0;
  const Part* const part = PartFrom(key);
  if (part == nullptr) return parts_.back().end;
  return part->begin + part->table->ApproximateOffsetOf({key.data(), key.size()});
}

std::optional<std::string> RunTableKeyOfFile(std::string_view name) {
  if (!name.ends_with(kRunTableSuffix)) return std::nullopt;
  const std::vector<absl::string_view> numbers = absl::StrSplit(Absl(name), '-');
  SpaceId space = 0;
  RunId run = 0;
  if (numbers.size() != 3 || !absl::SimpleAtoi(numbers[0], &space) ||
      !absl::SimpleAtoi(numbers[1], &run)) {
    return std::nullopt;
  }
  return RunTableKey(space, run);
}

const RunTable* FindRunTable(const RunTables& tables, std::string_view key) {
  if (!MayBeInRunTable(key)) return nullptr;
  const auto run_of = [](const auto& table) { return RunOfKey(table->key()); };
  const auto table = std::ranges::lower_bound(tables, RunOfKey(key), {}, run_of);
  return table != tables.end() && run_of(*table) == RunOfKey(key) ? table->get() : nullptr;
}

const RunTable::Part* PartFrom(const RunTables& tables, std::string_view key) {
  const RunTable* const table = FindRunTable(tables, key);
  return table == nullptr ? nullptr : table->PartFrom(key);
}

uint64_t BytesInRunTables(const RunTables& tables, std::string_view begin, std::string_view end) {
  const auto is_before = [begin](const auto& table) {
    return table->parts().back().last_key < begin;
  };
  uint64_t bytes = 0;
  for (auto table = std::ranges::partition_point(tables, is_before);
       table != tables.end() && begin < end && (*table)->key() < end; ++table) {
    bytes += (*table)->BytesBefore(end) - (*table)->BytesBefore(begin);
  }
  return bytes;
}

RunTableWriter::~RunTableWriter() {
  if (builder_ != nullptr) builder_->Abandon();
  // A file that stays after an error is removed when the store is next opened.
  for (const RunTable::Part& part : parts_) place_.options.env->RemoveFile(part.path);
}

void RunTableWriter::Put(std::string_view key, std::string_view value) {
  if (status_.ok() && builder_ == nullptr) status_ = BeginPart();
  if (!status_.ok()) return;
  parts_.back().last_key = KeyInTable(key);
  builder_->Add(parts_.back().last_key, {value.data(), value.size()});
  status_ = builder_->status();
  const bool full = builder_->FileSize() >= place_.options.max_file_size;
  if (status_.ok() && (full || SIM_MAYBE("short-run-table-part"))) status_ = EndPart();
}

leveldb::Status RunTableWriter::BeginPart() {
  leveldb::WritableFile* file = nullptr;
  leveldb::Status status =
      place_.options.env->NewWritableFile(AddPart(place_, key_, &parts_).path, &file);
  file_.reset(file);
  if (status.ok()) builder_ = std::make_unique<leveldb::TableBuilder>(place_.options, file);
  return status;
}

leveldb::Status RunTableWriter::EndPart() {
  const std::unique_ptr<leveldb::WritableFile> file = std::move(file_);
  const std::unique_ptr<leveldb::TableBuilder> builder = std::move(builder_);
  leveldb::Status status = builder->Finish();
  if (status.ok()) status = QR_MUTANT("run-table-not-synced") ? file->Close() : file->Sync();
  if (!status.ok()) return status;
  parts_.back().end = parts_.back().begin + builder->FileSize();
  return OpenPart(place_, &parts_.back());
}

Status RunTableWriter::Seal() {
  if (status_.ok() && builder_ != nullptr) status_ = EndPart();
  sealed_ = true;
  return status();
}

StatusOr<std::unique_ptr<RunTable>> RunTableWriter::Take() {
  QR_RETURN_IF_ERROR(Seal());
  if (parts_.empty()) return Internal("a run table has no values");
  return std::make_unique<RunTable>(key_, std::exchange(parts_, {}));
}

}  // namespace quadraft::store
