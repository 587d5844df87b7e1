#include "core/placement/directory.h"

#include <utility>

#include "core/base/bytes.h"

namespace quadraft::placement {
namespace {

constexpr std::string_view kShardRecords = "placement/shard/", kNodeRecords = "placement/node/",
                           kBalancerRecord = "placement/balancer";
constexpr std::string_view kTargetRecords = "placement/target/",
                           kGenerationRecord = "placement/generation";
constexpr uint64_t kFormat = 1;
constexpr auto kLastReason = static_cast<uint64_t>(Reason::kMerge);
constexpr uint64_t kSourcesMax = 2;

// Reads the fields of one record, and remembers whether any of them was missing or out of range.
class Fields {
 public:
  explicit Fields(std::string_view bytes) : rest_(bytes) { good_ &= Number() == kFormat; }

  uint64_t Number(uint64_t most = UINT64_MAX) {
    uint64_t number = 0;
    good_ = good_ && GetVarint(&rest_, &number) && number <= most;
    return good_ ? number : 0;
  }
  std::string Text() {
    std::string_view text;
    good_ = good_ && GetLengthPrefixed(&rest_, &text);
    return good_ ? std::string(text) : std::string();
  }
  std::vector<NodeId> Nodes() {
    std::vector<NodeId> nodes(Number(rest_.size()));
    for (NodeId& node : nodes) node = NodeId(Number());
    return nodes;
  }
  BucketRange Buckets() {
    const auto begin = static_cast<uint32_t>(Number(kShardBucketCount));
    return {begin, static_cast<uint32_t>(Number(kShardBucketCount))};
  }
  // The fields of cuts and a node's region end a record, and are absent until they are needed.
  bool more() const { return good_ && !rest_.empty(); }
  bool complete() const { return good_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool good_ = true;
};

void PutNumbers(std::string* out, std::initializer_list<uint64_t> numbers) {
  for (const uint64_t number : numbers) PutVarint(out, number);
}

void PutCutAndOrigin(std::string* out, const Cut& cut, const Origin& origin) {
  PutNumbers(out, {cut.id, cut.bucket, cut.lower.value(), cut.upper.value(),
                   static_cast<uint64_t>(cut.reason), cut.attempt, cut.thawing, cut.cancelled,
                   static_cast<uint64_t>(cut.begun_unix_s)});
  PutNumbers(out, {origin.cut, origin.attempt, static_cast<uint64_t>(origin.reason),
                   static_cast<uint64_t>(origin.unix_s), origin.sources.size()});
  for (const Origin::Source& source : origin.sources)
    PutNumbers(out, {source.group.value(), source.buckets.begin, source.buckets.end});
}

void GetCutAndOrigin(Fields& in, ShardRow* row) {
  const Cut cut{.id = in.Number(),
                .bucket = static_cast<uint32_t>(in.Number(kShardBucketCount)),
                .lower = ShardId(in.Number()),
                .upper = ShardId(in.Number()),
                .reason = static_cast<Reason>(in.Number(kLastReason)),
                .attempt = in.Number(),
                .thawing = in.Number(1) != 0,
                .cancelled = in.Number(1) != 0,
                .begun_unix_s = static_cast<int64_t>(in.Number())};
  if (cut.id != 0) row->cut = cut;
  Origin origin{.cut = in.Number(),
                .attempt = in.Number(),
                .reason = static_cast<Reason>(in.Number(kLastReason)),
                .unix_s = static_cast<int64_t>(in.Number())};
  origin.sources.resize(in.Number(kSourcesMax));
  for (Origin::Source& source : origin.sources) source = {GroupId(in.Number()), in.Buckets()};
  if (origin.cut != 0) row->origin = std::move(origin);
}

std::string EncodeShard(const ShardRow& row) {
  std::string out;
  PutNumbers(&out, {kFormat, row.id.value(), row.group.value(), row.buckets.begin, row.buckets.end,
                    row.epoch, row.configuration_index.value()});
  for (const std::vector<NodeId>* nodes : {&row.voters, &row.learners}) {
    PutVarint(&out, nodes->size());
    for (const NodeId node : *nodes) PutVarint(&out, node.value());
  }
  const Move move = row.move.value_or(Move());
  PutNumbers(&out, {move.id, move.from.value(), move.to.value(), static_cast<uint64_t>(move.reason),
                    move.cancelled, static_cast<uint64_t>(move.begun_unix_s)});
  const bool filled = row.filled_at != LogIndex();
  if (row.cut || row.origin || filled)
    PutCutAndOrigin(&out, row.cut.value_or(Cut()), row.origin.value_or(Origin()));
  if (filled) PutVarint(&out, row.filled_at.value());
  return out;
}

ShardRow DecodeShard(Fields& in) {
  ShardRow row;
  row.id = ShardId(in.Number());
  row.group = GroupId(in.Number());
  row.buckets = in.Buckets();
  row.epoch = in.Number();
  row.configuration_index = LogIndex(in.Number());
  row.voters = in.Nodes();
  row.learners = in.Nodes();
  const Move move{.id = in.Number(),
                  .from = NodeId(in.Number()),
                  .to = NodeId(in.Number()),
                  .reason = static_cast<Reason>(in.Number(kLastReason)),
                  .cancelled = in.Number(1) != 0,
                  .begun_unix_s = static_cast<int64_t>(in.Number())};
  if (move.id != 0) row.move = move;
  if (in.more()) GetCutAndOrigin(in, &row);
  if (in.more()) row.filled_at = LogIndex(in.Number());
  return row;
}

std::string EncodeNode(NodeId node, const NodeRow& row) {
  std::string out;
  PutNumbers(&out, {kFormat, node.value(), row.locality.weight, row.decommissioning});
  PutLengthPrefixed(&out, row.locality.zone);
  PutLengthPrefixed(&out, row.locality.rack);
  if (!row.locality.region.empty()) PutLengthPrefixed(&out, row.locality.region);
  return out;
}

void DecodeNode(Fields& in, Directory* directory) {
  NodeRow& row = directory->nodes[NodeId(in.Number())];
  row.locality.weight = static_cast<uint32_t>(in.Number(UINT32_MAX));
  row.decommissioning = in.Number(1) != 0;
  row.locality.zone = in.Text();
  row.locality.rack = in.Text();
  if (in.more()) row.locality.region = in.Text();
}

std::string EncodeBalancer(const Directory& directory) {
  std::string out;
  PutNumbers(&out, {kFormat, directory.next_move, directory.paused.size()});
  for (const Reason reason : directory.paused) PutVarint(&out, static_cast<uint64_t>(reason));
  if (directory.next_shard != 0) PutVarint(&out, directory.next_shard);
  return out;
}

void DecodeBalancer(Fields& in, Directory* directory) {
  directory->next_move = in.Number();
  for (uint64_t left = in.Number(kLastReason + 1); left > 0; --left)
    directory->paused.insert(static_cast<Reason>(in.Number(kLastReason)));
  if (in.more()) directory->next_shard = in.Number();
}

std::string EncodeGeneration(const Directory& directory) {
  std::string out;
  PutNumbers(&out, {kFormat, directory.generation, directory.generation_after.value(),
                    directory.next_group});
  const Repartition change = directory.repartition.value_or(Repartition());
  PutNumbers(&out, {change.id, change.base.has_value(), change.base.value_or(Timestamp()).value(),
                    change.attempt, change.thawing, change.cancelled,
                    static_cast<uint64_t>(change.begun_unix_s)});
  PutLengthPrefixed(&out, change.error);
  const EndedRepartition last = directory.last_repartition.value_or(EndedRepartition());
  PutNumbers(&out, {last.id, last.done, static_cast<uint64_t>(last.begun_unix_s),
                    static_cast<uint64_t>(last.ended_unix_s)});
  PutLengthPrefixed(&out, last.error);
  return out;
}

void DecodeGeneration(Fields& in, Directory* directory) {
  directory->generation = in.Number();
  directory->generation_after = Timestamp(in.Number());
  directory->next_group = in.Number();
  Repartition change{.id = in.Number()};
  const bool has_base = in.Number(1) != 0;
  if (const Timestamp base(in.Number()); has_base) change.base = base;
  change.attempt = in.Number();
  change.thawing = in.Number(1) != 0;
  change.cancelled = in.Number(1) != 0;
  change.begun_unix_s = static_cast<int64_t>(in.Number());
  change.error = in.Text();
  if (change.id != 0) directory->repartition = std::move(change);
  EndedRepartition last{.id = in.Number(),
                        .done = in.Number(1) != 0,
                        .begun_unix_s = static_cast<int64_t>(in.Number()),
                        .ended_unix_s = static_cast<int64_t>(in.Number())};
  last.error = in.Text();
  if (last.id != 0) directory->last_repartition = std::move(last);
}

Status CheckRanges(const std::vector<ShardRow>& shards) {
  uint32_t next = 0;
  for (const ShardRow& row : shards) {
    if (row.buckets.begin != next || row.buckets.end <= next) break;
    next = row.buckets.end;
    if (next == kShardBucketCount && &row == &shards.back()) return OkStatus();
  }
  if (shards.empty()) return OkStatus();
  return DataLoss("the directory has no single shard for bucket ", next);
}

}  // namespace

ShardId Directory::NextShard() const {
  uint64_t next = next_shard;
  for (const ShardRow& row : shards) next = std::max(next, row.id.value() + 1);
  return ShardId(next);
}

GroupId Directory::NextGroup() const {
  uint64_t next = next_group;
  for (const ShardRow& row : shards) next = std::max(next, row.group.value() + 1);
  return GroupId(next);
}

bool Directory::IsEmptied(NodeId node) const {
  const auto row = nodes.find(node);
  const auto needs = [node](const ShardRow& shard) { return shard.NeedsReplicaOn(node); };
  return row != nodes.end() && row->second.decommissioning && std::ranges::none_of(shards, needs) &&
         std::ranges::none_of(Targets(), needs);
}

StatusOr<Directory> ReadDirectory(const txn::RecordTable& records) {
  Directory directory;
  std::vector<ShardRow> targets;
  const txn::RecordTable::Records& all = records.records();
  for (auto it = all.lower_bound(kRecordPrefix);
       it != all.end() && it->first.starts_with(kRecordPrefix); ++it) {
    Fields in(it->second);
    if (it->first.starts_with(kShardRecords)) {
      directory.shards.push_back(DecodeShard(in));
    } else if (it->first.starts_with(kNodeRecords)) {
      DecodeNode(in, &directory);
    } else if (it->first == kBalancerRecord) {
      DecodeBalancer(in, &directory);
    } else if (it->first.starts_with(kTargetRecords)) {
      targets.push_back(DecodeShard(in));
    } else if (it->first == kGenerationRecord) {
      DecodeGeneration(in, &directory);
    } else {
      continue;
    }
    if (!in.complete()) return DataLoss("the directory's record ", it->first, " is malformed");
  }
  std::sort(directory.shards.begin(), directory.shards.end(),
            [](const ShardRow& a, const ShardRow& b) { return a.buckets < b.buckets; });
  QR_RETURN_IF_ERROR(CheckRanges(directory.shards));
  std::ranges::sort(targets, {}, &ShardRow::buckets);
  QR_RETURN_IF_ERROR(CheckRanges(targets));
  if (targets.empty() == directory.repartition.has_value())
    return DataLoss("the directory's change of the partitioner does not fit its new shards");
  if (directory.repartition) directory.repartition->targets = std::move(targets);
  return directory;
}

std::vector<txn::RecordChange> ChangesTo(const Directory& wanted, const txn::RecordTable& records) {
  std::map<std::string, std::optional<std::string>> values;
  const txn::RecordTable::Records& all = records.records();
  for (const std::string_view prefix : {kShardRecords, kNodeRecords, kTargetRecords}) {
    for (auto it = all.lower_bound(prefix); it != all.end() && it->first.starts_with(prefix); ++it)
      values[it->first] = std::nullopt;
  }
  for (const ShardRow& row : wanted.shards)
    values[StrCat(kShardRecords, row.id)] = EncodeShard(row);
  for (const auto& [node, row] : wanted.nodes)
    values[StrCat(kNodeRecords, node)] = EncodeNode(node, row);
  values[std::string(kBalancerRecord)] = EncodeBalancer(wanted);
  for (const ShardRow& row : wanted.Targets())
    values[StrCat(kTargetRecords, row.id)] = EncodeShard(row);
  if (wanted.next_group != 0) values[std::string(kGenerationRecord)] = EncodeGeneration(wanted);

  std::vector<txn::RecordChange> changes;
  for (auto& [name, value] : values) {
    const std::string* const now = records.Find(name);
    if (now != nullptr && value == *now) continue;
    changes.push_back({name, std::move(value), records.FingerprintOf(name)});
  }
  return changes;
}

}  // namespace quadraft::placement
