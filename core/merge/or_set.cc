#include "core/merge/or_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/mutant.h"
#include "core/merge/limits.h"

namespace quadraft::merge {
namespace {

template <typename T>
std::vector<T> Without(const std::vector<T>& all, const std::vector<T>& others) {
  std::vector<T> rest;
  std::ranges::set_difference(all, others, std::back_inserter(rest));
  return rest;
}

// Both lists are sorted.
txn::WriteSet WritesBetween(const Definition& definition, const std::vector<Dot>& before,
                            const std::vector<Dot>& after) {
  const std::vector<rdf::Quad> shown_before = ShownBy(before, definition);
  const std::vector<rdf::Quad> shown_after = ShownBy(after, definition);
  txn::WriteSet writes{Without(shown_before, shown_after), Without(shown_after, shown_before)};
  for (const Dot& dot : Without(before, after))
    writes.deletes.push_back(QuadOf(dot, definition.dot_family));
  for (const Dot& dot : Without(after, before))
    writes.inserts.push_back(QuadOf(dot, definition.dot_family));
  return writes;
}

bool Has(const std::vector<rdf::Term>& sorted, const rdf::Term& term) {
  return std::ranges::binary_search(sorted, term);
}

// Remembers the leaf of the last subject, because sorted dots repeat it.
class Leaves {
 public:
  uint32_t Of(const Dot& dot) {
    if (subject_ == nullptr || *subject_ != dot.subject) leaf_ = LeafOf(dot.subject);
    subject_ = &dot.subject;
    return leaf_;
  }

