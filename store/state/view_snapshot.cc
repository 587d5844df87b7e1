#include "store/state/view_snapshot.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

class Reader : public replica::SnapshotReader {
 public:
  Reader(std::shared_ptr<const ReadView> view, const txn::RecordTable& records)
      : view_(std::move(view)),
        records_(records),
        scan_(view_->Scan({.permutation = Permutation::kSpog})) {}

  LogIndex index() const override { return LogIndex{1}; }
  RaftTerm term() const override { return RaftTerm{1}; }
  raft::AppliedConfiguration configuration() const override { return {}; }

  StatusOr<std::string> NextChunk(size_t bytes_target) override {
    if (ended_) return std::string();
    if (next_number_ == 0) {
      QR_ASSIGN_OR_RETURN(quads_expected_,
                          view_->EstimateRows({.permutation = Permutation::kSpog}));
    }
    if (scan_ != nullptr) {
      QR_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads, NextQuads(bytes_target));
      if (!quads.empty()) return EncodeSnapshotChunk({next_number_++, std::move(quads)});
      scan_ = nullptr;
      SnapshotRecords all;
      for (const auto& record : records_.records())
        all.encoded.push_back(txn::RecordTable::Encode(record));
      if (!all.encoded.empty()) return EncodeSnapshotChunk({next_number_++, std::move(all)});
    }
    ended_ = true;
    return EncodeSnapshotChunk({next_number_++, SnapshotEnd{.index = index(),
                                                            .term = term(),
                                                            .quad_count = quads_,
                                                            .digest = digest_,
                                                            .records = records_.summary()}});
  }

  double share_read() const override {
    return static_cast<double>(quads_) /
           static_cast<double>(std::max({quads_expected_, quads_, uint64_t{1}}));
  }

 private:
  StatusOr<std::vector<rdf::Quad>> NextQuads(size_t bytes_target) {
    std::vector<rdf::Quad> quads;
    terms_.clear();
    for (size_t bytes = 0; bytes < bytes_target;) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan_->Next(&batch_));
      if (rows == 0) break;
      for (size_t row = 0; row < rows; ++row) {
        rdf::Quad& quad = quads.emplace_back();
        rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
        for (size_t column = 0; column < 4; ++column) {
          QR_ASSIGN_OR_RETURN(*terms[column], Lookup(batch_.columns[column][row], &bytes));
        }
        digest_.Add(rdf::QuadFingerprint(quad));
      }
      quads_ += rows;
    }
    return quads;
  }

  StatusOr<rdf::Term> Lookup(TermId id, size_t* bytes) {
    *bytes += 2;  // Its number in the chunk's table, about.
    const auto [known, fresh] = terms_.try_emplace(id);
    if (fresh) {
      QR_ASSIGN_OR_RETURN(known->second, view_->Lookup(id));
      *bytes += known->second.value.size() + known->second.datatype.size() +
                known->second.language.size();
    }
    return known->second;
  }

  const std::shared_ptr<const ReadView> view_;
  const txn::RecordTable records_;
  std::unique_ptr<QuadScan> scan_;  // Null: all quads were read.
  ColumnBatch batch_;
  absl::flat_hash_map<TermId, rdf::Term> terms_;  // Of the chunk at hand.
  uint64_t next_number_ = 0, quads_ = 0, quads_expected_ = 0;
  Hash128 digest_;
  bool ended_ = false;
};

}  // namespace

std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            const txn::RecordTable& records) {
  return std::make_unique<Reader>(std::move(view), records);
}

}  // namespace quadraft::store
