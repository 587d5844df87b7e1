// Helpers for the tests that use two features together.
#ifndef QUADRAFT_NODE_TESTING_FEATURE_PAIRS_H_
#define QUADRAFT_NODE_TESTING_FEATURE_PAIRS_H_

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {

inline constexpr std::string_view kPairPrologue =
    "PREFIX : <urn:> PREFIX sh: <http://www.w3.org/ns/shacl#> "
    "PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#> "
    "PREFIX shapes: <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph> ";
inline constexpr std::string_view kOneValueShape =
    "GRAPH shapes: { :S sh:targetSubjectsOf :v ; sh:path :v ; sh:maxCount 1 }";

inline std::string InsertionOf(std::string_view data) {
  return StrCat(kPairPrologue, "INSERT DATA { ", data, " }");
}

inline testing::AssertionResult Says(const http::Response& response, int status,
                                     std::string_view text = {}) {
  if (response.status == status && response.body.find(text) != std::string::npos)
    return testing::AssertionSuccess();
  return testing::AssertionFailure() << response.status << " " << response.body;
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_FEATURE_PAIRS_H_
