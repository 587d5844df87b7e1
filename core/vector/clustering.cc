#include "core/vector/clustering.h"

#include <limits>

#include "core/base/hash.h"
#include "core/vector/code.h"
#include "core/vector/dot_products.h"

namespace quadraft::vectors {
namespace {

constexpr size_t kSamplesPerCentroid = 64;
constexpr size_t kTrainingRounds = 4;
// Assigning so many vectors takes about a millisecond at most.
constexpr size_t kVectorsBetweenInterruptions = 16;

struct Member {
  TermId id;
  const char* payload;
};

// Returns the postings of literals, each once, in the order of their ids.
std::vector<Member> DistinctMembers(const search::PostingTable& postings) {
  std::vector<Member> members;
  members.reserve(postings.postings());
  for (size_t number = 0; number < postings.key_count(); ++number) {
    const search::PostingList list = postings.ListAt(number);
    if (list.key == kCentroidsKey) continue;
    for (size_t i = 0; i < list.ids.size(); ++i) members.push_back({list.ids[i], list.payload(i)});
  }
  std::ranges::sort(members, {}, &Member::id);
  members.erase(std::ranges::unique(members, {}, &Member::id).begin(), members.end());
  return members;
}

// Picks one member from each of `count` equal stretches. A hash of the stretch's number stands in
// for a random draw, so that data with a period does not bias the sample.
std::vector<Member> SampleOf(std::span<const Member> members, size_t count) {
  count = std::min(count, members.size());
  std::vector<Member> sample;
  sample.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    const size_t begin = i * members.size() / count, end = (i + 1) * members.size() / count;
    sample.push_back(members[begin + Fingerprint64(StrCat(i)) % (end - begin)]);
  }
  return sample;
}

// Under the cosine only directions count. Under the other metrics the nearest centroid is that at
// the least distance, because the largest dot product would favour long centroids.
class Centroids {
 public:
  Centroids(const search::IndexDefinition& definition, std::span<const Member> seeds)
      : dimensions_(definition.dimensions),
        by_direction_(definition.metric == search::Metric::kCosine),
        wide_(dimensions_),
        products_(seeds.size()) {
    for (const Member& seed : seeds) payloads_.append(seed.payload, PayloadBytes(dimensions_));
    Prepare();
  }
  Centroids(const Centroids&) = delete;
  Centroids& operator=(const Centroids&) = delete;

  size_t size() const { return products_.size(); }
  const char* payload(size_t i) const { return payloads_.data() + i * PayloadBytes(dimensions_); }

  // Returns the members of each centroid, in the order in which they came.
  StatusOr<std::vector<std::vector<Member>>> Assign(std::span<const Member> members,
                                                    absl::FunctionRef<Status()> interrupted) {
    std::vector<std::vector<Member>> lists(size());
    for (size_t i = 0; i < members.size(); ++i) {
      if (i % kVectorsBetweenInterruptions == 0) QR_RETURN_IF_ERROR(interrupted());
      lists[Nearest(CodeOf(members[i].payload))].push_back(members[i]);
    }
    return lists;
  }

  // Moves each centroid to the mean of its members. One without members stays.
  Status MoveTo(const std::vector<std::vector<Member>>& lists,
                absl::FunctionRef<Status()> interrupted) {
    std::string moved;
    for (size_t i = 0; i < size(); ++i) {
      QR_RETURN_IF_ERROR(interrupted());
      if (lists[i].empty()) {
        moved.append(payload(i), PayloadBytes(dimensions_));
      } else {
        AppendPayload(MeanOf(lists[i]), &moved);
      }
    }
    payloads_ = std::move(moved);
    Prepare();
    return OkStatus();
  }

 private:
  // Returns the factor that turns a code into its vector, or into its direction.
  double ScaleOf(const char* code) const {
    const CodeHeader header = HeaderOfCode(code);
    return (by_direction_ ? 1 : header.norm) * header.inverse_code_norm;
  }

  void Prepare() {
    codes_.clear();
    scales_.clear();
    half_squares_.clear();
    for (size_t i = 0; i < size(); ++i) {
      codes_.push_back(CodeOf(payload(i)));
      scales_.push_back(ScaleOf(codes_[i]));
      const double norm = by_direction_ ? 0 : HeaderOfCode(codes_[i]).norm;
      half_squares_.push_back(norm * norm / 2);
    }
  }

