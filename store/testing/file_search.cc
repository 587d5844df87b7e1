#include "store/testing/file_search.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/compress.h"
#include "core/env/framed_disk.h"
#include "core/rdf/term.h"
#include "store/companions/companion_format.h"
#include "store/dictionary/packed_terms.h"
#include "store/kv/keys.h"
#include "store/kv/torn_tail.h"
#include "store/log/format.h"
#include "store/read/term_id.h"
#include "store/runs/packed_block.h"

namespace quadraft::store {
namespace {

// These sizes are from LevelDB's doc/table_format.md and db/write_batch.cc.
constexpr size_t kTableFooterBytes = 48;
constexpr size_t kBatchHeaderBytes = 12;
constexpr size_t kKeySuffixBytes = 8;
constexpr char kPutType = 1;

using TableEntries = std::vector<std::pair<std::string, std::string>>;

StatusOr<TableEntries> ReadTableBlock(std::string_view table, std::string_view* handle) {
  uint64_t offset = 0, size = 0;
  if (!GetVarint(handle, &offset) || !GetVarint(handle, &size) || offset + size >= table.size())
    return DataLoss("malformed handle of a block");
  std::string block(table.substr(offset, size));
  if (table[offset + size] != 0) {
    QR_ASSIGN_OR_RETURN(block, Decompress(table.substr(offset, size), kRecordBodyBytesMax));
  }
  if (block.size() < sizeof(uint32_t)) return DataLoss("short block");
  const size_t restarts = LoadFixed<uint32_t>(block.data() + block.size() - sizeof(uint32_t));
  std::string_view rest(block);
  rest = rest.substr(0, block.size() - (restarts + 1) * sizeof(uint32_t));
  TableEntries entries;
  std::string key;
  while (!rest.empty()) {
    uint64_t shared = 0, own = 0, value = 0;
    if (!GetVarint(&rest, &shared) || !GetVarint(&rest, &own) || !GetVarint(&rest, &value) ||
        shared > key.size() || own + value > rest.size()) {
      return DataLoss("malformed entry of a block");
    }
    key.resize(shared);
    key += rest.substr(0, own);
    entries.emplace_back(key, rest.substr(own, value));
    rest.remove_prefix(own + value);
  }
  return entries;
}

// A run table has keys of this kind for its filter and for the list of its files, too.
bool IsKeyOfRows(std::string_view key) {
  return key.starts_with(kBlockKind) && !IsRunTableKey(key) && key[kRunPrefixBytes] != kFilterKind;
}

class FileSearch {
 public:
  explicit FileSearch(std::string_view text)
      : text_(text), inline_id_(InlineId(rdf::Term::Literal(std::string(text)))) {}

  // Returns the forms in which the file holds the text.
  StatusOr<std::set<std::string>> Search(std::string_view path, std::string_view bytes) {
    Look(bytes, "bytes");
    if (path.ends_with(".ldb")) {
      QR_RETURN_IF_ERROR(SearchTable(bytes, kKeySuffixBytes));
    } else if (path.ends_with(".run")) {
      QR_RETURN_IF_ERROR(SearchTable(bytes, 0));
    } else if (path.ends_with(".log")) {
      QR_RETURN_IF_ERROR(path.starts_with("log/") ? SearchSegment(bytes) : SearchBatches(bytes));
    }
    return std::exchange(forms_, {});
  }

 private:
  // Fences hold ids as they are in memory.
  void Look(std::string_view bytes, const char* form) {
    std::string id;
    if (inline_id_) PutFixed<uint64_t>(&id, inline_id_->value());
    if (bytes.find(text_) != bytes.npos || (!id.empty() && bytes.find(id) != bytes.npos))
      forms_.insert(form);
  }

  // The payloads are joined, because a text may lie across two pieces of a proposal.
  Status SearchSegment(std::string_view bytes) {
    std::string payloads;
    bytes.remove_prefix(std::min(bytes.size(), kSegmentHeaderBytes));
    while (!bytes.empty()) {
      const std::optional<ParsedRecord> parsed = ParseRecord(bytes);
      if (!parsed) return DataLoss("malformed record");
      bytes.remove_prefix(parsed->bytes);
      if (parsed->record.type != RecordType::kEntries) continue;
      QR_ASSIGN_OR_RETURN(const auto entries, DecodeEntries(parsed->record.body));
      for (const raft::Entry& entry : entries) {
        if (entry.payload != nullptr) payloads += *entry.payload;
      }
    }
    Look(payloads, "entry");
    return OkStatus();
  }

