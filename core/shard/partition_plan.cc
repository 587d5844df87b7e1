#include "core/shard/partition_plan.h"

#include <openssl/sha.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "core/rdf/jsonld/json.h"

namespace quadraft {
namespace {

using nlohmann::json;
using PlanKind = PartitionPlan::Kind;

// A plan nests no deeper than this, and deeper input could exhaust the stack.
constexpr int kPlanDepthMax = 8;
constexpr size_t kPlanDigestBytes = 16;

StatusOr<uint32_t> NumberIn(const json& value, std::string_view field, uint32_t least,
                            uint32_t most) {
  if (!value.is_number_unsigned() || value.get<uint64_t>() < least || value.get<uint64_t>() > most)
    return InvalidArgument(field, ": expected a number from ", least, " to ", most);
  return value.get<uint32_t>();
}

StatusOr<std::vector<std::string>> IrisIn(const json& list, std::string_view field) {
  const auto is_iri = [](const json& item) {
    return item.is_string() && !item.get_ref<const std::string&>().starts_with('<');
  };
  if (!list.is_array() || list.empty() || !std::all_of(list.begin(), list.end(), is_iri))
    return InvalidArgument(field, ": expected a list of IRIs, as strings without angle brackets");
  return list.get<std::vector<std::string>>();
}

// Removes a field from an object. Returns null if there is none.
json TakeField(json* object, const char* name) {
  json value = std::move((*object)[name]);
  object->erase(name);
  return value;
}

Status ReadSplitters(const json& list, PartitionPlan* plan) {
  QR_ASSIGN_OR_RETURN(plan->splitters, IrisIn(list, "splitters"));
  if (plan->splitters.size() >= kShardBucketCount)
    return InvalidArgument("splitters: expected at most ", kShardBucketCount - 1);
  const auto wrong = std::ranges::adjacent_find(plan->splitters, std::greater_equal());
  if (wrong == plan->splitters.end()) return OkStatus();
  return InvalidArgument("splitters: \"", wrong[1], "\" is not above \"", wrong[0],
                         "\"; sort them by their bytes");
}

Status ReadPrefixes(const json& table, PartitionPlan* plan) {
  if (!table.is_object())
    return InvalidArgument("prefixes: expected an object with the buckets of each prefix");
  for (const auto& [prefix, buckets] : table.items()) {
    const std::string field = StrCat("prefixes: \"", prefix, "\"");
    if (const std::string_view cut = PrefixOfIri(prefix, plan->segments); cut != prefix)
      return InvalidArgument(field, " would match nothing; write \"", cut,
                             "\", or raise \"segments\"");
    if (!buckets.is_array() || buckets.size() != 2)
      return InvalidArgument(field, ": expected its first and its last bucket, like [0, 15]");
    QR_ASSIGN_OR_RETURN(const uint32_t first,
                        NumberIn(buckets[0], field, 0, kShardBucketCount - 1));
    QR_ASSIGN_OR_RETURN(const uint32_t last,
                        NumberIn(buckets[1], field, first, kShardBucketCount - 1));
    plan->prefixes[prefix] = {first, last + 1};
  }
  return OkStatus();
}

Status CheckFamilies(const PartitionPlan& plan) {
  uint32_t buckets = 0;
  size_t unnamed = 0;
  std::set<std::string_view> named;
  for (const PartitionPlan::Family& family : plan.families) {
    buckets += family.buckets;
    unnamed += family.predicates.empty() ? 1 : 0;
    for (const std::string& predicate : family.predicates) {
      if (!named.insert(predicate).second)
        return InvalidArgument("families: ", predicate, " is named twice");
    }
  }
  if (buckets != kShardBucketCount)
    return InvalidArgument("families: their buckets add up to ", buckets, ", and must be ",
                           kShardBucketCount);
  if (plan.kind == PlanKind::kPredicate && !named.empty())
    return InvalidArgument("families: only a hybrid partitioner names predicates");
  if (plan.kind == PlanKind::kHybrid && unnamed != 1)
    return InvalidArgument(
        "families: exactly one must have no \"predicates\", and takes all others");
  return OkStatus();
}

Status ReadFamilies(json list, PartitionPlan* plan) {
  const json size = list.is_array() ? json(list.size()) : list;
  QR_ASSIGN_OR_RETURN(const uint32_t count,
                      NumberIn(size, "the number of families", 2, PartitionPlan::kFamiliesMax));
  for (uint32_t i = 0; i < count; ++i) {
    PartitionPlan::Family& family = plan->families.emplace_back();
    const BucketRange even = EvenBucketRange(i, count);
    family.buckets = even.end - even.begin;
    if (!list.is_array()) continue;
    const std::string field = StrCat("family ", i + 1);
    json& item = list[i];
    if (!item.is_object()) return InvalidArgument(field, ": expected an object with \"buckets\"");
    QR_ASSIGN_OR_RETURN(family.buckets, NumberIn(TakeField(&item, "buckets"), field + ", buckets",
                                                 1, kShardBucketCount));
    if (const json named = TakeField(&item, "predicates"); !named.is_null()) {
      QR_ASSIGN_OR_RETURN(family.predicates, IrisIn(named, field + ", predicates"));
    }
    if (!item.empty())
      return InvalidArgument(field, " has the unknown field \"", item.begin().key(), "\"");
  }
  return CheckFamilies(*plan);
}

Status ReadSubjectTable(json* fields, PartitionPlan* plan) {
  QR_ASSIGN_OR_RETURN(const uint32_t groups,
                      NumberIn(TakeField(fields, "groups"), "groups", 2, SubjectTable::kGroupsMax));
  const json text = TakeField(fields, "table");
  std::string bytes;
  if (!text.is_string() || !absl::Base64Unescape(text.get_ref<const std::string&>(), &bytes))
    return InvalidArgument("table: expected Base64, as `quadraft partition plan` writes it");
  if (bytes.size() > PartitionPlan::kTableBytesMax)
    return InvalidArgument("table: it has ", bytes.size(), " bytes, and the limit is ",
                           PartitionPlan::kTableBytesMax, "; plan for fewer --subjects");
  StatusOr<SubjectTable> table = SubjectTable::Decode(groups, bytes);
  if (!table.ok())
    return InvalidArgument("table: ", Message(table.status()),
                           "; use the plan as `quadraft partition plan` has written it");
  plan->subjects = *std::move(table);
  return OkStatus();
}

// An IRI that an operator has added to a redacted plan would silently match nothing.
Status ReadRedacted(const json& flag, PartitionPlan* plan) {
  if (!flag.is_null() && !flag.is_boolean())
    return InvalidArgument("redacted: expected true or false");
  plan->redacted = flag == true;
  if (!plan->redacted) return OkStatus();
  const auto check = [](std::string_view key) {
    if (key.size() == 2 * kPlanDigestBytes && key.find_first_not_of("0123456789abcdef") == key.npos)
      return OkStatus();
    return InvalidArgument("a redacted plan has only digests: write \"", DigestOfPlanKey(key),
                           "\" for \"", key, "\"");
  };
  for (const auto& [prefix, buckets] : plan->prefixes) QR_RETURN_IF_ERROR(check(prefix));
  for (const PartitionPlan::Family& family : plan->families) {
    for (const std::string& predicate : family.predicates) QR_RETURN_IF_ERROR(check(predicate));
  }
  return OkStatus();
}

// A callback of the parser could do this too, but takes quadratic time for an array of objects.
void KeepLevels(int levels, json* value) {
  if (!value->is_structured()) return;
  if (levels == 1) value->clear();
  for (json& inner : *value) KeepLevels(levels - 1, &inner);
}

json JsonOfPlanText(std::string_view text) {
  uint64_t number = 0;
  const bool has_number = absl::SimpleAtoi(Absl(text.substr(text.find(':') + 1)), &number);
  if (text == "hash") return {{"by", "hash"}};
  if (text.starts_with("prefix:") && has_number) return {{"by", "prefix"}, {"segments", number}};
  if (text.starts_with("predicate:") && has_number)
    return {{"by", "predicate"}, {"families", number}};
  json fields = json::parse(text, nullptr, /*allow_exceptions=*/false);
  KeepLevels(kPlanDepthMax, &fields);
  return fields;
}

}  // namespace

std::string DigestOfPlanKey(std::string_view iri) {
  uint8_t digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const uint8_t*>(iri.data()), iri.size(), digest);
  return absl::BytesToHexString({reinterpret_cast<const char*>(digest), kPlanDigestBytes});
}

