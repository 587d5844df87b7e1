#include "store/companions/part_reader.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "store/companions/run_literals.h"

namespace quadraft::store {

std::string DescribeCompanion(const CompanionName& name) {
  return StrCat("the companion of run ", name.run.run, " of space ", name.run.space);
}

Status CompanionPartReader::Damage(uint32_t value, std::string_view what) const {
  companion_.damaged = true;
  return DataLoss("value ", value, " of ", DescribeCompanion(companion_.name), ": ", what);
}

template <typename T, typename Decode>
Status CompanionPartReader::Load(uint32_t value, Decode decode,
                                 std::shared_ptr<const T>* out) const {
  *out = cache_ == nullptr ? nullptr : cache_->Find<T>(companion_.cache_owner, value);
  if (*out != nullptr) return OkStatus();
  std::string bytes;
  const StatusOr<bool> found = snapshot_.Get(CompanionValueKey(companion_.name, value), &bytes);
  if (absl::IsDataLoss(found.status())) return Damage(value, Message(found.status()));
  QR_RETURN_IF_ERROR(found.status());
  if (!*found) return Damage(value, "it is missing");
  StatusOr<T> decoded = decode(bytes);
  if (!decoded.ok()) {
    // A block's decoder may fail to read the table, for any reason.
    return absl::IsDataLoss(decoded.status()) ? Damage(value, Message(decoded.status()))
                                              : decoded.status();
  }
  *out = std::make_shared<const T>(*std::move(decoded));
  if (cache_ != nullptr)
    cache_->Put(companion_.cache_owner, value, *out, sizeof(T) + (*out)->bytes());
  return OkStatus();
}

Status CompanionPartReader::Open() {
  const auto decode = [this](std::string_view bytes) -> StatusOr<KeyPage> {
    QR_ASSIGN_OR_RETURN(KeyPage directory, KeyPage::Decode(bytes));
    if (directory.size() != part_.pages || directory.PostingsBefore(part_.pages) != part_.postings)
      return DataLoss("the directory contradicts the head");
    return directory;
  };
  return Load(part_.first_value, decode, &directory_);
}

Status CompanionPartReader::LoadPage(uint32_t number, std::shared_ptr<const KeyPage>* page) const {
  const auto decode = [this, number](std::string_view bytes) -> StatusOr<KeyPage> {
    QR_ASSIGN_OR_RETURN(KeyPage keys, KeyPage::Decode(bytes));
    const KeyPage& directory = *directory_;
    if (keys.key(0) != directory.key(number) ||
        (number + 1 < part_.pages && keys.key(keys.size() - 1) >= directory.key(number + 1)) ||
        keys.PostingsBefore(keys.size()) !=
            directory.PostingsBefore(number + 1) - directory.PostingsBefore(number)) {
      return DataLoss("the page contradicts the directory");
    }
    return keys;
  };
  return Load(part_.PageValue(number), decode, page);
}

Status CompanionPartReader::LoadBlock(uint32_t number, Held* held) const {
  if (held->block != nullptr && held->number == number) return OkStatus();
  const auto decode_table = [this](std::string_view bytes) {
    return DecodeLiteralTable(bytes, part_.table_literals);
  };
  const auto decode = [&](std::string_view bytes) -> StatusOr<PostingBlock> {
    if (part_.table_literals > 0 && held->table == nullptr)
      QR_RETURN_IF_ERROR(Load(part_.table_value(), decode_table, &held->table));
    const uint32_t postings =
        std::min(part_.block_postings, part_.postings - number * part_.block_postings);
    return DecodePostingBlock(bytes, postings, companion_.head.payload_bytes, held->table.get());
  };
  held->number = number;
  return Load(part_.BlockValue(number), decode, &held->block);
}

Status CompanionPartReader::VisitList(std::string_view key, uint32_t begin, uint32_t end,
                                      Held* held, search::PostingVisitor visit) const {
  const size_t payload_bytes = companion_.head.payload_bytes;
  std::optional<TermId> last;
  while (begin < end) {
    const uint32_t number = begin / part_.block_postings, first = begin % part_.block_postings;
    const uint32_t count = std::min(end - begin, part_.block_postings - first);
    Status read = LoadBlock(number, held);
    std::span<const TermId> ids;
    if (read.ok()) {
      ids = std::span(held->block->ids).subspan(first, count);
      if (last >= ids.front() || std::ranges::adjacent_find(ids, std::greater_equal()) != ids.end())
        read = Damage(part_.BlockValue(number), "the ids of a key do not ascend");
    }
    if (absl::IsDataLoss(read)) *held->stop = Stop{std::string(key), last};
    QR_RETURN_IF_ERROR(read);
    QR_RETURN_IF_ERROR(
        visit({key, ids, held->block->payloads.data() + first * payload_bytes, payload_bytes}));
    last = ids.back();
    begin += count;
  }
  return OkStatus();
}

Status CompanionPartReader::Visit(const search::KeyRange& range, search::KeyTest wanted,
                                  search::PostingVisitor visit, std::optional<Stop>* stop) const {
  const KeyPage& directory = *directory_;
  const auto is_beyond = [&range](std::string_view key) {
    return range.high && key >= *range.high;
  };
  auto first = static_cast<uint32_t>(directory.LowerBound(range.low));
  if (first > 0 && (first == part_.pages || directory.key(first) != range.low)) --first;
  Held held{.stop = stop};
  for (uint32_t number = first; number < part_.pages && !is_beyond(directory.key(number));
       ++number) {
    std::shared_ptr<const KeyPage> page;
    if (Status read = LoadPage(number, &page); !read.ok()) {
      if (absl::IsDataLoss(read))
        *stop = Stop{std::max(range.low, std::string(directory.key(number))), std::nullopt};
      return read;
    }
    const uint32_t before = directory.PostingsBefore(number);
    for (size_t i = number == first ? page->LowerBound(range.low) : 0; i < page->size(); ++i) {
      const std::string_view key = page->key(i);
      if (is_beyond(key)) return OkStatus();
      if (!wanted(key)) continue;
      QR_RETURN_IF_ERROR(VisitList(key, before + page->PostingsBefore(i),
                                   before + page->PostingsBefore(i + 1), &held, visit));
    }
  }
  return OkStatus();
}

// A slice ends with a page, because the directory tells how many postings the pages have.
StatusOr<bool> CompanionPartReader::VisitSlice(std::string* from, size_t bytes,
                                               search::PostingVisitor visit) const {
  const KeyPage& directory = *directory_;
  const size_t postings = bytes / BuilderBytesOf(companion_.head.payload_bytes);
  const size_t first = directory.LowerBound(*from);
  size_t end = first + 1;
  while (end < directory.size() &&
         directory.PostingsBefore(end) - directory.PostingsBefore(first) < postings) {
    ++end;
  }
  search::KeyRange range{.low = *from};
  if (end < directory.size()) range.high = directory.key(end);
  std::optional<Stop> stop;
  QR_RETURN_IF_ERROR(Visit(range, [](std::string_view) { return true; }, visit, &stop));
  *from = range.high.value_or("");
  return !range.high;
}

}  // namespace quadraft::store
