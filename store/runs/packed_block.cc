#include "store/runs/packed_block.h"

#include <algorithm>
#include <array>
#include <bit>
#include <functional>
#include <numeric>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "store/read/term_id.h"
#include "store/runs/bit_packing.h"
#include "store/runs/block.h"

namespace quadraft::store {
namespace {

constexpr size_t kIdColumns = 4;
constexpr int kTagBits = 64 - kIdValueBits;

uint64_t ToUnsigned(uint64_t difference) { return (difference << 1) ^ (0 - (difference >> 63)); }
uint64_t ToSigned(uint64_t number) { return (number >> 1) ^ (0 - (number & 1)); }

// Holds one number for each row at most. The numbers are not initialised.
struct NumberStream {
  NumberStream() {}  // NOLINT(modernize-use-equals-default)
  void Put(uint64_t number) { numbers[size++] = number; }
  uint64_t Take() { return numbers[size++]; }
  void Pack(std::string* out) const { PackNumbers({numbers.data(), size}, out); }
  bool Unpack(std::string_view* in, size_t count) {
    return UnpackNumbers(in, {numbers.data(), count});
  }

  size_t size = 0;
  std::array<uint64_t, kBlockRowsMax> numbers;
};

// Predicts the ids of a column from the last one with the same predicate, or with the same tag.
class IdPredictor {
 public:
  IdPredictor(uint64_t first, size_t contexts) {
    std::fill_n(by_context_.begin(), contexts, first);
    for (size_t tag = 0; tag < by_tag_.size(); ++tag) by_tag_[tag] = tag << kIdValueBits;
    by_tag_[first >> kIdValueBits] = first;
  }
  uint64_t TagChange(size_t context, uint64_t id) const {
    return (by_context_[context] ^ id) >> kIdValueBits;
  }
  uint64_t Predict(size_t context, uint64_t tag_change) const {
    const uint64_t last = by_context_[context];
    return tag_change == 0 ? last : by_tag_[((last >> kIdValueBits) ^ tag_change) % by_tag_.size()];
  }
  void Note(size_t context, uint64_t id) {
    by_context_[context] = by_tag_[id >> kIdValueBits] = id;
  }

 private:
  std::array<uint64_t, kBlockRowsMax> by_context_;
  std::array<uint64_t, size_t{1} << kTagBits> by_tag_;
};

// The context of a row is the code of its predicate in the columns behind the predicate's, and
// zero in the others.
struct RowContexts {
  size_t count = 1;
  std::array<uint16_t, kBlockRowsMax> of_row{};
};

// Writes the list of the column's values, and fills `codes` with each row's index into it.
size_t PutCodeList(std::span<const Row> rows, size_t column, std::span<uint64_t> codes,
                   std::string* out) {
  constexpr size_t kSlots = 2 * kBlockRowsMax;
  std::array<uint16_t, kSlots> slots{};  // Each is zero, or an index into `values` plus one.
  std::vector<uint64_t> values;
  for (size_t i = 0; i < rows.size(); ++i) {
    const uint64_t value = rows[i].ids[column];
    size_t slot = ((value * 0x9e3779b97f4a7c15u) >> 48) % kSlots;
    while (slots[slot] != 0 && values[slots[slot] - 1] != value) slot = (slot + 1) % kSlots;
    if (slots[slot] == 0) {
      values.push_back(value);
      slots[slot] = static_cast<uint16_t>(values.size());
    }
    codes[i] = slots[slot] - 1;
  }
  std::vector<uint64_t> sorted = values;
  std::ranges::sort(sorted);
  for (uint64_t& value : values)
    value = static_cast<uint64_t>(std::ranges::lower_bound(sorted, value) - sorted.begin());
  for (uint64_t& code : codes) code = values[code];
  PutVarint(out, sorted.size());
  PutVarint(out, std::rotl(sorted[0], kTagBits));
  for (size_t i = 1; i < sorted.size(); ++i) PutVarint(out, sorted[i] - sorted[i - 1] - 1);
  return sorted.size();
}

void EncodeCodedColumn(std::span<const Row> rows, size_t column, const NumberStream& leads,
                       RowContexts* contexts, std::string* out) {
  const auto differs = [&](const Row& row) { return row.ids[column] != rows[0].ids[column]; };
  const bool constant = std::ranges::none_of(rows, differs);
  std::array<uint64_t, kBlockRowsMax> codes;
  const size_t listed = constant ? 1 : rows.size();
  const size_t count = PutCodeList(rows.first(listed), column, {codes.data(), listed}, out);
  if (constant) return;
  NumberStream gaps, values;
  for (size_t i = 1; i < rows.size(); ++i) {
    const uint64_t lead = leads.numbers[i - 1];
    if (lead == column) gaps.Put(codes[i] - codes[i - 1] - 1);
    if (lead < column) values.Put(codes[i]);
  }
  PutVarint(out, codes[0]);
  gaps.Pack(out);
  values.Pack(out);
  if (contexts == nullptr) return;
  contexts->count = count;
  for (size_t i = 0; i < rows.size(); ++i) contexts->of_row[i] = static_cast<uint16_t>(codes[i]);
}

void EncodeIdColumn(std::span<const Row> rows, size_t column, const NumberStream& leads,
                    const RowContexts& contexts, std::string* out) {
  NumberStream gaps, tags, differences;
  IdPredictor predictor(rows[0].ids[column], contexts.count);
  for (size_t i = 1; i < rows.size(); ++i) {
    const uint64_t lead = leads.numbers[i - 1], id = rows[i].ids[column];
    if (lead > column) continue;
    const size_t context = contexts.of_row[i];
    if (lead == column) {
      gaps.Put(id - rows[i - 1].ids[column] - 1);
    } else {
      const uint64_t tag_change = predictor.TagChange(context, id);
      tags.Put(tag_change);
      differences.Put(ToUnsigned(id - predictor.Predict(context, tag_change)));
    }
    predictor.Note(context, id);
  }
  PutVarint(out, std::rotl(rows[0].ids[column], kTagBits));
  gaps.Pack(out);
  tags.Pack(out);
  differences.Pack(out);
}

// Decodes a block column by column. A method returns false if the bytes are malformed.
class PackedBlockDecoder {
 public:
  PackedBlockDecoder(std::string_view in, std::span<Row> rows) : in_(in), rows_(rows) {}