std::string_view PrefixOfIri(std::string_view iri, uint32_t segments) {
  size_t end = iri.find(':');
  if (end == std::string_view::npos) return iri;
  const bool has_host = iri.substr(end).starts_with("://");
  if (has_host) end += 2;
  for (uint32_t i = 0; i <= segments && end != std::string_view::npos; ++i)
    end = iri.find_first_of(has_host ? "/#?" : "/#?:", end + 1);
  return iri.substr(0, end);
}

StatusOr<PartitionPlan> ParsePartitionPlan(std::string_view text) {
  // The library cannot be interrupted, and the largest plan has far fewer values.
  const auto values =
      std::ranges::count_if(text, [](char c) { return c == ',' || c == '[' || c == '{'; });
  if (static_cast<size_t>(values) > rdf::jsonld::kJsonValuesMax)
    return InvalidArgument("expected a plan with at most ", rdf::jsonld::kJsonValuesMax, " values");
  json fields = JsonOfPlanText(text);
  // Only this second parser says where the syntax error is.
  if (fields.is_discarded() && text.find('{') != std::string_view::npos)
    QR_RETURN_IF_ERROR(rdf::jsonld::ParseJson(text).status());
  if (!fields.is_object())
    return InvalidArgument(
        "expected hash, prefix:SEGMENTS, predicate:FAMILIES, or a JSON object as `quadraft "
        "partition plan` writes it");
  const json by = TakeField(&fields, "by");
  const auto* const name =
      std::ranges::find(PartitionPlan::kKindNames, by.is_string() ? by.get<std::string>() : "");
  if (name == std::end(PartitionPlan::kKindNames))
    return InvalidArgument(
        "by: expected hash, prefix, range, locality, predicate, hybrid or subjects");
  PartitionPlan plan{.kind = static_cast<PlanKind>(name - std::begin(PartitionPlan::kKindNames))};
  if (plan.kind == PlanKind::kPrefix || plan.kind == PlanKind::kLocality) {
    QR_ASSIGN_OR_RETURN(plan.segments, NumberIn(TakeField(&fields, "segments"), "segments", 0,
                                                PartitionPlan::kSegmentsMax));
  }
  if (plan.kind == PlanKind::kRange)
    QR_RETURN_IF_ERROR(ReadSplitters(TakeField(&fields, "splitters"), &plan));
  if (plan.kind == PlanKind::kLocality)
    QR_RETURN_IF_ERROR(ReadPrefixes(TakeField(&fields, "prefixes"), &plan));
  if (plan.kind == PlanKind::kPredicate || plan.kind == PlanKind::kHybrid)
    QR_RETURN_IF_ERROR(ReadFamilies(TakeField(&fields, "families"), &plan));
  if (plan.kind == PlanKind::kLocality || plan.kind == PlanKind::kHybrid)
    QR_RETURN_IF_ERROR(ReadRedacted(TakeField(&fields, "redacted"), &plan));
  if (plan.kind == PlanKind::kSubjects) QR_RETURN_IF_ERROR(ReadSubjectTable(&fields, &plan));
  if (!fields.empty())
    return InvalidArgument("a ", *name, " partitioner has no field \"", fields.begin().key(), "\"");
  return plan;
}

std::string EncodePartitionPlan(const PartitionPlan& plan) {
  json fields = {{"by", plan.name()}};
  if (plan.kind == PlanKind::kPrefix || plan.kind == PlanKind::kLocality)
    fields["segments"] = plan.segments;
  if (plan.kind == PlanKind::kRange) fields["splitters"] = plan.splitters;
  if (plan.kind == PlanKind::kLocality) fields["prefixes"] = json::object();
  for (const auto& [prefix, buckets] : plan.prefixes)
    fields["prefixes"][prefix] = {buckets.begin, buckets.end - 1};
  for (const PartitionPlan::Family& family : plan.families) {
    json item = {{"buckets", family.buckets}};
    if (!family.predicates.empty()) item["predicates"] = family.predicates;
    fields["families"].push_back(std::move(item));
  }
  if (plan.kind == PlanKind::kSubjects) {
    fields["groups"] = plan.subjects.groups();
    fields["table"] = absl::Base64Escape(plan.subjects.Encode());
  }
  if (plan.redacted) fields["redacted"] = true;
  return fields.dump(-1, ' ', /*ensure_ascii=*/false, json::error_handler_t::replace);
}

}  // namespace quadraft