 private:
  const rdf::Term* subject_ = nullptr;
  uint32_t leaf_ = 0;
};

// Plants the bug last-by-arrival, in which an arriving value replaces the one that shows.
void ShowArrivals(const Definition& definition, const std::vector<Dot>& added,
                  const std::vector<Dot>& after, txn::WriteSet* writes) {
  for (const Dot& dot : added) {
    if (definition.policies.Of(dot.predicate) != Policy::kLast) continue;
    for (const Dot& other : after) {
      if (other.subject != dot.subject || other.predicate != dot.predicate) continue;
      const rdf::Quad quad{other.subject, other.predicate, other.object, definition.graph};
      std::erase(writes->inserts, quad);
      writes->deletes.push_back(quad);
    }
    writes->inserts.push_back({dot.subject, dot.predicate, dot.object, definition.graph});
  }
}

}  // namespace

StatusOr<LocalWrite> LocalWrite::Make(const Definition& definition, txn::WriteSet writes) {
  std::vector<std::pair<rdf::Quad*, bool>> all;
  all.reserve(writes.deletes.size() + writes.inserts.size());
  for (rdf::Quad& quad : writes.deletes) all.emplace_back(&quad, false);
  for (rdf::Quad& quad : writes.inserts) all.emplace_back(&quad, true);
  std::ranges::sort(all, [](const auto& a, const auto& b) { return *a.first < *b.first; });
  LocalWrite write(definition);
  std::vector<Property>& properties = write.properties_;
  for (const auto& [quad, inserted] : all) {
    if (properties.empty() || properties.back().predicate != quad->predicate ||
        properties.back().subject != quad->subject) {
      const Policy policy = definition.policies.Of(quad->predicate);
      properties.push_back({std::move(quad->subject), std::move(quad->predicate), policy});
    }
    std::vector<rdf::Term>& objects =
        inserted ? properties.back().inserted : properties.back().deleted;
    if (objects.empty() || objects.back() != quad->object)
      objects.push_back(std::move(quad->object));
  }
  for (const Property& property : properties) QR_RETURN_IF_ERROR(Check(property));
  return write;
}

Status LocalWrite::Check(const Property& property) {
  if (property.policy == Policy::kAll || property.inserted.empty()) return OkStatus();
  const bool sums = property.policy == Policy::kSum;
  if (property.inserted.size() > 1) {
    return InvalidArgument("nothing was done: the update gives ", property.subject.value, " ",
                           property.inserted.size(), " values of <", property.predicate.value,
                           ">, whose policy `", sums ? "sum" : "last",
                           "` allows one; insert only one");
  }
  if (!sums || SummandOf(property.inserted.front())) return OkStatus();
  return InvalidArgument("nothing was done: <", property.predicate.value,
                         "> has the policy `sum`, so its value for ", property.subject.value,
                         " must be an xsd:integer of at most ", kSumDigitsMax,
                         " digits; count fractions in a smaller unit, such as cents");
}

std::vector<txn::ReadPattern> LocalWrite::Reads() const {
  std::vector<txn::ReadPattern> reads;
  for (const Property& property : properties_) {
    txn::ReadPattern read{property.subject, property.predicate, std::nullopt,
                          definition_->dot_family};
    if (property.policy != Policy::kAll) {
      reads.push_back(std::move(read));
      continue;
    }
    std::vector<rdf::Term> objects;
    std::ranges::set_union(property.deleted, property.inserted, std::back_inserter(objects));
    for (rdf::Term& object : objects) reads.emplace_back(read).object = std::move(object);
  }
  return reads;
}

void LocalWrite::ChangeAll(const Property& property, std::span<const Dot> before,
                           const Writer& writer, std::vector<Dot>* after) {
  for (const Dot& dot : before) {
    if (!Has(property.deleted, dot.object) && !Has(property.inserted, dot.object))
      after->push_back(dot);
  }
  for (const rdf::Term& object : property.inserted) {
    if (QR_MUTANT("reinsert-keeps-dot")) {
      const auto old = std::ranges::find(before, object, &Dot::object);
      if (old != before.end()) {
        after->push_back(*old);
        continue;
      }
    }
    after->push_back({property.subject, property.predicate, object, writer.site, writer.at});
  }
}

void LocalWrite::ChangeLast(const Property& property, std::span<const Dot> before,
                            const Writer& writer, std::vector<Dot>* after) const {
  if (!property.inserted.empty()) {
    after->push_back({property.subject, property.predicate, property.inserted.front(), writer.site,
                      writer.at, writer.wall_us});
    return;
  }
  if (before.empty() || Has(property.deleted, ShownBy(before, *definition_).front().object)) return;
  for (const Dot& dot : before) {
    if (!writer.erases || !Has(property.deleted, dot.object)) after->push_back(dot);
  }
}

Status LocalWrite::ChangeSum(const Property& property, std::span<const Dot> before,
                             const Writer& writer, std::vector<Dot>* after) {
  if (writer.erases) return OkStatus();
  const absl::int128 shown = SumOf(before);
  absl::int128 wanted = Has(property.deleted, IntegerTerm(shown)) ? 0 : shown;
  if (!property.inserted.empty()) wanted = SummandOf(property.inserted.front()).value_or(0);
  absl::int128 share = wanted;
  for (const Dot& dot : before) {
    const bool replaced = dot.site == writer.site || QR_MUTANT("sum-drops-other-sites");
    if (wanted != shown && replaced) continue;
    after->push_back(dot);
    share -= SumOf({&dot, 1});
  }
  if (share == 0) return OkStatus();
  after->push_back(
      {property.subject, property.predicate, IntegerTerm(share), writer.site, writer.at});
  if (SummandOf(after->back().object)) return OkStatus();
  return InvalidArgument("nothing was done: this site's share of <", property.predicate.value,
                         "> for ", property.subject.value, " would have more than ", kSumDigitsMax,
                         " digits");
}

StatusOr<txn::WriteSet> LocalWrite::Apply(std::vector<Dot> present, const Writer& writer) const {
  std::ranges::sort(present);
  std::vector<Dot> after;
  std::span<const Dot> rest = present;
  for (const Property& property : properties_) {
    std::span<const Dot> before;
    if (!rest.empty() && rest.front().predicate == property.predicate &&
        rest.front().subject == property.subject)
      before = TakeProperty(&rest);
    if (property.policy == Policy::kAll) ChangeAll(property, before, writer, &after);
    if (property.policy == Policy::kLast) ChangeLast(property, before, writer, &after);
    if (property.policy == Policy::kSum)
      QR_RETURN_IF_ERROR(ChangeSum(property, before, writer, &after));
  }
  if (!rest.empty()) return Internal("a write to a mergeable graph has read dots of other triples");
  std::ranges::sort(after);
  return WritesBetween(*definition_, present, after);
}

Status CheckSent(const Definition& definition, std::span<const rdf::Term> subjects,
                 std::span<const Dot> dots, const VersionVector& vector) {
  Leaves leaves;
  for (const Dot& dot : dots) {
    if (!std::ranges::binary_search(subjects, dot.subject))
      return InvalidArgument("a dot has a subject that the round does not list");
    if (!vector.Covers(leaves.Of(dot), dot) && !QR_MUTANT("vector-entry-dropped"))
      return InvalidArgument("the sender's version vector does not cover one of its dots");
    const Policy policy = definition.policies.Of(dot.predicate);
    if ((policy == Policy::kLast) != (dot.wall_us != 0) ||
        (policy == Policy::kSum && !SummandOf(dot.object)))
      return InvalidArgument("a dot does not fit the policy of <", dot.predicate.value, ">");
  }
  return OkStatus();
}

txn::WriteSet Join(const Definition& definition, SiteName own, Copy receiver, const Copy& sender) {
  std::ranges::sort(receiver.dots);
  std::vector<Dot> kept, added, after;
  Leaves leaves;
  for (const Dot& dot : receiver.dots) {
    if (std::ranges::binary_search(sender.dots, dot) || !sender.vector.Covers(leaves.Of(dot), dot))
      kept.push_back(dot);
  }
  for (const Dot& dot : sender.dots) {
    if (dot.site != own && !receiver.vector.Covers(leaves.Of(dot), dot)) added.push_back(dot);
  }
  std::ranges::set_union(kept, added, std::back_inserter(after));
  txn::WriteSet writes = WritesBetween(definition, receiver.dots, after);
  if (QR_MUTANT("last-by-arrival")) ShowArrivals(definition, added, after, &writes);
  return writes;
}

}  // namespace quadraft::merge