  bool Decode(CodedColumns coded) {
    if (!leads_.Unpack(&in_, rows_.size() - 1)) return false;
    for (size_t i = 0; i + 1 < rows_.size(); ++i) {
      if (leads_.numbers[i] > kIdColumns) return false;
      ++with_lead_[leads_.numbers[i]];
    }
    for (size_t column = 0; column < kIdColumns; ++column) {
      const bool listed = column == coded.predicate || column == coded.graph;
      if (!(listed ? DecodeCoded(column, column == coded.predicate) : DecodeIds(column)))
        return false;
      with_earlier_lead_ += with_lead_[column];
    }
    return DecodeTimestamps() && in_.empty();
  }

 private:
  bool ReadCodeList(NumberStream* list) {
    uint64_t count = 0, number = 0;
    if (!GetVarint(&in_, &count) || count == 0 || count > rows_.size()) return false;
    if (!GetVarint(&in_, &number)) return false;
    list->Put(std::rotr(number, kTagBits));
    while (list->size < count) {
      const uint64_t last = list->numbers[list->size - 1];
      if (!GetVarint(&in_, &number) || last + number + 1 <= last) return false;
      list->Put(last + number + 1);
    }
    return true;
  }

  bool DecodeCoded(size_t column, bool gives_context) {
    NumberStream list, gaps, values;
    if (!ReadCodeList(&list)) return false;
    if (list.size == 1) {
      for (Row& row : rows_) row.ids[column] = list.numbers[0];
      return with_lead_[column] == 0;
    }
    uint64_t code = 0;
    if (!GetVarint(&in_, &code) || !gaps.Unpack(&in_, with_lead_[column]) ||
        !values.Unpack(&in_, with_earlier_lead_)) {
      return false;
    }
    for (size_t i = 0; i < rows_.size(); ++i) {
      const uint64_t lead = i == 0 ? kIdColumns : leads_.numbers[i - 1];
      if (lead == column) code += std::min<uint64_t>(gaps.Take(), list.size) + 1;
      if (lead < column) code = values.Take();
      if (code >= list.size) return false;
      rows_[i].ids[column] = list.numbers[code];
      if (gives_context) contexts_.of_row[i] = static_cast<uint16_t>(code);
    }
    if (gives_context) contexts_.count = list.size;
    return true;
  }

  bool DecodeIds(size_t column) {
    NumberStream gaps, tags, differences;
    uint64_t id = 0;
    if (!GetVarint(&in_, &id) || !gaps.Unpack(&in_, with_lead_[column]) ||
        !tags.Unpack(&in_, with_earlier_lead_) || !differences.Unpack(&in_, with_earlier_lead_)) {
      return false;
    }
    rows_[0].ids[column] = id = std::rotr(id, kTagBits);
    if (with_lead_[column] + with_earlier_lead_ == 0) {
      for (Row& row : rows_) row.ids[column] = id;
      return true;
    }
    const auto changes = std::span(tags.numbers).first(with_earlier_lead_);
    const bool one_tag =
        std::reduce(changes.begin(), changes.end(), uint64_t{0}, std::bit_or()) == 0;
    if (one_tag && contexts_.count == 1 && !QR_MUTANT("packed-gap-not-noted"))
      return DecodeIdsOfOneTag(column, gaps.numbers.data(), differences.numbers.data());
    IdPredictor predictor(id, contexts_.count);
    for (size_t i = 1; i < rows_.size(); ++i) {
      const uint64_t lead = leads_.numbers[i - 1];
      const size_t context = contexts_.of_row[i];
      if (lead < column) {
        id = predictor.Predict(context, tags.Take()) + ToSigned(differences.Take());
        predictor.Note(context, id);
      } else if (lead == column) {
        const uint64_t next = id + gaps.Take() + 1;
        if (next <= id) return false;
        id = next;
        if (!QR_MUTANT("packed-gap-not-noted")) predictor.Note(context, id);
      }
      rows_[i].ids[column] = id;
    }
    return true;
  }

