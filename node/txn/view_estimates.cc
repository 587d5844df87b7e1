#include "node/txn/view_estimates.h"

#include <utility>

#include "store/read/forwarding_view.h"

namespace quadraft::node {

class ViewEstimates::View : public store::ForwardingView {
 public:
  View(std::shared_ptr<const store::ReadView> base, const Hash128& version,
       std::shared_ptr<ViewEstimates> cache)
      : ForwardingView(std::move(base)), version_(version), cache_(std::move(cache)) {}

  Status FindAll(std::span<const std::string_view> encoded, std::span<TermId> ids) const override {
    return base()->FindAll(encoded, ids);
  }

  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    const Key key = KeyOf(spec, /*distinct=*/false);
    if (const std::optional<uint64_t> known = cache_->Find(key)) return *known;
    QR_ASSIGN_OR_RETURN(const uint64_t rows, base()->EstimateRows(spec));
    // Smaller counts are exact, so answers may rest on them. Their constants also seldom recur.
    if (rows > store::kExactCountRows) cache_->Add(key, rows);
    return rows;
  }

  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override {
    const Key key = KeyOf(spec, /*distinct=*/true);
    if (const std::optional<uint64_t> known = cache_->Find(key)) return known;
    QR_ASSIGN_OR_RETURN(const std::optional<uint64_t> values, base()->EstimateDistinct(spec));
    if (values) cache_->Add(key, *values);
    return values;
  }

 private:
  Key KeyOf(const store::ScanSpec& spec, bool distinct) const {
    const uint64_t question = 2 * static_cast<uint64_t>(spec.permutation) + (distinct ? 1 : 0);
    Key key = {version_.high, version_.low, question};
    for (size_t i = 0; i < spec.prefix.size(); ++i) key[3 + i] = spec.prefix[i].value();
    return key;
  }

  const Hash128 version_;
  const std::shared_ptr<ViewEstimates> cache_;
};

std::shared_ptr<const store::ReadView> ViewEstimates::Remembering(
    std::shared_ptr<const store::ReadView> view, const std::optional<Hash128>& version) {
  if (!version) return view;
  return std::make_shared<View>(std::move(view), *version, shared_from_this());
}

std::optional<uint64_t> ViewEstimates::Find(const Key& key) const {
  const std::lock_guard lock(mutex_);
  const auto found = known_.find(key);
  return found == known_.end() ? std::nullopt : std::optional(found->second);
}

void ViewEstimates::Add(const Key& key, uint64_t estimate) {
  const std::lock_guard lock(mutex_);
  if (known_.size() >= kEntriesMax) known_.clear();
  known_[key] = estimate;
}

}  // namespace quadraft::node
