#include "sim/checkers/history.h"

#include <charconv>
#include <set>

#include "core/base/strings.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/clear.h"

namespace quadraft::sim {
namespace {

constexpr std::string_view kMark = "urn:mark";
constexpr std::string_view kMarkPrefix = "urn:mark:";

}  // namespace

std::string History::MarkText(uint64_t id) {
  return StrCat("DELETE DATA { <", kMarkPrefix, id, "> <", kMark, "> <", kMark, "> }");
}

StatusOr<txn::WriteSet> History::Decode(std::string_view encoded) const {
  if (!txn::IsClear(encoded)) return txn::DecodeWriteSet(encoded);
  std::string_view rest;
  QR_ASSIGN_OR_RETURN(const txn::GraphClear clear, txn::DecodeClear(encoded, &rest));
  QR_ASSIGN_OR_RETURN(txn::WriteSet writes, txn::DecodeWriteSet(rest));
  const std::set<rdf::Quad> stay(writes.inserts.begin(), writes.inserts.end());
  for (const auto& [name, graph] : data_.graphs()) {
    if (!clear.Empties(name)) continue;
    for (const oracle::Triple& triple : graph) {
      rdf::Quad quad{triple.subject, triple.predicate, triple.object, name};
      if (!stay.contains(quad)) writes.deletes.push_back(std::move(quad));
    }
  }
  return writes;
}

void History::Do(const txn::WriteSet& writes, Entry* done) {
  for (const rdf::Quad& quad : writes.deletes) {
    if (quad.predicate.value != kMark) continue;
    uint64_t id = 0;
    const std::string_view digits =
        std::string_view((quad.object.value == kMark ? quad.subject : quad.object).value)
            .substr(kMarkPrefix.size());
    std::from_chars(digits.data(), digits.data() + digits.size(), id);
    done->marks.push_back(id);
  }
  for (const rdf::Quad& quad : writes.deletes) {
    const bool internal = rdf::IsInternalGraph(quad.graph);
    if ((internal ? internal_ : data_).Erase(quad))
      (internal ? done->internal_erased : done->erased).push_back(quad);
  }
  for (const rdf::Quad& quad : writes.inserts) {
    const bool internal = rdf::IsInternalGraph(quad.graph);
    if ((internal ? internal_ : data_).Insert(quad))
      (internal ? done->internal_inserted : done->inserted).push_back(quad);
  }
}

Status History::Tell(LogIndex index, const Entry& entry) const {
  for (const auto& watcher : watchers_) {
    if (watcher != nullptr) watcher(index);
  }
  if (entry.marks.empty()) return OkStatus();
  for (const Listener& listener : listeners_) QR_RETURN_IF_ERROR(listener(index, entry));
  return OkStatus();
}

void History::Undo(LogIndex index, oracle::Dataset* data) const {
  for (const rdf::Quad& quad : at(index).inserted) data->Erase(quad);
  for (const rdf::Quad& quad : at(index).erased) data->Insert(quad);
}

void History::UndoWhole(LogIndex index, oracle::Dataset* data) const {
  Undo(index, data);
  for (const rdf::Quad& quad : at(index).internal_inserted) data->Erase(quad);
  for (const rdf::Quad& quad : at(index).internal_erased) data->Insert(quad);
}

oracle::Dataset History::WholeDataAt(LogIndex index) const {
  oracle::Dataset data = data_;
  for (const rdf::Quad& quad : internal_.Quads()) data.Insert(quad);
  for (LogIndex later = commit(); later > index; later = Before(later)) UndoWhole(later, &data);
  return data;
}

void History::Succeed(const History& old, oracle::Dataset data) {
  listeners_ = old.listeners_;
  data_ = std::move(data);
  for (const rdf::Quad& quad : data_.Quads()) {
    if (rdf::IsInternalGraph(quad.graph) && data_.Erase(quad)) internal_.Insert(quad);
  }
}

oracle::Dataset History::DataAt(LogIndex index) const {
  oracle::Dataset data = data_;
  for (LogIndex later = commit(); later > index; later = Before(later)) Undo(later, &data);
  return data;
}

}  // namespace quadraft::sim