  // With one context and no change of the tag, each id is predicted by the one before it.
  bool DecodeIdsOfOneTag(size_t column, const uint64_t* gaps, const uint64_t* differences) {
    uint64_t id = rows_[0].ids[column];
    for (size_t i = 1; i < rows_.size(); ++i) {
      const uint64_t lead = leads_.numbers[i - 1];
      if (lead < column) {
        id += ToSigned(*differences++);
      } else if (lead == column) {
        const uint64_t next = id + *gaps++ + 1;
        if (next <= id) return false;
        id = next;
      }
      rows_[i].ids[column] = id;
    }
    return true;
  }

  bool DecodeTimestamps() {
    NumberStream differences;
    uint64_t at = 0;
    if (!GetVarint(&in_, &at) || !differences.Unpack(&in_, rows_.size() - 1)) return false;
    rows_[0].at = at;
    for (size_t i = 1; i < rows_.size(); ++i) rows_[i].at = at += ToSigned(differences.Take());
    for (size_t i = 1; with_lead_[kIdColumns] > 0 && i < rows_.size(); ++i) {
      if (leads_.numbers[i - 1] == kIdColumns && rows_[i].at < rows_[i - 1].at) return false;
    }
    return true;
  }

  std::string_view in_;
  const std::span<Row> rows_;
  NumberStream leads_;  // For each row but the first: the first column that differs, or four.
  std::array<size_t, kIdColumns + 1> with_lead_{};
  size_t with_earlier_lead_ = 0;  // The rows whose lead lies before the column at hand.
  RowContexts contexts_;
};

}  // namespace

CodedColumns CodedColumnsOf(Permutation order) {
  CodedColumns coded;
  const auto columns = PermutationColumns(order);
  for (size_t column = 0; column < kIdColumns; ++column) {
    if (columns[column] == Position::kPredicate) coded.predicate = static_cast<uint8_t>(column);
    if (columns[column] == Position::kGraph) coded.graph = static_cast<uint8_t>(column);
  }
  return coded;
}

std::string EncodePackedBlock(std::span<const Row> rows, CodedColumns coded) {
  QR_CHECK(!rows.empty() && rows.size() <= kBlockRowsMax) << rows.size();
  NumberStream leads, timestamps;
  for (size_t i = 1; i < rows.size(); ++i) {
    unsigned differing = 1u << kIdColumns;
    for (size_t column = 0; column < kIdColumns; ++column)
      differing |= static_cast<unsigned>(rows[i].ids[column] != rows[i - 1].ids[column]) << column;
    leads.Put(static_cast<uint64_t>(std::countr_zero(differing)));
    timestamps.Put(ToUnsigned(rows[i].at - rows[i - 1].at));
  }
  std::string out;
  out.reserve(rows.size() * 4);
  PutVarint(&out, rows.size());
  out.push_back(static_cast<char>(coded.predicate | coded.graph << 4));
  leads.Pack(&out);
  RowContexts contexts;
  for (size_t column = 0; column < kIdColumns; ++column) {
    if (column == coded.predicate || column == coded.graph) {
      EncodeCodedColumn(rows, column, leads, column == coded.predicate ? &contexts : nullptr, &out);
    } else {
      EncodeIdColumn(rows, column, leads, contexts, &out);
    }
  }
  PutVarint(&out, rows[0].at);
  timestamps.Pack(&out);
  return out;
}

Status DecodePackedBlock(std::string_view bytes, std::vector<Row>* rows) {
  uint64_t count = 0;
  uint8_t columns = 0;
  if (!GetVarint(&bytes, &count) || count == 0 || count > kBlockRowsMax ||
      !GetFixed(&bytes, &columns)) {
    return DataLoss("index block: malformed header");
  }
  rows->resize(count);
  const CodedColumns coded{.predicate = static_cast<uint8_t>(columns & 0xf),
                           .graph = static_cast<uint8_t>(columns >> 4)};
  if (!PackedBlockDecoder(bytes, *rows).Decode(coded)) return DataLoss("index block: malformed");
  return OkStatus();
}

}  // namespace quadraft::store
