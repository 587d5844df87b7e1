#include "sparql/exec/row_stream.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/base/bytes.h"

namespace quadraft::sparql {
namespace {

// As much as a page that was written holds; anything else is a mistake of ours, since its checksum
// was right.
constexpr std::string_view kMalformed = "a page of rows that does not end where it should";

// A number begins with its scale, or with this mark if it does not fit a Decimal.
constexpr int8_t kWideMark = -1;

void PutDateTime(std::string* out, const DateTime& time) {
  PutFixed(out, time.year);
  for (const int part : {time.month, time.day, time.hour, time.minute, time.second}) {
    out->push_back(static_cast<char>(part));
  }
  PutFixed(out, static_cast<int32_t>(time.nanosecond));
  PutFixed(out, static_cast<int16_t>(time.zone_minutes.value_or(INT16_MAX)));
}

bool GetDateTime(std::string_view* in, DateTime* time) {
  int32_t nanosecond = 0;
  int16_t zone = 0;
  if (!GetFixed(in, &time->year)) return false;
  for (int* const part : {&time->month, &time->day, &time->hour, &time->minute, &time->second}) {
    int8_t byte = 0;
    if (!GetFixed(in, &byte)) return false;
    *part = byte;
  }
  if (!GetFixed(in, &nanosecond) || !GetFixed(in, &zone)) return false;
  time->nanosecond = nanosecond;
  if (zone != INT16_MAX) time->zone_minutes = zone;
  return true;
}

void PutValue(std::string* out, const Value& value) {
  out->push_back(static_cast<char>(value.kind));
  switch (value.kind) {
    case ValueKind::kError:
      return;
    case ValueKind::kInteger:
    case ValueKind::kDecimal:
      out->push_back(static_cast<char>(value.is_wide() ? kWideMark : value.decimal().scale()));
      if (value.is_wide()) return PutLengthPrefixed(out, CanonicalExact(value));
      return PutFixed(out, value.decimal().unscaled());
    case ValueKind::kFloat:
    case ValueKind::kDouble:
      return PutFixed(out, value.floating());
    case ValueKind::kDateTime:
    case ValueKind::kDate:
      return PutDateTime(out, value.datetime());
    case ValueKind::kBoolean:
      out->push_back(value.boolean() ? 1 : 0);
      return;
    default:
      PutLengthPrefixed(out, value.text);
      PutLengthPrefixed(out, value.extra);
  }
}

bool GetText(std::string_view* in, std::string* text) {
  std::string_view bytes;
  if (!GetLengthPrefixed(in, &bytes)) return false;
  text->assign(bytes);
  return true;
}

bool GetPayload(std::string_view* in, Value* value) {
  switch (value->kind) {
    case ValueKind::kError:
      return true;
    case ValueKind::kInteger:
    case ValueKind::kDecimal: {
      Int128 unscaled = 0;
      int8_t scale = 0;
      if (!GetFixed(in, &scale)) return false;
      if (scale == kWideMark) {
        if (!GetText(in, &value->text)) return false;
        *value = Value::ExactNumber(value->kind, std::move(value->text));
        return true;
      }
      if (!GetFixed(in, &unscaled)) return false;
      value->payload = Decimal::Normalized(unscaled, scale);
      return true;
    }
    case ValueKind::kFloat:
    case ValueKind::kDouble:
      return GetFixed(in, &value->payload.emplace<double>());
    case ValueKind::kDateTime:
    case ValueKind::kDate:
      return GetDateTime(in, &value->payload.emplace<DateTime>());
    case ValueKind::kBoolean: {
      char byte = 0;
      if (!GetFixed(in, &byte)) return false;
      value->payload = byte != 0;
      return true;
    }
    default:
      return GetText(in, &value->text) && GetText(in, &value->extra);
  }
}

bool GetValue(std::string_view* in, Value* value) {
  return GetFixed(in, &value->kind) && GetPayload(in, value);
}

size_t PageRows(const ExecContext& context, RowShape shape) {
  const size_t row_bytes = shape.columns * sizeof(TermId) + shape.values * sizeof(Value) + 1;
  return std::clamp<size_t>(context.spill_page_bytes() / row_bytes, 1, kBatchRows);
}

}  // namespace

RowFile::RowFile(ExecContext* context, RowShape shape, std::unique_ptr<SpillFile> file)
    : context_(context),
      shape_(shape),
      page_rows_(PageRows(*context, shape)),
      file_(std::move(file)) {}

StatusOr<std::shared_ptr<RowFile>> RowFile::New(ExecContext* context, RowShape shape) {
  QR_ASSIGN_OR_RETURN(auto file, SpillSpace::NewFile(context->limits().spill));
  return std::shared_ptr<RowFile>(new RowFile(context, shape, std::move(file)));
}

StatusOr<SpillPage> RowFile::Append(std::string_view bytes) {
  QR_RETURN_IF_ERROR(context_->CheckInterrupted());
  QR_RETURN_IF_ERROR(context_->ChargeSpill(bytes.size()));
  bytes_ += bytes.size();
  return file_->Append(bytes);
}

StatusOr<std::string> RowFile::Read(const SpillPage& page) const {
  QR_RETURN_IF_ERROR(context_->CheckInterrupted());
  return file_->Read(page);
}

RowWriter::RowWriter(std::shared_ptr<RowFile> file)
    : stream_{.file = std::move(file)},
      charge_(&stream_.file->context()),
      ids_(stream_.file->shape().columns) {}

Status RowWriter::Add(const Columns& columns, size_t row, const Value* values) {
  if (rows_ == 0) {
    const size_t page_rows = stream_.file->page_rows();
    QR_RETURN_IF_ERROR(charge_.Set(page_rows * ids_.size() * sizeof(TermId)));
    for (auto& column : ids_) column.reserve(page_rows);
  }
  for (size_t c = 0; c < ids_.size(); ++c) ids_[c].push_back(columns[c][row]);
  for (size_t v = 0; v < stream_.file->shape().values; ++v) PutValue(&values_, values[v]);
  ++rows_;
  const bool full = rows_ == stream_.file->page_rows() ||
                    values_.size() >= stream_.file->context().spill_page_bytes();
  return full ? Flush() : OkStatus();
}

Status RowWriter::Flush() {
  std::string page;
  page.reserve(sizeof(uint32_t) + rows_ * ids_.size() * sizeof(TermId) + values_.size());
  PutFixed(&page, static_cast<uint32_t>(rows_));
  for (auto& column : ids_) {
    page.append(reinterpret_cast<const char*>(column.data()), column.size() * sizeof(TermId));
    column.clear();
  }
  page += values_;
  values_.clear();
  QR_ASSIGN_OR_RETURN(const SpillPage written, stream_.file->Append(page));
  stream_.pages.push_back(written);
  stream_.rows += rows_;
  rows_ = 0;
  return OkStatus();
}

StatusOr<RowStream> RowWriter::Finish() {
  if (rows_ > 0) QR_RETURN_IF_ERROR(Flush());
  ids_.clear();
  QR_RETURN_IF_ERROR(charge_.Set(0));
  return std::move(stream_);
}

RowReader::RowReader(RowStream stream)
    : stream_(std::move(stream)), charge_(&stream_.file->context()) {}

StatusOr<size_t> RowReader::Next(Batch* out, std::vector<Value>* values) {
  if (values != nullptr) values->clear();
  if (next_ == stream_.pages.size()) {
    stream_ = {};
    next_ = 0;
    out->Reset(out->columns.size());
    QR_RETURN_IF_ERROR(charge_.Set(0));
    return size_t{0};
  }
  const RowShape shape = stream_.file->shape();
  out->Reset(shape.columns);
  QR_ASSIGN_OR_RETURN(const std::string page, stream_.file->Read(stream_.pages[next_++]));
  std::string_view in = page;
  uint32_t rows = 0;
  if (!GetFixed(&in, &rows) || in.size() < rows * shape.columns * sizeof(TermId)) {
    return Internal(kMalformed);
  }
  QR_RETURN_IF_ERROR(charge_.Set(page.size() + rows * shape.values * sizeof(Value)));
  for (auto& column : out->columns) {
    column.resize(rows);
    std::memcpy(static_cast<void*>(column.data()), in.data(), rows * sizeof(TermId));
    in.remove_prefix(rows * sizeof(TermId));
  }
  if (values != nullptr) {
    values->resize(rows * shape.values);
    for (Value& value : *values) {
      if (!GetValue(&in, &value)) return Internal(kMalformed);
    }
  }
  out->rows = rows;
  return size_t{rows};
}

}  // namespace quadraft::sparql