  Status SearchBatches(std::string_view bytes) {
    std::vector<std::string> batches;
    ScanLevelDbLog(bytes, &batches);
    for (std::string_view rest : batches) {
      rest.remove_prefix(std::min(rest.size(), kBatchHeaderBytes));
      while (!rest.empty()) {
        const bool put = rest.front() == kPutType;
        rest.remove_prefix(1);
        std::string_view key, value;
        if (!GetLengthPrefixed(&rest, &key) || (put && !GetLengthPrefixed(&rest, &value)))
          return DataLoss("malformed batch");
        QR_RETURN_IF_ERROR(SearchPair(key, value));
      }
    }
    return OkStatus();
  }

  Status SearchTable(std::string_view table, size_t key_suffix_bytes) {
    if (table.size() < kTableFooterBytes) return DataLoss("short table");
    std::string_view footer = table.substr(table.size() - kTableFooterBytes);
    // The first block names the filter, and the second is the index.
    QR_RETURN_IF_ERROR(ReadTableBlock(table, &footer).status());
    QR_ASSIGN_OR_RETURN(const TableEntries index, ReadTableBlock(table, &footer));
    for (const auto& [last_key, place] : index) {
      std::string_view handle = place;
      QR_ASSIGN_OR_RETURN(const TableEntries entries, ReadTableBlock(table, &handle));
      for (const auto& [key, value] : entries)
        QR_RETURN_IF_ERROR(SearchPair(key.substr(0, key.size() - key_suffix_bytes), value));
    }
    return OkStatus();
  }

  Status SearchPair(std::string_view key, std::string_view value) {
    Look(key, "value");
    Look(value, "value");
    if (value.empty()) return OkStatus();
    if (key.starts_with(kPackedTermsKind)) {
      TermBlock block;
      QR_RETURN_IF_ERROR(DecodePackedTerms(value, &block));
      for (const std::string_view term : block.terms) Look(term, "term");
    } else if (key.starts_with(kCompanionValueKind)) {
      // Only the head says which values are pages of keys, and it may be gone.
      const KeyPage page = KeyPage::Decode(value).value_or(KeyPage());
      for (size_t i = 0; i < page.size(); ++i) Look(page.key(i), "key");
    } else if (IsKeyOfRows(key) && inline_id_) {
      std::vector<Row> rows;
      QR_RETURN_IF_ERROR(DecodePackedBlock(value, &rows));
      const uint64_t id = inline_id_->value();
      for (const Row& row : rows) {
        if (std::ranges::find(row.ids, id) != row.ids.end()) forms_.insert("row");
      }
    }
    return OkStatus();
  }

  const std::string_view text_;
  const std::optional<TermId> inline_id_;
  std::set<std::string> forms_;
};

Status SearchFile(Disk& disk, const std::string& path, FileSearch& search,
                  std::vector<Occurrence>* found) {
  // Nothing syncs or repairs the remains of torn audit records, so a crash may have torn them too.
  QR_ASSIGN_OR_RETURN(const auto file, path.ends_with(".torn") ? OpenForRecovery(disk, path)
                                                               : disk.Open(path, OpenMode::kRead));
  QR_ASSIGN_OR_RETURN(const std::string bytes, file->Read(0, file->size()));
  const StatusOr<std::set<std::string>> forms = search.Search(path, bytes);
  if (!forms.ok()) return Annotate(forms.status(), path);
  for (const std::string& form : *forms) found->push_back({path, form});
  return OkStatus();
}

}  // namespace

StatusOr<std::vector<Occurrence>> SearchFiles(Disk& disk, std::string_view text) {
  FileSearch search(text);
  std::vector<Occurrence> found;
  QR_ASSIGN_OR_RETURN(std::vector<std::string> paths, disk.List(""));
  while (!paths.empty()) {
    const std::string path = std::move(paths.back());
    paths.pop_back();
    if (const auto names = disk.List(path); names.ok()) {
      for (const std::string& name : *names) paths.push_back(StrCat(path, "/", name));
      continue;
    }
    QR_RETURN_IF_ERROR(SearchFile(disk, path, search, &found));
  }
  return found;
}

StatusOr<std::vector<Occurrence>> SearchFolder(Disk& disk, std::string_view folder,
                                               std::string_view text) {
  FileSearch search(text);
  std::vector<Occurrence> found;
  QR_ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.List(folder));
  for (const std::string& name : names)
    QR_RETURN_IF_ERROR(SearchFile(disk, StrCat(folder, "/", name), search, &found));
  return found;
}

}  // namespace quadraft::store
