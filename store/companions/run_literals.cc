#include "store/companions/run_literals.h"

#include <algorithm>
#include <functional>

#include "core/base/mutant.h"
#include "store/read/companion_request.h"

namespace quadraft::store {
namespace {

constexpr size_t kLookedUpLiteralsMax = 256;
constexpr size_t kLookedUpTextBytesMax = 1u << 20;

Status SeekObject(RunCursor& cursor, KeyPrefix target, uint64_t object) {
  target.push_back(object);
  return cursor.SeekTo(target);
}

}  // namespace

StatusOr<Predicates> PredicatesOf(const search::Indexer& indexer, const Dictionary& dictionary) {
  if (indexer.definition().predicates.empty()) return Predicates();
  std::vector<TermId> ids;
  for (const std::string& iri : indexer.definition().predicates) {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, dictionary.Find(rdf::Term::Iri(iri)));
    if (id) ids.push_back(*id);
  }
  return Predicates(std::move(ids));
}

RunLiterals::RunLiterals(const RecentRun& run, const Predicates& predicates, bool with_numbers)
    : with_numbers_(with_numbers) {
  AddSources(predicates, [&run](Permutation order, const KeyPrefix& prefix) {
    return RunCursor(run, order, prefix);
  });
}

RunLiterals::RunLiterals(const StoredRun& run, const KvSnapshot& snapshot, BlockCache* blocks,
                         const Predicates& predicates, bool with_numbers)
    : with_numbers_(with_numbers) {
  AddSources(predicates, [&](Permutation order, const KeyPrefix& prefix) {
    return RunCursor(run, snapshot, order, prefix, blocks);
  });
}

void RunLiterals::AddSources(
    const Predicates& predicates,
    absl::FunctionRef<RunCursor(Permutation, const KeyPrefix&)> cursor_of) {
  if (!predicates) return sources_.push_back({cursor_of(Permutation::kOspg, {}), {}});
  sources_.reserve(predicates->size());
  for (const TermId predicate : *predicates) {
    const KeyPrefix prefix = {predicate.value()};
    sources_.push_back({cursor_of(Permutation::kPosg, prefix), prefix});
  }
}

// Most objects have one row, so a step is tried before a seek.
Status RunLiterals::Advance(size_t source, uint64_t from) {
  auto& [cursor, prefix] = sources_[source];
  for (bool stepped = false; cursor.row() != nullptr;) {
    const TermId object(cursor.row()->ids[prefix.size()]);
    if (object.value() < from) {
      QR_RETURN_IF_ERROR(stepped ? SeekObject(cursor, prefix, from) : cursor.Next());
      stepped = true;
    } else if (IsIndexedId(object, with_numbers_)) {
      if (TagOf(object) == IdTag::kString && QR_MUTANT("inline-string-not-indexed")) break;
      queue_.emplace_back(object.value(), source);
      std::ranges::push_heap(queue_, std::greater());
      break;
    } else if (TagOf(object) < IdTag::kString) {
      from = MakeTermId(IdTag::kString, 0).value();
    } else {
      break;
    }
  }
  return OkStatus();
}

StatusOr<bool> RunLiterals::Read(TermId from, size_t count, std::vector<TermId>* out) {
  for (size_t source = 0; !started_ && source < sources_.size(); ++source) {
    QR_RETURN_IF_ERROR(SeekObject(sources_[source].cursor, sources_[source].prefix, from.value()));
    QR_RETURN_IF_ERROR(Advance(source, from.value()));
  }
  started_ = true;
  for (; count > 0 && !queue_.empty(); --count) {
    const uint64_t object = queue_.front().first;
    out->emplace_back(object);
    while (!queue_.empty() && queue_.front().first == object) {
      std::ranges::pop_heap(queue_, std::greater());
      const size_t source = queue_.back().second;
      queue_.pop_back();
      QR_RETURN_IF_ERROR(Advance(source, object + 1));
    }
  }
  return queue_.empty();
}

StatusOr<size_t> AnalyseLiterals(std::span<const TermId> literals, size_t bytes,
                                 const search::Indexer& indexer, const Dictionary& dictionary,
                                 LiteralPostingSink add) {
  EncodedTerms encoded;
  encoded.bytes_max = kLookedUpTextBytesMax;
  size_t done = 0, work = 0;
  while (done < literals.size()) {
    const size_t count = std::min(literals.size() - done, kLookedUpLiteralsMax);
    QR_RETURN_IF_ERROR(dictionary.LookupAll(literals.subspan(done, count), &encoded));
    for (const std::string_view term : encoded.terms) {
      rdf::TermView literal;
      QR_RETURN_IF_ERROR(rdf::DecodeTermView(term, &literal));
      const TermId id = literals[done++];
      indexer.AddPostings(literal, [&](std::string_view key, std::string_view payload) {
        work += BuilderBytesOf(payload.size());
        add(id, key, payload);
      });
      work += term.size();
      if (work >= bytes) return done;
    }
  }
  return done;
}

}  // namespace quadraft::store
