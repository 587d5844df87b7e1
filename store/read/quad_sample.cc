#include "store/read/quad_sample.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "store/read/term_id.h"

namespace quadraft::store {
namespace {

bool Matches(const std::array<TermId, 4>& quad, const ScanSpec& spec) {
  const auto columns = PermutationColumns(spec.permutation);
  for (size_t i = 0; i < spec.prefix.size(); ++i) {
    if (quad[static_cast<size_t>(columns[i])] != spec.prefix[i]) return false;
  }
  return true;
}

}  // namespace

double QuadSample::PartBefore(TermId subject) {
  const uint64_t bucket = IdValueOf(subject) >> (kIdValueBits - kBucketBits);
  return static_cast<double>(std::max<uint64_t>(bucket, 1)) / kBucketCount;
}

StatusOr<QuadSample> QuadSample::Collect(const ReadView& view) { return Collect(view, kNoTerm); }

StatusOr<QuadSample> QuadSample::Collect(const ReadView& view, TermId graph) {
  QuadSample sample;
  for (const IdTag tag : {IdTag::kIri, IdTag::kBlank}) {
    QR_ASSIGN_OR_RETURN(Part part,
                        Read(view, graph, MakeTermId(tag, 0), MakeTermId(tag, kIdValueMask)));
    sample.parts_.push_back(std::move(part));
  }
  return sample;
}

// Reads the quads of subjects from `first` to `end`, which are all of one kind, until there are
// enough.
StatusOr<QuadSample::Part> QuadSample::Read(const ReadView& view, TermId graph, TermId first,
                                            TermId end) {
  Part part;
  const bool all = graph == kNoTerm;
  const auto scan =
      all ? view.Scan({Permutation::kSpog}) : view.Scan({Permutation::kGspo, {graph}});
  QR_RETURN_IF_ERROR(scan->SeekTo({first}));
  ColumnBatch batch;
  TermId subject;
  size_t of_subject = 0;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return part;
    for (size_t row = 0; row < rows; ++row) {
      Quad quad = {kNoTerm, kNoTerm, kNoTerm, graph};
      for (size_t i = 0; i < batch.columns.size(); ++i) quad[i] = batch.columns[i][row];
      if (quad[0] > end) return part;
      if (quad[0] != subject && part.quads.size() >= (all ? kRows : kGraphRows)) {
        part.weight = 1 / PartBefore(quad[0]);
        return part;
      }
      of_subject = quad[0] == subject ? of_subject + 1 : 1;
      subject = quad[0];
      if (of_subject <= kSubjectRows) part.quads.push_back(quad);
    }
    if (of_subject > kSubjectRows) QR_RETURN_IF_ERROR(scan->SeekTo({subject.Next()}));
  }
}

uint64_t QuadSample::Rows(const ScanSpec& spec) const {
  double rows = 0;
  for (const Part& part : parts_) {
    const auto matches = [&spec](const Quad& quad) { return Matches(quad, spec); };
    const auto found = std::count_if(part.quads.begin(), part.quads.end(), matches);
    rows += part.weight * static_cast<double>(found);
  }
  return static_cast<uint64_t>(rows);
}

// A subject is in the sample with all its quads, so that they are counted like rows. Of other
// values each that was met once stands for many such, and those that were met again are taken for
// all of their kind (Charikar and others: "Towards estimation error guarantees for distinct
// values", PODS 2000).
std::optional<uint64_t> QuadSample::Distinct(const ScanSpec& spec) const {
  const Position position = PermutationColumns(spec.permutation)[spec.prefix.size()];
  double distinct = 0;
  for (const Part& part : parts_) {
    std::vector<TermId> values;
    for (const Quad& quad : part.quads) {
      if (Matches(quad, spec)) values.push_back(quad[static_cast<size_t>(position)]);
    }
    std::sort(values.begin(), values.end());
    for (auto at = values.begin(); at != values.end();) {
      const auto next = std::find_if(at, values.end(), [at](TermId id) { return id != *at; });
      if (position == Position::kSubject) {
        distinct += part.weight;
      } else {
        distinct += next - at == 1 ? std::sqrt(part.weight) : 1;
      }
      at = next;
    }
  }
  return distinct < 1 ? std::optional<uint64_t>() : static_cast<uint64_t>(distinct);
}

}  // namespace quadraft::store
