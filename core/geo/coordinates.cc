#include "core/geo/coordinates.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/strings.h"
#include "core/geo/candidates.h"
#include "core/geo/cells.h"

namespace quadraft::geo {
namespace {

// Some datasets count longitudes from 0 to 360.
constexpr double kDegreesMax = 360;
// One key spans 1.2 km of a meridian.
constexpr double kKeysPerDegree = UINT16_MAX / (2 * kDegreesMax);
// A double that is written without an exponent may have so many characters.
constexpr size_t kCoordinateBytesMax = 64;

std::string KeyOfDegrees(double degrees) {
  const auto step = static_cast<uint16_t>(
      (std::clamp(degrees, -kDegreesMax, kDegreesMax) + kDegreesMax) * kKeysPerDegree);
  return std::string(kCoordinateKey) + static_cast<char>(step >> 8) + static_cast<char>(step);
}

// Returns true for texts such as "47,37" and "47°22'N".
bool IsMiswrittenCoordinate(std::string_view text) {
  return text.find_first_not_of("0123456789 .,+-'\"NSEW°′″") == std::string_view::npos &&
         text.find_first_of("0123456789") != std::string_view::npos &&
         text.find_first_of(",NSEW°") != std::string_view::npos;
}

class CoordinateSearch final : public search::Search {
 public:
  // Each band has its least and its greatest value.
  CoordinateSearch(const search::Indexer& indexer, std::vector<std::pair<double, double>> bands)
      : indexer_(indexer), bands_(std::move(bands)) {}

  StatusOr<std::vector<search::Hit>> Find(search::Corpus& corpus, std::span<const uint64_t>,
                                          std::optional<uint64_t>) override {
    QR_ASSIGN_OR_RETURN(const search::Companions companions,
                        corpus.CompanionsOf(indexer_, [this](auto key, auto payload) {
                          return Proposes(key, payload.data());
                        }));
    std::vector<TermId> literals;
    const auto visit = [&](const search::PostingList& list) -> Status {
      for (size_t i = 0; i < list.ids.size(); ++i) {
        if (Proposes(list.key, list.payload(i))) literals.push_back(list.ids[i]);
      }
      QR_RETURN_IF_ERROR(corpus.CountWork(list.ids.size() * list.payload_bytes));
      return corpus.Hold(literals.size() * 2 * sizeof(search::Hit));
    };
    std::vector<search::KeyRange> ranges = {search::KeyRange::Only(kMiswrittenKey)};
    for (const auto& [low, high] : bands_)
      ranges.push_back({KeyOfDegrees(low), KeyOfDegrees(high) + '\0'});
    for (const auto& companion : companions) {
      for (const search::KeyRange& range : ranges)
        QR_RETURN_IF_ERROR(companion->Visit(range, visit));
    }
    SortDistinct(&literals);
    std::vector<search::Hit> hits;
    hits.reserve(literals.size());
    for (const TermId literal : literals) hits.push_back({literal});
    return hits;
  }

 private:
  bool Proposes(std::string_view key, const char* payload) const {
    if (!key.starts_with(kCoordinateKey)) return key == kMiswrittenKey;
    const Box value = BoxOfPayload(payload);
    return std::ranges::any_of(bands_, [&value](const auto& band) {
      return value.max_x >= band.first && value.min_x <= band.second;
    });
  }

  const search::Indexer& indexer_;
  const std::vector<std::pair<double, double>> bands_;
};

}  // namespace

void AddCoordinatePosting(std::string_view text, search::PostingSink add) {
  if (text.size() > kCoordinateBytesMax) return;
  double degrees = 0;
  const bool is_number = absl::SimpleAtod(Absl(text), &degrees);
  if (is_number ? !(std::fabs(degrees) <= kDegreesMax) : !IsMiswrittenCoordinate(text)) return;
  const Payload payload = is_number ? PayloadOf({degrees, 0, degrees, 0}) : Payload{};
  add(is_number ? KeyOfDegrees(degrees) : std::string(kMiswrittenKey),
      {payload.data(), payload.size()});
}

std::unique_ptr<search::Search> NewCoordinateSearch(const search::Indexer& indexer,
                                                    const std::vector<Box>& windows,
                                                    bool of_latitudes) {
  std::vector<std::pair<double, double>> bands;
  const auto add = [&bands](double low, double high) {
    if (low <= kDegreesMax && high >= -kDegreesMax) bands.emplace_back(low, high);
  };
  for (const Box& window : windows) {
    if (of_latitudes) {
      add(window.min_y, window.max_y);
      continue;
    }
    for (const double turn : {-360.0, 0.0, 360.0}) add(window.min_x + turn, window.max_x + turn);
  }
  return std::make_unique<CoordinateSearch>(indexer, std::move(bands));
}

}  // namespace quadraft::geo
