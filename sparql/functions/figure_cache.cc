#include "sparql/functions/figure_cache.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/geo/literal.h"
#include "sparql/functions/geo_budget.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql {

FigureCache& FigureCache::Of(EvaluationEnvironment& env) {
  std::unique_ptr<FunctionCache>& cache = env.figure_cache();
  if (cache == nullptr) cache = std::make_unique<FigureCache>(&env);
  return static_cast<FigureCache&>(*cache);
}

FigureCache::FigureCache(EvaluationEnvironment* env)
    : env_(env),
      charge_(&env->context()),
      kept_charge_(&env->context()),
      kept_([this](size_t bytes) {
        return env_->context().HasRoomFor(bytes) && kept_charge_.Add(bytes).ok();
      }) {}

geo::Figure* FigureCache::Find(const Value& value) {
  if (value.kind != ValueKind::kOther) return nullptr;
  const std::optional<geo::Format> format = geo::FormatOfDatatype(value.extra);
  if (!format) return nullptr;
  if (geo::Figure* const kept = kept_.Find(value.id)) return kept;
  Slot* slot = std::ranges::find_if(slots_, [&](const Slot& kept) {
    return kept.last_use != 0 && kept.id == value.id &&
           (value.id != kNoTerm || (kept.format == *format && kept.text == value.text));
  });
  if (slot == slots_.end()) {
    slot = std::ranges::min_element(slots_, {}, &Slot::last_use);
    if (Status filled = Fill(slot, value, *format); !filled.ok()) {
      Free(slot);
      env_->Fail(std::move(filled));
      return nullptr;
    }
  }
  slot->last_use = ++uses_;
  return slot->figure.get();
}

void FigureCache::Free(Slot* slot) {
  slot->last_use = 0;
  slot->bytes = 0;
  std::string().swap(slot->text);
  if (slot->figure != nullptr && slot->id != kNoTerm)
    kept_.Offer(slot->id, std::move(slot->figure));
  slot->figure.reset();
}

Status FigureCache::Fill(Slot* slot, const Value& value, geo::Format format) {
  Free(slot);
  GeoBudget budget(&env_->context());
  StatusOr<geo::Geometry> geometry = geo::ParseLiteral(value.text, format);
  if (geometry.ok()) {
    slot->figure = std::make_unique<geo::Figure>(*std::move(geometry));
  } else if (!absl::IsInvalidArgument(geometry.status())) {
    return budget.Explain(geometry.status());
  }
  slot->id = value.id;
  slot->format = format;
  if (value.id == kNoTerm) slot->text = value.text;
  size_t bytes = 0;
  for (Slot& kept : slots_) {
    kept.bytes = kept.text.size() + (kept.figure ? kept.figure->bytes() : 0);
    bytes += kept.bytes;
  }
  for (Slot& other : slots_) {
    if (bytes <= kKeptBytesMax) break;
    if (&other == slot || other.last_use == uses_) continue;
    bytes -= other.bytes;
    Free(&other);
  }
  return charge_.Set(bytes);
}

Value GeoError(EvaluationEnvironment& env, const Status& status) {
  return absl::IsInvalidArgument(status) ? Value::Error() : env.Fail(AsOwnLimit(status));
}

Value ValueOfGeometry(EvaluationEnvironment& env, const geo::Geometry& geometry) {
  const StatusOr<std::string> text = geo::WriteLiteral(geometry);
  if (!text.ok()) return GeoError(env, text.status());
  return ValueFromTerm(rdf::Term::Literal(*text, geo::DatatypeOf(geometry.notation.format)));
}

}  // namespace quadraft::sparql
