#include "sparql/w3c/stored_data.h"

#include <string>
#include <utility>

#include "core/base/strings.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sparql::w3c {
namespace {

constexpr size_t kEntries = 5;

// Returns a pointer to `view` that keeps `data` alive until the view has been released.
std::shared_ptr<const store::ReadView> WithOwner(std::shared_ptr<const StoredData> data, std::shared_ptr<const store::ReadView> view) {
  const auto both = std::make_shared<std::pair<decltype(data), decltype(view)>>(std::move(data), std::move(view));
  return {both, both->second.get()};
}

class MisledView : public store::RowScanView {
 public:
  MisledView(std::shared_ptr<const StoredData> data, std::shared_ptr<const store::ReadView> view)
      : RowScanView(WithOwner(std::move(data), std::move(view))) {}

  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    QR_ASSIGN_OR_RETURN(const uint64_t rows, base()->EstimateRows(spec));
    if (rows == 0) return rows;
    return store::kExactCountRows + (HashOf(spec) >> 44);  // Up to a million more.
  }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override {
    return std::optional<uint64_t>(1 + (HashOf(spec) * 0x9e3779b97f4a7c15 >> 44));
  }
  // True sets would correct the wrong estimates.
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId) const override {
    return std::shared_ptr<const store::CharacteristicSets>();
  }

 private:
  static uint64_t HashOf(const store::ScanSpec& spec) {
    uint64_t hash = static_cast<uint64_t>(spec.permutation) + 1;
    for (const TermId id : spec.prefix) hash = (hash ^ id.value()) * 0x9e3779b97f4a7c15;
    return hash;
  }
};

// A quad that is not in the data: in a graph of its own, or beside the others.
rdf::Quad Passing(const rdf::Quad& quad, size_t number) {
  rdf::Quad passing = quad;
  if (number % 2 == 0) passing.graph = rdf::Term::Iri("http://passing.example/graph");
  passing.object = rdf::Term::Iri(StrCat("http://passing.example/", number));
  return passing;
}

}  // namespace

StatusOr<std::shared_ptr<StoredData>> StoredData::Of(const std::vector<rdf::Quad>& quads) {
  std::shared_ptr<StoredData> data(new StoredData());
  QR_ASSIGN_OR_RETURN(data->kv_, store::KvStore::Open(data->env_, "state", {.block_cache_bytes = 64 << 10, .write_buffer_bytes = 64 << 10, .table_bytes = 1 << 20}));
  QR_ASSIGN_OR_RETURN(data->state_, store::GraphState::Open(*data->kv_, GroupId{1}, {.index = {.block_rows = 8}, .dictionary = {.cache_terms = 64}}));
  QR_RETURN_IF_ERROR(data->Fill(quads));
  return data;
}

Status StoredData::Fill(const std::vector<rdf::Quad>& quads) {
  for (size_t entry = 0; entry < kEntries; ++entry) {
    txn::WriteSet writes;
    for (size_t i = 0; i < quads.size(); ++i) {
      const size_t turn = i % kEntries;
      if (turn == entry) writes.inserts.push_back(quads[i]);
      // Some go in the entry after their own, and come again in the last one.
      const bool leaves = i % 3 == 0 && turn + 2 < kEntries;
      if (leaves && turn + 1 == entry) writes.deletes.push_back(quads[i]);
      if (leaves && entry + 1 == kEntries) writes.inserts.push_back(quads[i]);
      if (turn == 0 && entry == 0) writes.inserts.push_back(Passing(quads[i], i));
      if (turn == 0 && entry + 1 == kEntries) writes.deletes.push_back(Passing(quads[i], i));
    }
    QR_RETURN_IF_ERROR(Write(writes));
    if (entry + 1 < kEntries) QR_RETURN_IF_ERROR(FoldAndMerge());
  }
  return OkStatus();
}

Status StoredData::FoldAndMerge() {
  QR_RETURN_IF_ERROR(state_->MakeDurable(state_->applied_index()));
  env_.RunUntilIdle();
  return OkStatus();
}

std::shared_ptr<const store::ReadView> StoredData::View(std::shared_ptr<const StoredData> data) {
  auto view = data->state_->LatestView();
  return std::make_shared<MisledView>(std::move(data), std::move(view));
}

Status StoredData::Write(const txn::WriteSet& writes) {
  const raft::Entry entry{RaftTerm{1}, LogIndex{++entries_}, raft::EntryKind::kNormal, std::make_shared<const std::string>(txn::EncodeWriteSet(writes))};
  QR_ASSIGN_OR_RETURN(const auto results, state_->Apply({&entry, 1}));
  return results.front().status();
}

StatusOr<std::vector<rdf::Quad>> StoredData::Quads() const {
  const auto view = state_->LatestView();
  const auto scan = view->Scan({.permutation = store::Permutation::kSpog});
  std::vector<rdf::Quad> quads;
  store::ColumnBatch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return quads;
    for (size_t row = 0; row < rows; ++row) {
      rdf::Quad& quad = quads.emplace_back();
      rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
      for (size_t i = 0; i < 4; ++i) {
        QR_ASSIGN_OR_RETURN(*terms[i], view->Lookup(batch.columns[i][row]));
      }
    }
  }
}

}  // namespace quadraft::sparql::w3c
