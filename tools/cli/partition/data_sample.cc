#include "tools/cli/partition/data_sample.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"

namespace quadraft::cli {
namespace {

// With 100 million subjects, 3 % of the other objects are taken for subjects.
constexpr size_t kSubjectFilterBits = size_t{1} << 30;
constexpr uint64_t kHeldOutOneIn = 5;

}  // namespace

DataSample::DataSample(size_t quads_max) : quads_max_(quads_max), subjects_(kSubjectFilterBits) {}

// This is reservoir sampling.
void DataSample::Add(const rdf::Quad& quad) {
  if (std::string subject = rdf::EncodeTerm(quad.subject); subject != last_subject_) {
    const Hash128 hash = Fingerprint(subject);
    subjects_[hash.high % kSubjectFilterBits] = subjects_[hash.low % kSubjectFilterBits] = true;
    last_subject_ = std::move(subject);
    last_predicate_.clear();
  }
  std::string sibling = std::exchange(last_predicate_, rdf::EncodeTerm(quad.predicate));
  const uint64_t slot = ++seen_ <= quads_max_ ? quads_.size() : random_.Below(seen_);
  if (slot >= quads_max_) return;
  if (slot == quads_.size()) quads_.emplace_back();
  const bool may_link = quad.object.is_iri() || quad.object.is_blank();
  quads_[slot] = {last_subject_, last_predicate_, may_link ? rdf::EncodeTerm(quad.object) : "",
                  std::move(sibling)};
}

void DataSample::Finish() {
  for (Quad& quad : quads_) {
    const Hash128 hash = Fingerprint(quad.target);
    if (!subjects_[hash.high % kSubjectFilterBits] || !subjects_[hash.low % kSubjectFilterBits])
      quad.target.clear();
    quad.held_out = !is_complete() && random_.Below(kHeldOutOneIn) == 0;
  }
  subjects_ = std::vector<bool>();
  std::ranges::stable_sort(quads_, {}, &Quad::subject);
}

}  // namespace quadraft::cli
