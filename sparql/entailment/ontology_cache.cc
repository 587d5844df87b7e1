#include "sparql/entailment/ontology_cache.h"

#include <algorithm>

#include "sparql/entailment/ontology_compiler.h"

namespace quadraft::sparql {
std::shared_ptr<const Ontology> OntologyCache::Touch(const Hash128& content) {
  const auto found = std::find_if(ontologies_.rbegin(), ontologies_.rend(),
                                  [&](const auto& one) { return one.first == content; });
  if (found == ontologies_.rend()) return nullptr;
  std::rotate(found.base() - 1, found.base(), ontologies_.end());
  return ontologies_.back().second;
}

std::shared_ptr<const Ontology> OntologyCache::OfVersion(const Hash128& version) {
  const std::lock_guard lock(mutex_);
  const auto found = std::find_if(versions_.rbegin(), versions_.rend(),
                                  [&](const Version& one) { return one.key == version; });
  if (found == versions_.rend()) return nullptr;
  Touch(found->content);
  return found->ontology;
}

std::shared_ptr<const Ontology> OntologyCache::OfContent(const Hash128& content) {
  const std::lock_guard lock(mutex_);
  return Touch(content);
}

void OntologyCache::Add(const Hash128& content, const std::optional<Hash128>& version,
                        std::shared_ptr<const Ontology> ontology) {
  const std::lock_guard lock(mutex_);
  if (unfinished_content_ == content) unfinished_ = nullptr;
  if (Touch(content) == nullptr) ontologies_.emplace_back(content, std::move(ontology));
  if (version) AppendVersion({*version, content, ontologies_.back().second});
  size_t triples = 0;
  for (const auto& [key, one] : ontologies_) triples += one->size();
  while (ontologies_.size() > kOntologiesMax || (triples > kTriplesMax && ontologies_.size() > 1)) {
    triples -= ontologies_.front().second->size();
    std::erase_if(versions_,
                  [this](const Version& one) { return one.content == ontologies_.front().first; });
    ontologies_.erase(ontologies_.begin());
  }
}

void OntologyCache::AddVersion(const Hash128& version, std::shared_ptr<const Ontology> ontology) {
  const std::lock_guard lock(mutex_);
  const auto compiled = std::ranges::find_if(
      ontologies_, [&](const auto& one) { return one.second->SharesClosureWith(*ontology); });
  if (compiled != ontologies_.end()) AppendVersion({version, compiled->first, std::move(ontology)});
}

void OntologyCache::AppendVersion(Version version) {
  if (versions_.size() == kVersionsMax) versions_.erase(versions_.begin());
  versions_.push_back(std::move(version));
}

void OntologyCache::Clear() {
  const std::lock_guard lock(mutex_);
  ontologies_.clear();
  versions_.clear();
  unfinished_ = nullptr;
}

std::shared_ptr<OntologyCompiler> OntologyCache::TakeUnfinished(const Hash128& content) {
  const std::lock_guard lock(mutex_);
  return unfinished_content_ == content ? std::move(unfinished_) : nullptr;
}

void OntologyCache::KeepUnfinished(const Hash128& content,
                                   std::shared_ptr<OntologyCompiler> compiler) {
  const std::lock_guard lock(mutex_);
  const bool has_better = unfinished_ != nullptr && unfinished_content_ == content &&
                          unfinished_->used_bytes() > compiler->used_bytes();
  if (has_better) return;
  unfinished_content_ = content;
  unfinished_ = std::move(compiler);
}

}  // namespace quadraft::sparql
