#include "sparql/workload/shape_messages.h"

#include <algorithm>

#include "core/base/bytes.h"

namespace quadraft::sparql {
namespace {

// The encoder and the decoder have one overload for each type, in the same order.
class ShapeEncoder {
 public:
  template <typename... Values>
  static std::string Encode(const Values&... values) {
    ShapeEncoder encoder;
    (encoder.Put(values), ...);
    return std::move(encoder.out_);
  }

 private:
  void Put(uint64_t number) { PutVarint(&out_, number); }
  void Put(QueryShapeId id) { PutFixed(&out_, id.value()); }
  void Put(const std::string& text) { PutLengthPrefixed(&out_, text); }
  void Put(const ShapeJoin& join) { PutFixed(&out_, join); }
  void Put(const ShapePattern& pattern) {
    for (const std::string& part : pattern) Put(part);
  }
  void Put(const ShapeCounts& counts) {
    Put(kShapeCounters.size());
    for (const ShapeCounter& counter : kShapeCounters) Put(counts.*counter.field);
  }
  void Put(const QueryShape& shape) {
    out_ += Encode(shape.text, shape.patterns, shape.joins, uint64_t{shape.truncated});
  }
  template <typename T>
  void Put(const std::pair<QueryShapeId, T>& pair) {
    Put(pair.first);
    Put(pair.second);
  }
  template <typename T>
  void Put(const std::vector<T>& list) {
    Put(list.size());
    for (const T& item : list) Put(item);
  }

  std::string out_;
};

class ShapeDecoder {
 public:
  template <typename... Values>
  static bool Decode(std::string_view bytes, Values*... values) {
    ShapeDecoder decoder;
    decoder.in_ = bytes;
    return (decoder.Get(values) && ...);
  }

 private:
  bool Get(uint64_t* number) { return GetVarint(&in_, number); }
  bool Get(QueryShapeId* id) {
    uint64_t number = 0;
    if (!GetFixed(&in_, &number)) return false;
    *id = QueryShapeId(number);
    return true;
  }
  bool Get(std::string* text) {
    std::string_view bytes;
    if (!GetLengthPrefixed(&in_, &bytes) || bytes.size() > QueryShape::kTextBytesMax) return false;
    *text = bytes;
    return true;
  }
  bool Get(ShapeJoin* join) { return GetFixed(&in_, join); }
  bool Get(ShapePattern* pattern) {
    return std::ranges::all_of(*pattern, [this](std::string& part) { return Get(&part); });
  }
  bool Get(ShapeCounts* counts) {
    std::vector<uint64_t> values;
    if (!Get(&values)) return false;
    values.resize(kShapeCounters.size());
    for (size_t i = 0; i < values.size(); ++i) counts->*kShapeCounters[i].field = values[i];
    return true;
  }
  bool Get(QueryShape* shape) {
    uint64_t truncated = 0;
    if (!Get(&shape->text) || !Get(&shape->patterns, QueryShape::kPatternsMax) ||
        !Get(&shape->joins, QueryShape::kJoinsMax) || !Get(&truncated))
      return false;
    shape->truncated = truncated != 0;
    return std::ranges::all_of(shape->joins, [shape](const ShapeJoin& join) {
      return std::max(join.left, join.right) < shape->patterns.size() &&
             std::max(join.left_position, join.right_position) < kShapePositions.size();
    });
  }
  template <typename T>
  bool Get(std::pair<QueryShapeId, T>* pair) {
    return Get(&pair->first) && Get(&pair->second);
  }
  template <typename T>
  bool Get(std::vector<T>* list, size_t size_max = ShapeTable::kShapesMax) {
    uint64_t size = 0;
    if (!Get(&size) || size > size_max) return false;
    list->resize(size);
    return std::ranges::all_of(*list, [this](T& item) { return Get(&item); });
  }

  std::string_view in_;
};

// A shape whose first query is still running has nothing to report yet.
const ShapeTable::Entry* FindCounted(const ShapeTable& table, QueryShapeId id) {
  const auto found = table.entries().find(id);
  if (found == table.entries().end() || found->second.counts.calls == 0) return nullptr;
  return &found->second;
}

StatusOr<ShapeReply> ReplyTo(const ShapeRequest& request, ShapeTable* table) {
  ShapeReply reply;
  switch (request.kind) {
    case ShapeRequest::Kind::kRank: {
      const ShapeCounter* const counter = FindShapeSort(request.sort);
      if (counter == nullptr) break;
      for (const auto& [id, entry] : table->entries()) {
        if (entry.counts.calls > 0) reply.ranking.emplace_back(id, entry.counts.*counter->field);
      }
      reply.threshold = KeepHighest(request.limit, &reply.ranking);
      return reply;
    }
    case ShapeRequest::Kind::kCount:
      for (const QueryShapeId id : request.ids) {
        if (const auto* entry = FindCounted(*table, id))
          reply.counts.emplace_back(id, entry->counts);
      }
      reply.total = reply.evicted = table->evicted();
      for (const auto& [id, entry] : table->entries()) reply.total.Add(entry.counts);
      return reply;
    case ShapeRequest::Kind::kDescribe:
      for (const QueryShapeId id : request.ids) {
        if (const auto* entry = FindCounted(*table, id))
          reply.shapes.emplace_back(id, entry->shape);
      }
      return reply;
    case ShapeRequest::Kind::kReset:
      table->Clear();
      return reply;
  }
  return Unimplemented("this node does not know this request for query shapes; upgrade it");
}

}  // namespace

uint64_t KeepHighest(size_t limit, ShapeRanking* ranking) {
  const size_t kept = std::min(limit, ranking->size());
  const auto sorted = static_cast<ptrdiff_t>(std::min(kept + 1, ranking->size()));
  const auto precedes = [](const auto& a, const auto& b) {
    return a.second != b.second ? a.second > b.second : a.first < b.first;
  };
  std::partial_sort(ranking->begin(), ranking->begin() + sorted, ranking->end(), precedes);
  const uint64_t dropped = kept < ranking->size() ? (*ranking)[kept].second : 0;
  ranking->resize(kept);
  return dropped;
}

std::string EncodeShapeRequest(const ShapeRequest& request) {
  return ShapeEncoder::Encode(static_cast<uint64_t>(request.kind), request.sort, request.limit,
                              request.ids);
}

StatusOr<std::string> AnswerShapeRequest(std::string_view bytes, ShapeTable* table) {
  ShapeRequest request;
  uint64_t kind = 0;
  if (!ShapeDecoder::Decode(bytes, &kind, &request.sort, &request.limit, &request.ids) ||
      kind > UINT8_MAX)
    return DataLoss("the request for query shapes is malformed");
  request.kind = static_cast<ShapeRequest::Kind>(kind);
  QR_ASSIGN_OR_RETURN(const ShapeReply reply, ReplyTo(request, table));
  return ShapeEncoder::Encode(reply.ranking, reply.threshold, reply.counts, reply.total,
                              reply.evicted, reply.shapes);
}

StatusOr<ShapeReply> DecodeShapeReply(std::string_view bytes) {
  ShapeReply reply;
  if (!ShapeDecoder::Decode(bytes, &reply.ranking, &reply.threshold, &reply.counts, &reply.total,
                            &reply.evicted, &reply.shapes))
    return DataLoss("the reply with query shapes is malformed");
  return reply;
}

}  // namespace quadraft::sparql