  // The centroid c that is nearest to x has the largest x.c - c.c / 2.
  size_t Nearest(const char* code) {
    const auto* const bytes = reinterpret_cast<const int8_t*>(code);
    std::copy_n(bytes, dimensions_, wide_.begin());
    DotProducts(wide_, codes_, products_.data());
    const double scale = ScaleOf(code);
    size_t nearest = 0;
    double best = -std::numeric_limits<double>::infinity();
    for (size_t i = 0; i < size(); ++i) {
      const double closeness = products_[i] * scale * scales_[i] - half_squares_[i];
      if (closeness <= best) continue;
      best = closeness;
      nearest = i;
    }
    return nearest;
  }

  std::vector<float> MeanOf(std::span<const Member> members) const {
    std::vector<double> sums(dimensions_);
    for (const Member& member : members) {
      const char* const code = CodeOf(member.payload);
      const double weight = ScaleOf(code) / static_cast<double>(members.size());
      for (size_t i = 0; i < dimensions_; ++i) sums[i] += weight * static_cast<int8_t>(code[i]);
    }
    constexpr double kLargest = std::numeric_limits<float>::max();
    std::vector<float> mean(dimensions_);
    for (size_t i = 0; i < dimensions_; ++i)
      mean[i] = static_cast<float>(std::clamp(sums[i], -kLargest, kLargest));
    return mean;
  }

  const size_t dimensions_;
  const bool by_direction_;
  std::string payloads_;
  // Prepare derives these three from the payloads.
  std::vector<const char*> codes_;
  std::vector<double> scales_, half_squares_;
  // Nearest uses these two as buffers.
  std::vector<int16_t> wide_;
  std::vector<int32_t> products_;
};

StatusOr<std::unique_ptr<Centroids>> Train(const search::IndexDefinition& definition,
                                           std::span<const Member> members,
                                           absl::FunctionRef<Status()> interrupted) {
  const size_t count =
      std::min(kCentroidsMax, static_cast<size_t>(std::sqrt(static_cast<double>(members.size()))));
  const std::vector<Member> sample = SampleOf(members, count * kSamplesPerCentroid);
  auto centroids = std::make_unique<Centroids>(definition, SampleOf(sample, count));
  for (size_t round = 0; round < kTrainingRounds; ++round) {
    QR_ASSIGN_OR_RETURN(const auto lists, centroids->Assign(sample, interrupted));
    QR_RETURN_IF_ERROR(centroids->MoveTo(lists, interrupted));
  }
  return centroids;
}

}  // namespace

StatusOr<std::unique_ptr<search::PostingTable>> GroupByCentroids(
    const search::IndexDefinition& definition, const search::PostingTable& postings,
    absl::FunctionRef<Status()> interrupted) {
  const size_t payload_bytes = PayloadBytes(definition.dimensions);
  auto table = std::make_unique<search::PostingTable>(payload_bytes);
  const auto append = [&](std::string_view key, std::span<const Member> list) {
    for (const Member& one : list) table->Append({key, {&one.id, 1}, one.payload, payload_bytes});
  };
  const std::vector<Member> all = DistinctMembers(postings);
  std::vector<Member> grouped, zeros;
  for (const Member& member : all)
    (HeaderOfCode(CodeOf(member.payload)).norm > 0 ? grouped : zeros).push_back(member);
  if (grouped.size() < kGroupedVectorsMin) {
    append(kUngroupedKey, all);
    return table;
  }

  QR_ASSIGN_OR_RETURN(const auto centroids, Train(definition, grouped, interrupted));
  QR_ASSIGN_OR_RETURN(const auto lists, centroids->Assign(grouped, interrupted));
  std::vector<Member> used;
  for (size_t i = 0; i < lists.size(); ++i) {
    if (!lists[i].empty()) used.push_back({TermId(i + 1), centroids->payload(i)});
  }
  append(kCentroidsKey, used);
  append(kUngroupedKey, zeros);
  for (size_t i = 0; i < lists.size(); ++i) {
    QR_RETURN_IF_ERROR(interrupted());
    append(KeyOfList(i + 1), lists[i]);
  }
  return table;
}

}  // namespace quadraft::vectors
