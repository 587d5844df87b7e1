// The part of a spatial index that serves points with two triples, wgs84_pos:lat and
// wgs84_pos:long. A posting belongs to one literal, so each coordinate is indexed by itself, under
// a key that ascends with its value. A search finds a band of latitudes or of longitudes, and the
// engine joins the two by their subjects.
#ifndef QUADRAFT_CORE_GEO_COORDINATES_H_
#define QUADRAFT_CORE_GEO_COORDINATES_H_

#include <memory>
#include <string_view>
#include <vector>

#include "core/geo/geometry.h"
#include "core/search/search.h"

namespace quadraft::geo {

// Adds the posting of a literal whose text is a number of degrees, or looks like one that is
// written in another way.
void AddCoordinatePosting(std::string_view text, search::PostingSink add);

// Returns a search for the latitudes or the longitudes of all points in the windows. It also
// proposes some others, and those that cannot be read, so its caller must test each point.
std::unique_ptr<search::Search> NewCoordinateSearch(const search::Indexer& indexer,
                                                    const std::vector<Box>& windows,
                                                    bool of_latitudes);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_COORDINATES_H_
